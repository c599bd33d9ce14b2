/**
 * Chooses what this node signs with: the validator's whole key as long as the node has it, and otherwise its share
 * (SH5).
 */
import type { Node } from '../../node.ts'
import { SharedKey } from '../shared-key.ts'
import { KeyShares } from '../shares/key-shares.ts'
import { chainOf, homeAt } from './home.ts'
import { addressOf, readValidatorKey, type Validator, type ValidatorKey, validatorKeyOf } from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'
import { engineAskOf, readEngineAsk } from './share-ask.ts'
import { type SignerPorts, signWithKey } from './signer.ts'

/** Returns the chain id and last height of the node's own engine; null while the engine is not caught up. */
type EngineTip = () => { readonly id: string; readonly height: number } | null

export class ValidatorKeys {
  readonly wholeKey: SharedKey
  readonly shares: KeyShares
  readonly #file: KeyFile
  #key: ValidatorKey | null = null

  /** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
  constructor(config: CometbftConfig, node: Node, engineTip: EngineTip, changed: () => void) {
    const { log, send } = node
    this.#file = new KeyFile(config)
    // Read the key now, so that a bad file stops the start.
    this.#loadWholeKey()
    const warning = this.#file.seal()
    if (warning !== null) log.warn({ event: 'engine-key-plain' }, warning)
    let configuredChain: string | null | undefined
    this.shares = new KeyShares(node, {
      wholeKey: this.#file,
      passphraseFile: config.passphraseFile,
      changed,
      onWholeKeyDeleted: () => this.#forgetDeletedKey(),
      publicKey: () => (this.#file.exists() ? publicKeyIn(this.#file) : null),
      chain() {
        if (configuredChain === undefined) configuredChain = config.remote?.chain ?? chainOf(homeAt(config.home))
        return engineTip()?.id ?? configuredChain
      },
      read: readEngineAsk,
      decided: (chain) => (engineTip()?.id === chain ? engineTip()!.height : null),
    })
    this.wholeKey = new SharedKey({
      file: this.#file,
      hasShare: () => this.shares.publicKey !== null,
      cluster: node.config.cluster,
      links: () => node.links().open(),
      send,
      objection: objectionToKey,
      log,
    })
  }

  /**
   * The validator's public key and address. Call it only after `wholeKey.waitForKeyOrShare()` has resolved with true.
   * @throws BatonError CONFIG_INVALID
   */
  validator(): Validator {
    const publicKey = (this.#loadWholeKey()?.publicKey ?? this.shares.publicKey)!
    return { publicKey, address: addressOf(publicKey) }
  }

  readonly signing: SignerPorts['signing'] = (ask, bytes) => {
    this.#forgetDeletedKey()
    if (this.#key !== null) return signWithKey(this.#key)(ask, bytes)
    const collect = (date: Uint8Array) => this.shares.sign(engineAskOf(bytes, date))
    let startedEarly: ReturnType<typeof collect> | null = null
    return {
      begin() {
        startedEarly = collect(ask.request.date)
      },
      // A repeated request is signed with the timestamp of the first request. If that differs, collect again.
      finish: (date) =>
        startedEarly !== null && Buffer.compare(date, ask.request.date) === 0 ? startedEarly : collect(date),
    }
  }

  async stop(): Promise<void> {
    this.wholeKey.stop()
    await this.shares.stop()
  }

  #forgetDeletedKey(): void {
    if (this.#key !== null && this.shares.publicKey !== null && !this.#file.exists()) this.#key = null
  }

  #loadWholeKey(): ValidatorKey | null {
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
