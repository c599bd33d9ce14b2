/** A CometBFT node beside a Baton node. Baton is its signer, so it votes only while its node is master. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { assert } from '@baton/shared/assert'
import type { ChainEngine } from '@baton/shared/ports/chain-engine'
import type { Log } from '@baton/shared/ports/log'
import { type ChainReport, RESULT_CHARACTERS } from '@baton/shared/protocol/engine-report'
import { formatAddress } from '../../config/address.ts'
import type { CometbftConfig } from '../../config/types.ts'
import { BlockSync } from './block-sync.ts'
import { CountedVotes } from './counted-votes.ts'
import { homeAt, rpcOf } from './home.ts'
import { readValidatorKey, type ValidatorKey } from './key.ts'
import type { KeyFile } from './key-file.ts'
import { screen } from './link/screen.ts'
import { SignerLink, type SignerLinkPorts } from './link/signer-link.ts'
import { socketPath } from './link/socket-path.ts'
import { keepSignState } from './own-signer.ts'
import { EngineProcess } from './process.ts'
import { RecentBlocks } from './recent-blocks.ts'
import {
  decidedHeight,
  heightOfPeers,
  isAlone,
  type Misconduct,
  resultOf,
  type SignedChain,
  signedBy,
  statusOf,
} from './rpc.ts'
import { cometbftSigner, type SignerPorts } from './signer.ts'

export interface CometbftPorts extends Pick<SignerPorts, 'ask' | 'asked'> {
  readonly config: CometbftConfig
  readonly keyFile: KeyFile
  readonly dataFolder: string
  /** `behind()` may have another answer now. */
  readonly changed: () => void
  /** A request would be refused again, so a restart is of no use. */
  readonly needsOperator: () => boolean
  /** Told for each decided block for which a vote was signed. */
  readonly voted: (counted: boolean) => void
  /** The votes from this host do not reach the chain in time. */
  readonly unheard: () => void
  /** A block proves that a validator has signed twice. */
  readonly evidence: (misconduct: Misconduct, isOwn: boolean) => void
  /** The last height that the cluster has signed. */
  readonly signedHeight: () => number
  readonly log: Log
}

const LOOK_MS = 500
/** Without a new block for this long, the node asks whether its peers have one. */
const STILL_MS = 2_000
const WAKE_MS = 15_000
/** How long the process then takes at most until it answers. */
const WAKING_MS = 10_000
/** Peers work on the height after their last block, so one that is two heights ahead has a block that this node lacks. */
const AHEAD = 2
/** A node whose last block is older may be fetching blocks, although it does not say so. */
const FRESH_MS = 10_000
/** The check finds the votes of the master, and ends the process. SG3 does its work. */
export const NO_DOUBLE_SIGN_CHECK = '--consensus.double_sign_check_height=0'

export class CometbftEngine implements Omit<ChainEngine, 'heldBack'> {
  readonly #ports: CometbftPorts
  readonly #url: string
  readonly #address: SignerLinkPorts['address']
  /** Null when something else runs the process. */
  readonly #process: EngineProcess | null = null
  #key: ValidatorKey | null = null
  #signer: SignerLink | null = null
  #behind: string | null = 'it has not answered yet'
  #height = 0
  #earliest = 0
  #blocks: RecentBlocks | null = null
  #executed: Pick<ChainReport, 'height' | 'result'> | null = null
  #changedAt = 0
  /** When a peer was first seen with the block after `#height`. */
  #outrunAt: number | null = null
  #timer: NodeJS.Timeout | null = null
  /** The height at which signatures were refused. CometBFT does not ask again before the next round or height. */
  #refusedAt = -1
  /** This process of the engine has been compared with its peers. */
  #compared = false
  #isMaster = false
  readonly #votes = new CountedVotes(() => performance.now())
  readonly #blockSync = new BlockSync()
  #wokenAt = Number.NEGATIVE_INFINITY

