/**
 * Chooses what this node signs with: an HSM if `engine.key` names one (SG14), else the validator's whole key as long as
 * the node has it, and otherwise its share (SH5).
 */
import type { Node } from '../../node.ts'
import { HsmKey } from '../hsm/hsm-key.ts'
import { SharedKey } from '../shared-key.ts'
import { KeyShares } from '../shares/key-shares.ts'
import { chainOf, homeAt } from './home.ts'
import {
  checkConfiguredKey,
  readValidatorKey,
  type Validator,
  type ValidatorKey,
  validatorKeyOf,
  validatorOf,
} from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'
import { wantedTexts } from './privval.ts'
import { engineAskOf, readEngineAsk } from './share-ask.ts'
import { type SignerPorts, signWithKey } from './signer.ts'

/** Returns the chain id and last height of the node's own engine; null while the engine is not caught up. */
type EngineTip = () => { readonly id: string; readonly height: number } | null

export class ValidatorKeys {
  readonly wholeKey: SharedKey
  readonly shares: KeyShares
  readonly #file: KeyFile
  readonly #configured: Uint8Array | null
  readonly #hsm: HsmKey | null = null
  #key: ValidatorKey | null = null

  /** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
  constructor(config: CometbftConfig, node: Node, engineTip: EngineTip, changed: () => void) {
    const { log, send } = node
    this.#file = new KeyFile(config)
    // Read the key now, so that a bad file stops the start.
    checkConfiguredKey(config, this.#loadWholeKey())
    this.#configured = config.publicKey ?? null
    if (config.hsm !== undefined) {
      const hsm = new HsmKey(config.hsm, validatorOf(this.#configured!), node.config, changed)
      node.job({ everyMs: () => hsm.pauseMs, firstMs: 0 }, () => void hsm.test().catch(node.fail))
      node.alert('slow-node', () => hsm.slowness)
      this.#hsm = hsm
    }
    const warning = this.#file.seal()
    if (warning !== null) log.warn({ event: 'engine-key-plain' }, warning)
    let configuredChain: string | null | undefined
    this.shares = new KeyShares(node, {
      wholeKey: this.#file,
      passphraseFile: config.passphraseFile,
      changed,
      onWholeKeyDeleted: () => this.#forgetDeletedKey(),
      publicKey: () => (this.#file.exists() ? publicKeyIn(this.#file) : null),
      configuredKey: this.#configured,
      chain() {
        if (configuredChain === undefined) configuredChain = config.remote?.chain ?? chainOf(homeAt(config.home))
        return engineTip()?.id ?? configuredChain
      },
      read: readEngineAsk,
      decided: (chain) => (engineTip()?.id === chain ? engineTip()!.height : null),
    })
    this.wholeKey = new SharedKey({
      file: this.#file,
      hasShare: () => this.#configured !== null || this.shares.publicKey !== null,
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
    return validatorOf((this.#configured ?? this.#loadWholeKey()?.publicKey ?? this.shares.publicKey)!)
  }

  /** Why this node should not be master; null if it can sign. */
  get whyCannotSign(): string | null {
    return this.#hsm === null ? this.shares.whyCannotSign : this.#hsm.problem
  }

  get isSlow(): boolean {
    return this.#hsm?.slowness != null
  }

  /** Whether each signature takes milliseconds. */
  get isCostly(): boolean {
    return this.#hsm !== null || this.#key === null
  }

  readonly signing: SignerPorts['signing'] = (ask, bytes) => {
    const hsm = this.#hsm
    if (hsm !== null) return { finish: (date) => hsm.sign(wantedTexts(ask, date)) }
    this.#forgetDeletedKey()
    if (this.#key !== null) return signWithKey(this.#key)(ask, bytes)
    const collect = async (date: Uint8Array) => {
      const collected = await this.shares.sign(engineAskOf(bytes, date, ask.skipsExtension))
      return typeof collected === 'string' ? collected : collected.map((one) => Buffer.from(one, 'hex'))
    }
    let early: { readonly date: Uint8Array; readonly signatures: ReturnType<typeof collect> } | null = null
    return {
      begin(date) {
        early = { date, signatures: collect(date) }
      },
      finish: (date) => (early !== null && Buffer.compare(date, early.date) === 0 ? early.signatures : collect(date)),
    }
  }

  async stop(): Promise<void> {
    this.wholeKey.stop()
    await Promise.all([this.shares.stop(), this.#hsm?.stop()])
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
