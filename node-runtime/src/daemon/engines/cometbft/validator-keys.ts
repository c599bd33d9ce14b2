/** What this node signs with: the whole key of its validator as long as it has that, and then its share (SH5). */
import type { Node } from '../../node.ts'
import { SharedKey } from '../shared-key.ts'
import { KeyShares } from '../shares/key-shares.ts'
import { chainOf, homeAt } from './home.ts'
import { addressOf, readValidatorKey, type Validator, type ValidatorKey, validatorKeyOf } from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'
import { engineAskOf, readEngineAsk } from './share-ask.ts'
import { type SignerPorts, signWithKey } from './signer.ts'

/** What the node's own engine shows; null while it is not in step. */
type Seen = () => { readonly id: string; readonly height: number } | null

export class ValidatorKeys {
  readonly whole: SharedKey
  readonly shares: KeyShares
  readonly #file: KeyFile
  #key: ValidatorKey | null = null

  /** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
  constructor(config: CometbftConfig, node: Node, seen: Seen, changed: () => void) {
    const { log, send } = node
    this.#file = new KeyFile(config)
    // A wrong file is told at once.
    this.#wholeKey()
    const plain = this.#file.seal()
    if (plain !== null) log.warn({ event: 'engine-key-plain' }, plain)
    let configured: string | null | undefined
    this.shares = new KeyShares(node, {
      whole: this.#file,
      passphraseFile: config.passphraseFile,
      changed,
      retired: () => this.#forgetDeletedKey(),
      publicKey: () => (this.#file.exists() ? publicKeyIn(this.#file) : null),
      chain() {
        if (configured === undefined) configured = config.remote?.chain ?? chainOf(homeAt(config.home))
        return seen()?.id ?? configured
      },
      read: readEngineAsk,
      decided: (chain) => (seen()?.id === chain ? seen()!.height : null),
    })
    this.whole = new SharedKey({
      file: this.#file,
      hasShare: () => this.shares.publicKey !== null,
      cluster: node.config.cluster,
      links: () => node.links().open(),
      send,
      objection: objectionToKey,
      log,
    })
  }

  /** Call it when `whole.there()` has resolved. @throws BatonError CONFIG_INVALID */
  validator(): Validator {
    const publicKey = (this.#wholeKey()?.publicKey ?? this.shares.publicKey)!
    return { publicKey, address: addressOf(publicKey) }
  }

  readonly signing: SignerPorts['signing'] = (ask, bytes) => {
    this.#forgetDeletedKey()
    if (this.#key !== null) return signWithKey(this.#key)(ask, bytes)
    const collect = (date: Uint8Array) => this.shares.sign(engineAskOf(bytes, date))
    let early: ReturnType<typeof collect> | null = null
    return {
      begin() {
        early = collect(ask.request.date)
      },
      // A repeated request gets the date of the first.
      finish: (date) => (early !== null && Buffer.compare(date, ask.request.date) === 0 ? early : collect(date)),
    }
  }

  async stop(): Promise<void> {
    this.whole.stop()
    await this.shares.stop()
  }

  #forgetDeletedKey(): void {
    if (this.#key !== null && this.shares.publicKey !== null && !this.#file.exists()) this.#key = null
  }

  #wholeKey(): ValidatorKey | null {
    if (this.#file.exists()) this.#key ??= readValidatorKey(this.#file)
    return this.#key
  }
}

function publicKeyIn(file: KeyFile): Uint8Array | null {
  try {
    return readValidatorKey(file).publicKey
  } catch {
    return null
  }
}

function objectionToKey(text: string): string | null {
  try {
    validatorKeyOf(text, 'this')
    return null
  } catch (error) {
    return (error as Error).message
  }
}