  /** @throws BatonError CONFIG_INVALID */
  constructor(ports: CometbftPorts) {
    const { config, dataFolder, log } = ports
    this.#ports = ports
    this.#url = rpcOf(config)
    if (config.remote !== null) {
      this.#address = config.remote.signer
      return
    }
    const socket = socketPath(dataFolder)
    this.#address = { path: socket }
    keepSignState(homeAt(config.home))
    // CometBFT prefers these to `--home`.
    const { CMTHOME: _, TMHOME: __, ...environment } = process.env
    this.#process = new EngineProcess({
      program: config.program,
      args: ['start', '--home', config.home, '--priv_validator_laddr', `unix://${socket}`, NO_DOUBLE_SIGN_CHECK],
      environment,
      ...processOf(config, dataFolder),
      // CometBFT leaves the file behind, and does not start while it exists.
      prepare: () => rmSync(socketPath(dataFolder), { force: true }),
      started: (pid) => log.info({ event: 'engine-started', pid }, `${config.program} runs as process ${pid}`),
      ended: (why) => {
        this.#compared = false
        if (this.#isWaking()) return
        log.error({ event: 'engine-ended', why }, why)
        this.#set(why)
      },
    })
  }

  /** @throws BatonError CONFIG_INVALID */
  start(): void {
    const {
      config: { remote },
      keyFile,
      ask,
      asked,
      evidence,
      log,
    } = this.#ports
    const key = readValidatorKey(keyFile)
    this.#key = key
    this.#blocks = new RecentBlocks(this.#url, key.address, evidence)
    const heights = { knownHeight: () => this.#height, readHeight: () => decidedHeight(this.#url) }
    this.#signer = new SignerLink({
      address: this.#address,
      answer: cometbftSigner({
        key,
        shown: () => this.#blockSync.shown(key),
        ask,
        screen: (message) => remote && screen({ chain: remote.chain, ...heights }, message),
        asked: (request, said, ms) => {
          if (said.signs) this.#votes.signed(request)
          else this.#refusedAt = request.height
          asked(request, said, ms)
        },
      }),
      lost: () => {
        this.#blockSync.linkLost()
        if (remote === null) return
        this.#compared = false
        this.#set('its connection to the signer has ended')
      },
      failed: (error) =>
        log.warn({ event: 'engine-signer', error: String(error) }, `the engine's signer: ${error.message}`),
    })
    this.#signer.start()
    void this.#process?.start()
    this.#look()
  }

  promote(): void {
    this.#votes.reset()
    this.#isMaster = true
  }

  demote(): void {
    this.#isMaster = false
  }

  behind(): string | null {
    return this.#behind
  }

  chain(): ChainReport | null {
    if (this.#executed === null || this.#blocks === null) return null
    const { height, result } = this.#executed
    const signed = this.#ports.signedHeight()
    return { height, result: result.slice(0, RESULT_CHARACTERS), signed, ...this.#blocks.summary() }
  }

  /** What the chain shows of this validator. */
  signed(): Promise<SignedChain> {
    assert(this.#key !== null, 'the engine asks after its start')
    return signedBy(this.#url, this.#key.address, this.#earliest)
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    await this.#process?.stop()
    this.#signer?.stop()
  }

  #look(): void {
    this.#timer = setTimeout(async () => {
      const behind = await this.#judge().catch(() => 'it does not answer')
      if (this.#timer === null) return
      if (behind === null) this.#blockSync.inStep()
      if (behind === null || !this.#isWaking()) this.#set(behind)
      this.#wake()
      await this.#readBlocks().catch(() => undefined)
      if (this.#timer !== null) this.#look()
    }, LOOK_MS)
  }

  async #judge(): Promise<string | null> {
    const { remote } = this.#ports.config
    if (remote !== null && !this.#signer?.isUp) return `it asks for no signatures at ${formatAddress(remote.signer)}`
    const { chain, earliest, height, date, catchingUp } = await statusOf(this.#url)
    // Another process may answer at the address of the RPC, or this one may run without its signer.
    if (this.#signer?.isSilent) return `${this.#url} answers, but no process asks for signatures`
    if (remote !== null && chain !== remote.chain)
      return `it runs the chain ${chain}, and engine.chain is ${remote.chain}`
    this.#earliest = earliest
    if (height !== this.#height) {
      this.#changedAt = performance.now()
      this.#outrunAt = null
    }
    this.#height = height
    if (catchingUp) return `it fetches blocks, and is at height ${height}`
    const isFresh = Date.now() - date < FRESH_MS
    const moves = performance.now() - this.#changedAt < STILL_MS
    if (this.#compared && moves && (this.#behind === null || isFresh)) return null
    const others = await heightOfPeers(this.#url)
    // A node that has not heard its peers yet takes itself for up to date, and asks for votes at heights that are long decided.
    this.#compared ||= others > 0 || (await isAlone(this.#url))
    if (!this.#compared) return 'it has not heard its peers yet'
    if (others < height + AHEAD) return null
    if (!isFresh && this.#blockSync.behind(height, others)) this.#restart('fetches its blocks by block sync')
    // Some peer has each block a moment earlier. In a chain with slow blocks, that must not cause a switch.
    this.#outrunAt ??= performance.now()
    const isBrief = others === height + AHEAD && performance.now() - this.#outrunAt < STILL_MS
    return this.#behind === null && isBrief ? null : `it is at height ${height}, and its peers are at ${others - 1}`
  }

  /** The last block may still get votes. */
  async #readBlocks(): Promise<void> {
    if (this.#executed?.height !== this.#height) this.#executed = await resultOf(this.#url)
    if (this.#behind === null) await this.#blocks?.read(this.#earliest, this.#height - 1)
    if (!this.#isMaster) return
    for (const height of this.#votes.due(this.#height - 1)) {
      const counted = this.#blocks?.hasVote(height)
      if (counted === undefined) continue
      this.#ports.voted(counted)
      if (this.#votes.decided(height, counted) && this.#isMaster) this.#ports.unheard()
    }
  }

  /** A chain that needs this validator stalls after a refused signature, until its process starts again. */
  #wake(): void {
    const now = performance.now()
    if (!this.#isMaster || this.#refusedAt !== this.#height + 1 || now - this.#changedAt < STILL_MS) return
    if (now - this.#wokenAt < WAKE_MS || this.#ports.needsOperator()) return
    this.#restart('asks again for the vote without which the chain has stalled')
  }

  #restart(purpose: string): void {
    const { log } = this.#ports
    const height = this.#height
    this.#wokenAt = performance.now()
    if (this.#process === null) log.warn({ event: 'engine-stands', height }, `restart CometBFT, so that it ${purpose}`)
    else log.info({ event: 'engine-restarted', height }, `the engine starts again, so that it ${purpose}`)
    this.#process?.restart()
  }

  /** The process starts again on purpose, which is no reason to hand over. */
  #isWaking(): boolean {
    return this.#process !== null && performance.now() - this.#wokenAt < WAKING_MS
  }

  #set(behind: string | null): void {
    if (behind === this.#behind) return
    this.#behind = behind
    this.#ports.changed()
  }
}

/** How to find the process of an engine that this node has started. */
export function processOf({ home }: CometbftConfig, dataFolder: string) {
  return { pidFile: join(dataFolder, 'engine.pid'), mark: home }
}
