/** A CometBFT node beside a Baton node. Baton is its signer, so it votes only while its node is master. */

import { rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { assert } from '@baton/shared/base/assert'
import type { Log } from '@baton/shared/base/log'
import type { SignedChain } from '@baton/shared/core/mastership/signer/sign-gate'
import type { ChainReport } from '@baton/shared/formats/engine-report'
import { formatAddress } from '../../../platform/sockets/address.ts'
import type { ChainEngine } from '../chain-engine.ts'
import { BlockSync } from './block-sync.ts'
import { CountedVotes } from './counted-votes.ts'
import { homeAt, rpcOf } from './home.ts'
import type { Validator } from './key.ts'
import type { CometbftConfig } from './kind.ts'
import { screen } from './link/screen.ts'
import { SignerLink, type SignerLinkPorts } from './link/signer-link.ts'
import { preparedSocketPath, socketPath } from './link/socket-path.ts'
import { keepSignState } from './own-signer.ts'
import { EngineProcess } from './process.ts'
import { roundTimeIn } from './round-time.ts'
import { consensusOf, decidedHeight, isAlone, isLate, type Misconduct, signedBy, statusOf } from './rpc.ts'
import { cometbftSigner, type SignerPorts } from './signer.ts'
import { StandingWatch } from './standing.ts'
import { believedHeight, Standstill, type Symptom } from './standstill.ts'
import { StopFile } from './stop-file.ts'
import { awaitedUpgrade } from './upgrade-halt.ts'

export interface CometbftPorts extends Pick<SignerPorts, 'ask' | 'asked' | 'signing'> {
  readonly config: CometbftConfig
  /** Asked at the start. */
  readonly validator: () => Validator
  readonly dataFolder: string
  /** `behind()` may have another answer now. */
  readonly changed: () => void
  /** SG11: why the node could not take over in this chain; null if it could. */
  readonly objectionToChain: (chain: string) => string | null
  /** A request would be refused again, so a restart is of no use. */
  readonly wouldRefuse: () => boolean
  /** Told for each decided block for which a vote was signed. */
  readonly voted: (counted: boolean) => void
  /** A block proves that a validator has signed twice. */
  readonly evidence: (misconduct: Misconduct, isOwn: boolean) => void
  /** The last block that the engine of another node of the cluster has executed; 0 when it does not count. */
  readonly othersHeight: () => number
  /** The last height that the cluster has signed. */
  readonly signedHeight: () => number
  readonly log: Log
}

const LOOK_MS = 500
/** A node asks at least this often whether its peers have blocks that it lacks. */
const COMPARE_MS = 2_000
const WAKE_MS = 15_000
/** How long the process then takes at most until it answers. */
const WAKING_MS = 10_000
/** Longer than the pause before the next start, so that a process which ends again and again shows its reason all the time. */
const ENDED_MS = 10_000
/** The check finds the votes of the master, and ends the process. SG3 does its work. */
export const NO_DOUBLE_SIGN_CHECK = '--consensus.double_sign_check_height=0'

const HANGS = {
  silent: 'does not answer',
  busy: 'hangs in a step of its consensus',
  outrun: 'does not take the blocks that its peers have',
  halted: 'has halted with a consensus failure',
} as const

interface Finding {
  /** Why the engine could not vote; null when it could. */
  readonly behind: string | null
  /** Default: none. */
  readonly symptom?: Symptom
  /** It is not started again, whatever its symptom. */
  readonly isLeftAlone?: boolean
}

export class CometbftEngine implements Omit<ChainEngine, 'heldBack'> {
  readonly #ports: CometbftPorts
  readonly #url: string
  readonly #address: SignerLinkPorts['address']
  /** Null when something else runs the process. */
  readonly #process: EngineProcess | null = null
  #key: Validator | null = null
  #signer: SignerLink | null = null
  #behind: string | null = 'it has not answered yet'
  #height = 0
  /** The height that its consensus was last seen at. */
  #working = 0
  #earliest = 0
  #standing: StandingWatch | null = null
  #changedAt = 0
  #inStepAt = 0
  /** Of the last process, until the next one answers. */
  #ended: { readonly why: string; readonly at: number } | null = null
  readonly #standstill: Standstill
  #timer: NodeJS.Timeout | null = null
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
    this.#standstill = new Standstill(roundTimeIn(config.home), () => performance.now())
    if (config.remote !== null) {
      this.#address = config.remote.signer
      return
    }
    const socket = preparedSocketPath(dataFolder)
    this.#address = { path: socket }
    keepSignState(homeAt(config.home))
    // CometBFT prefers these to `--home`.
    const { CMTHOME: _, TMHOME: __, ...environment } = process.env
    this.#process = new EngineProcess({
      program: config.program,
      name: programOf(config),
      args: [...startArguments(config), '--priv_validator_laddr', `unix://${socket}`, NO_DOUBLE_SIGN_CHECK],
      environment,
      ...engineProcessOf(dataFolder),
      // CometBFT leaves the file behind, and does not start while it exists.
      prepare: () => rmSync(preparedSocketPath(dataFolder), { force: true }),
      started: (pid) => log.info({ event: 'engine-started', pid }, `${programOf(config)} runs as process ${pid}`),
      ended: (why) => {
        this.#compared = false
        this.#standstill.shows('none')
        if (this.#isWaking()) return
        this.#ended = { why, at: performance.now() }
        log.error({ event: 'engine-ended', why }, why)
        this.#set(why)
      },
    })
  }

  /** @throws BatonError CONFIG_INVALID */
  start(): void {
    const {
      config: { remote },
      validator,
      signing,
      ask,
      asked,
      evidence,
      log,
    } = this.#ports
    const key = validator()
    this.#key = key
    this.#standing = new StandingWatch({
      url: this.#url,
      address: key.address,
      isInStep: () => this.#behind === null,
      roundMs: () => this.#standstill.time.firstMs,
      evidence,
    })
    this.#standing.start()
    const heights = { knownHeight: () => this.#height, readHeight: () => decidedHeight(this.#url) }
    this.#signer = new SignerLink({
      address: this.#address,
      answer: cometbftSigner({
        key,
        signing,
        shown: () => this.#blockSync.shown(key),
        ask,
        screen: (message) => remote && screen({ chain: remote.chain, ...heights }, message),
        asked: (request, said, ms, isLogged) => {
          this.#standstill.asked(request.round, said.signs ? null : request.height)
          // SP4: a master that gets no parts of signatures gives way like one whose votes do not arrive.
          if (isLogged) this.#votes.signed(request)
          asked(request, said, ms, isLogged)
        },
      }),
      lost: () => {
        this.#blockSync.linkLost()
        // Also a supervisor that Baton has started may start another process.
        this.#compared = false
        if (remote === null) return
        this.#set('its connection to the signer has ended')
      },
      failed: (error) =>
        log.warn({ event: 'engine-signer', error: String(error) }, `the engine's signer: ${error.message}`),
    })
    this.#signer.start()
    void this.#process?.start()
    this.#look()
  }

  missedBlocks(): number {
    return this.#votes.missed()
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

  /** Its last block. */
  get height(): number {
    return this.#height
  }

  chain(): ChainReport | null {
    const report = this.#standing?.report() ?? null
    return report && { ...report, signed: this.#ports.signedHeight() }
  }

  /** What the chain shows of this validator. */
  signed(): Promise<SignedChain> {
    assert(this.#key !== null, 'the engine asks after its start')
    return signedBy(this.#url, this.#key.address, this.#earliest)
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    this.#standing?.stop()
    await this.#process?.stop()
    this.#signer?.stop()
  }

  #look(): void {
    this.#timer = setTimeout(async () => {
      const found = await this.#judge().catch((error) => this.#unanswered(error))
      const { behind, symptom = 'none', isLeftAlone } = await this.#exceptUpgrade(found)
      if (this.#timer === null) return
      this.#standstill.shows(symptom)
      if (behind === null) this.#blockSync.inStep()
      if (behind === null || !this.#isWaking()) this.#set(behind)
      if (!isLeftAlone) this.#restartIfHung()
      this.#wake()
      this.#countVotes()
      this.#look()
    }, LOOK_MS)
  }

  async #judge(): Promise<Finding> {
    const { remote } = this.#ports.config
    if (this.#process?.isStopped) return { behind: 'an operator has stopped it, until baton cometbft start' }
    if (remote !== null && !this.#signer?.isUp)
      return { behind: `it asks for no signatures at ${formatAddress(remote.signer)}` }
    const { chain, earliest, height, date, catchingUp } = await statusOf(this.#url)
    this.#ended = null
    // Another process may answer at the address of the RPC, or this one may run without its signer.
    if (this.#signer?.isSilent) return { behind: `${this.#url} answers, but no process asks for signatures` }
    if (remote !== null && chain !== remote.chain)
      return { behind: `it runs the chain ${chain}, and engine.chain is ${remote.chain}` }
    const objection = this.#ports.objectionToChain(chain)
    if (objection !== null) return { behind: objection }
    this.#earliest = earliest
    if (height !== this.#height) {
      this.#changedAt = performance.now()
      this.#standstill.newBlock()
    }
    this.#height = height
    if (catchingUp) return { behind: `it fetches blocks, and is at height ${height}` }
    const isSettled = performance.now() - Math.min(this.#changedAt, this.#inStepAt) < COMPARE_MS
    if (this.#compared && this.#behind === null && isSettled) return { behind: null }
    return this.#judgeConsensus(height, this.#standstill.isFresh(Date.now() - date))
  }

  async #judgeConsensus(height: number, isFresh: boolean): Promise<Finding> {
    const standstill = this.#standstill
    const consensus = await consensusOf(this.#url).catch((error) => (isLate(error) ? null : Promise.reject(error)))
    if (consensus === null) {
      // A busy process does not tell of its peers. It may have stored another block during the wait.
      const { height: stored } = await statusOf(this.#url)
      return this.#judgeHang('busy', stored, this.#ports.othersHeight())
    }
    const { own, claimed } = consensus
    this.#working = own
    const peers = believedHeight(claimed, isFresh)
    // CometBFT stores a block, executes it and goes to the next height in one step. A failure in between ends its consensus, but not its RPC.
    if (own <= height) return this.#judgeHang('halted', height, peers - 1)
    if (!this.#compared) standstill.time = roundTimeIn(this.#ports.config.home)
    // A node that has not heard its peers yet takes itself for up to date, and asks for votes at heights that are long decided.
    this.#compared ||= peers > 0 || (await isAlone(this.#url))
    if (!this.#compared) return { behind: 'it has not heard its peers yet' }
    if (peers <= own) {
      this.#inStepAt = performance.now()
      return { behind: standstill.isTrusted() ? null : `it has hung at height ${height}` }
    }
    if (!isFresh && this.#blockSync.behind(height, peers)) this.#restartSo('fetches its blocks by block sync')
    standstill.shows('outrun')
    const isBrief = standstill.mayLack(peers - own)
    const why = `it is at height ${height}, and its peers are at ${peers - 1}`
    return { behind: this.#behind === null && isBrief ? null : why, symptom: 'outrun' }
  }

  /** The whole chain may be as slow, unless others have a later block. @param decided the last block of the others; 0 when it is unknown */
  #judgeHang(symptom: 'busy' | 'halted', height: number, decided: number): Finding {
    this.#standstill.shows(symptom)
    const isExcused = this.#standstill.isExcused(this.#isMaster) && decided <= height
    return { behind: isExcused ? this.#behind : `it ${HANGS[symptom]} at height ${height}`, symptom }
  }

  async #exceptUpgrade(found: Finding): Promise<Finding> {
    if ((found.symptom ?? 'none') === 'none') return found
    const { config, dataFolder } = this.#ports
    const process = this.#process && engineProcessOf(dataFolder)
    const why = await awaitedUpgrade({ home: config.home, stored: this.#height, working: this.#working, process })
    return why === null ? found : { ...found, behind: found.behind && why, isLeftAlone: true }
  }

  /** A process that starts has no RPC yet, but it pings its signer. */
  #unanswered(error: unknown): Finding {
    if (this.#ended !== null && performance.now() - this.#ended.at < ENDED_MS) return { behind: this.#ended.why }
    const isSilent = isLate(error) || (this.#signer?.isUp === true && this.#signer.isSilent)
    return { behind: `it ${HANGS.silent}`, symptom: isSilent ? 'silent' : 'none' }
  }

  /** The last block may still get votes. */
  #countVotes(): void {
    if (!this.#isMaster) return
    for (const height of this.#votes.due(this.#height - 1)) {
      const counted = this.#standing?.hasVote(height)
      if (counted === undefined) continue
      this.#ports.voted(counted)
      this.#votes.decided(height, counted)
    }
  }

  #restartIfHung(): void {
    const symptom = this.#standstill.takeRestart(this.#isMaster)
    if (symptom === null) return
    const why = `it ${HANGS[symptom]} at height ${this.#height}`
    this.#set(why)
    this.#restart(`because ${why}`)
  }

  /** A chain that needs this validator stalls after a refused signature, until its process starts again. */
  #wake(): void {
    if (!this.#isMaster || !this.#standstill.lacksSignature(this.#height)) return
    if (this.#behind !== null || !this.#standstill.hasStalled) return
    if (performance.now() - this.#wokenAt < WAKE_MS || this.#ports.wouldRefuse()) return
    this.#restartSo('asks again for the vote without which the chain has stalled')
  }

  #restartSo(purpose: string): void {
    this.#wokenAt = performance.now()
    this.#restart(`so that it ${purpose}`)
  }

  #restart(reason: string): void {
    const { log } = this.#ports
    const height = this.#height
    if (this.#process === null) log.warn({ event: 'engine-stands', height }, `restart CometBFT, ${reason}`)
    else log.info({ event: 'engine-restarted', height }, `the engine starts again, ${reason}`)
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

/** The program that `engine.program` names, also behind `env NAME=value`. */
export function programOf({ program, args = [] }: CometbftConfig): string {
  const [behind] = basename(program) === 'env' ? args.filter((word) => !word.includes('=')) : []
  return behind === undefined || behind.startsWith('-') ? program : behind
}

/** Options of the command `start` stand after it, so `engine.program` may name it. */
export function startArguments({ args = [], home }: CometbftConfig): readonly string[] {
  return [...args, ...(args.includes('start') ? [] : ['start']), '--home', home]
}

/** How to find the process of an engine that this node has started. */
export function engineProcessOf(dataFolder: string) {
  return {
    pidFile: join(dataFolder, 'engine.pid'),
    mark: `unix://${socketPath(dataFolder)}`,
    stopFile: new StopFile(dataFolder),
  }
}
