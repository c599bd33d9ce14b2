/**
 * Runs and watches the CometBFT process of a Baton node, and decides whether it is caught up with its chain. Baton is
 * its remote signer, so the process votes only while the Baton node is master.
 */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { assert } from '@baton/shared/base/assert'
import type { Log } from '@baton/shared/base/log'
import type { SignedChain } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignDecision } from '@baton/shared/core/mastership/signer/sign-rules'
import type { ChainReport, EngineCause, NodeEngine, StrandedVotes as Shown } from '@baton/shared/formats/engine-report'
import type { SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import { formatAddress } from '../../../platform/sockets/address.ts'
import type { ChainEngine } from '../chain-engine.ts'
import { preparedSocketPath, socketPath } from '../socket-path.ts'
import { BlockSync } from './block-sync.ts'
import { cutOffBeside } from './cut-off.ts'
import { withoutEnv } from './env-prefix.ts'
import { homeAt, rpcOf } from './home.ts'
import type { Validator } from './key.ts'
import type { CometbftConfig } from './kind.ts'
import { screen } from './link/screen.ts'
import { SignerLink, type SignerLinkPorts } from './link/signer-link.ts'
import { OpenVotes } from './open-votes.ts'
import { keepSignState } from './own-signer.ts'
import { voteIn } from './privval.ts'
import { EngineProcess, type ProcessPorts } from './process.ts'
import type { RecentVotes } from './recent-votes.ts'
import { roundTimeIn, stalledAfterMs } from './round-time.ts'
import { consensusOf, decidedHeight, isAlone, isTimeout, type Misconduct, signedBy, statusOf } from './rpc.ts'
import { cometbftSigner, type SignerPorts } from './signer.ts'
import { StandingWatch } from './standing.ts'
import { estimatePeerHeight, Standstill, type Symptom } from './standstill.ts'
import { StopFile } from './stop-file.ts'
import { StrandedVotes } from './stranded-votes.ts'
import { awaitedUpgrade } from './upgrade-halt.ts'
import { VoteExtensions } from './vote-extensions.ts'

export interface CometbftPorts
  extends Pick<SignerPorts, 'ask' | 'onAnswered' | 'signing'>,
    Pick<ProcessPorts, 'launcher'> {
  readonly config: CometbftConfig
  /** Whether a signature takes so long that it pays to find out if the chain needs one for vote extensions. */
  readonly isSigningCostly: () => boolean
  /** Returns the validator's public key and address. Called once, by `start`. */
  readonly validator: () => Validator
  readonly dataFolder: string
  /** Called when the result of `behind()` has changed. */
  readonly changed: () => void
  /** SG11: why the node could not take over while its engine runs this chain; null if it could. */
  readonly objectionToChain: (chain: string) => string | null
  /** Whether the signer would refuse the next request too, so that restarting the process would not help. */
  readonly wouldRefuse: () => boolean
  /**
   * Called for each decided block that this node has signed a vote for. `counted`: the block's commit has that vote.
   */
  readonly voted: (counted: boolean) => void
  /** Called when a block has evidence that a validator has signed twice. */
  readonly evidence: (misconduct: Misconduct, isOwn: boolean) => void
  /** The engines of the other nodes of the cluster, if this one can be compared with them now. */
  readonly others: () => readonly NodeEngine[]
  readonly strandedElsewhere: () => readonly Shown[]
  readonly recentVotes: RecentVotes
  /** What the sign rules would decide now. */
  readonly ruleFor: (request: SignRequest) => SignDecision['kind']
  /** The last place that the cluster has signed. */
  readonly lastSigned: () => SignPlace | null
  readonly log: Log
}

const POLL_MS = 500
/** An RPC call right after a prevote would delay the process while it stores and sends that vote. */
const AFTER_PREVOTE_MS = 20
/** The engine's height is compared with the heights of its peers at least this often. */
const COMPARE_MS = 2_000
/** The shortest time from a deliberate restart to a restart for a missing vote. */
const RESTART_GAP_MS = 15_000
/** How long the process may take to answer again after a deliberate restart. */
const RESTART_GRACE_MS = 10_000
/**
 * After the process has exited, the status shows the reason for this long. That is longer than the pause before the next
 * start, so a process in a crash loop always shows its reason.
 */
const ENDED_MS = 10_000
/**
 * Turns off CometBFT's own check for double signing, which would find the master's votes and end a standby's process.
 * The sign gate does this check instead (SG3).
 */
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
  /** The sign of a hang that the process shows. Default: `'none'`. */
  readonly symptom?: Symptom
  /** If true, the process is not restarted, whatever its symptom. */
  readonly isLeftAlone?: boolean
  /** SG15: its votes would reach nobody, so it gets no signature. */
  readonly isCutOff?: boolean
}

export class CometbftEngine implements Omit<ChainEngine, 'heldBack'> {
  readonly #ports: CometbftPorts
  readonly #url: string
  readonly #address: SignerLinkPorts['address']
  /** The CometBFT process; null if Baton does not run it. */
  readonly #process: EngineProcess | null = null
  #key: Validator | null = null
  #signer: SignerLink | null = null
  #behind: string | null = 'it has not answered yet'
  #height = 0
  /** The height that the engine's consensus was deciding at the last poll. */
  #consensusHeight = 0
  #earliest = 0
  #standing: StandingWatch | null = null
  #changedAt = 0
  #inStepAt = 0
  /** Why and when the last process exited. Cleared when the next process answers. */
  #ended: { readonly why: string; readonly at: number } | null = null
  readonly #standstill: Standstill
  #timer: NodeJS.Timeout | null = null
  /** Whether the current process has been compared with its peers since it started. */
  #compared = false
  #isMaster = false
  #isCutOff = false
  readonly #votes = new OpenVotes()
  #stranded: StrandedVotes | null = null
  /** At the last comparison with them. */
  #peers: number | undefined
  readonly #blockSync = new BlockSync()
  #deliberateRestartAt = Number.NEGATIVE_INFINITY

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
    const socket = preparedSocketPath(dataFolder, 'signer.sock')
    this.#address = { path: socket }
    keepSignState(homeAt(config.home))
    // Remove these variables, because CometBFT prefers them to `--home`.
    const { CMTHOME: _, TMHOME: __, ...environment } = process.env
    this.#process = new EngineProcess({
      program: config.program,
      name: programOf(config),
      args: [...startArguments(config), '--priv_validator_laddr', `unix://${socket}`, NO_DOUBLE_SIGN_CHECK],
      environment,
      ...(ports.launcher && { launcher: ports.launcher }),
      ...engineProcessOf(dataFolder),
      // CometBFT leaves its socket file behind, and does not start while that file exists.
      prepare: () => rmSync(preparedSocketPath(dataFolder, 'signer.sock'), { force: true }),
      started: (pid) => log.info({ event: 'engine-started', pid }, `${programOf(config)} runs as process ${pid}`),
      ended: (why) => {
        this.#compared = false
        this.#standstill.shows('none')
        if (this.#isRestarting()) return
        this.#ended = { why, at: performance.now() }
        log.error({ event: 'engine-ended', why }, why)
        this.#setBehind(why)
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
      onAnswered,
      isSigningCostly,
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
    const { recentVotes, ruleFor } = this.#ports
    const heights = { knownHeight: () => this.#height, readHeight: () => decidedHeight(this.#url) }
    const checks: SignerPorts['screen'] = (message) =>
      this.#isCutOff
        ? Promise.resolve('the engine is cut off from its chain')
        : remote && screen({ chain: remote.chain, ...heights }, message)
    const common = { key, signing, ask, votes: recentVotes, screen: checks }
    const extensions = new VoteExtensions(this.#url)
    const answered: SignerPorts['onAnswered'] = (request, answer, ms, isLogged) => {
      this.#standstill.asked(request.round, answer.signs ? null : request.height)
      // A vote that the holders of shares have failed to sign counts as missed.
      if (isLogged) this.#votes.signed(request)
      if (answer.signs && request.step === 'prevote' && isSigningCostly())
        setTimeout(() => extensions.read(request.height), AFTER_PREVOTE_MS).unref()
      onAnswered(request, answer, ms, isLogged)
    }
    // A late signature counts as an answer only once the daemon has it. Until then its request stays refused.
    const undelivered = new Map<string, Parameters<typeof answered>>()
    const unasked = cometbftSigner({ ...common, onAnswered: (...made) => void undelivered.set(made[0].step, made) })
    const stranded = new StrandedVotes({
      recent: recentVotes,
      ruleFor,
      sign: async (bytes) => voteIn(await unasked(bytes), bytes),
      url: this.#url,
      address: key.address,
      lastSigned: this.#ports.lastSigned,
      shown: this.#ports.strandedElsewhere,
      listenAddress: () => (remote === null ? homeAt(this.#ports.config.home).p2p.laddr : null),
      onHanded: () => this.#standstill.helped(),
      onSignedLate: ({ step }) => answered(...undelivered.get(step)!),
      log,
    })
    this.#stranded = stranded
    this.#signer = new SignerLink({
      address: this.#address,
      answer: stranded.inTurnWith(
        cometbftSigner({
          ...common,
          reportedKey: () => this.#blockSync.shown(key),
          hasNoExtensions: (height) => extensions.areOffAt(height),
          onAnswered: answered,
        }),
      ),
      lost: () => {
        stranded.forget()
        this.#blockSync.linkLost()
        extensions.forget()
        // Compare with the peers again: the process may have been replaced, also by a supervisor that Baton has
        // started.
        this.#compared = false
        if (remote === null) return
        this.#setBehind('its connection to the signer has ended')
      },
      failed: (error) =>
        log.warn({ event: 'engine-signer', error: String(error) }, `the engine's signer: ${error.message}`),
    })
    this.#signer.start()
    void this.#process?.start()
    this.#pollEngine()
  }

  stranded(): Shown | undefined {
    return this.#stranded?.shown(this.#height)
  }

  promote(): void {
    this.#votes.reset()
    this.#isMaster = true
    this.#signLate()
  }

  /** SG15: a node begins to sign when it is master and its daemon is in step. Either may come last. */
  #signLate(): void {
    if (this.#isMaster && this.#behind === null) void this.#stranded?.signLate(this.#height)
  }

  demote(): void {
    this.#isMaster = false
  }

  cause(): EngineCause | undefined {
    if (this.#process?.isStopped) return 'engine-stopped'
    return this.#behind === this.#ended?.why ? 'engine-ends' : undefined
  }

  get hangs(): boolean {
    return this.#standstill.hangs
  }

  behind(): string | null {
    return this.#behind
  }

  /** The height of the engine's last block. */
  get height(): number {
    return this.#height
  }

  /** Whether this node has seen no new block for so long that the chain cannot be deciding. */
  get isStalled(): boolean {
    return performance.now() - this.#changedAt >= stalledAfterMs(this.#standstill.time.firstMs)
  }

  /** The last height at which the chain has a vote of the validator, as far as this node has read it; otherwise 0. */
  get lastVote(): number {
    return this.#standing?.lastVote() ?? 0
  }

  chain(): ChainReport | null {
    const report = this.#standing?.report() ?? null
    const signed = this.#ports.lastSigned()?.height ?? 0
    return report && { ...report, signed, peers: this.#peers, ...(this.#stranded?.lacksVote && { lacksVote: true }) }
  }

  /** Searches the chain's recent blocks for this validator's last vote. */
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

  #pollEngine(): void {
    this.#timer = setTimeout(async () => {
      const found = await this.#checkStatus().catch((error) => this.#findingWithoutRpc(error))
      const { behind, symptom = 'none', isLeftAlone } = await this.#exceptUpgrade(found)
      if (this.#timer === null) return
      // A restarted process asks for its missing vote up to 3 s before it dials its peers.
      // So no process counts as cut off during a deliberate restart.
      this.#isCutOff = found.isCutOff === true && !this.#isRestarting()
      this.#standstill.shows(symptom)
      if (behind === null) this.#blockSync.inStep()
      if (behind === null || !this.#isRestarting()) this.#setBehind(behind)
      if (!isLeftAlone) this.#restartIfHung()
      this.#countVotes()
      if (behind === null) await this.#stranded?.look(this.#height, this.#isMaster)
      if (this.#timer === null) return
      this.#restartIfVoteMissing()
      this.#pollEngine()
    }, POLL_MS)
  }

  async #checkStatus(): Promise<Finding> {
    const { remote } = this.#ports.config
    if (this.#process?.isStopped) return { behind: 'an operator has stopped it, until baton cometbft start' }
    if (remote !== null && !this.#signer?.isUp)
      return { behind: `it asks for no signatures at ${formatAddress(remote.signer)}` }
    const { chain, earliest, height, date, catchingUp } = await statusOf(this.#url)
    this.#ended = null
    // An answer from the RPC is not enough: another process may have that port, or the process may run without its
    // signer.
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
    return this.#checkConsensus(chain, height, this.#standstill.isFresh(Date.now() - date))
  }

  async #checkConsensus(chain: string, height: number, isFresh: boolean): Promise<Finding> {
    const standstill = this.#standstill
    const consensus = await consensusOf(this.#url).catch((error) => (isTimeout(error) ? null : Promise.reject(error)))
    if (consensus === null) {
      // A busy process does not report its peers. Read its height again, since it may have stored a block during the
      // timeout.
      const { height: stored } = await statusOf(this.#url)
      return this.#checkHang(
        'busy',
        stored,
        Math.max(0, ...this.#ports.others().map(({ chain }) => chain?.height ?? 0)),
      )
    }
    const { own, claimed, peerIds } = consensus
    this.#peers = peerIds.length
    this.#consensusHeight = own
    const peers = estimatePeerHeight(claimed, isFresh)
    // CometBFT stores a block, executes it and moves to the next height in one step. A failure in between halts its
    // consensus, while its RPC still answers.
    if (own <= height) return this.#checkHang('halted', height, peers - 1)
    if (!this.#compared) standstill.time = roundTimeIn(this.#ports.config.home)
    // Until it has heard from a peer, CometBFT believes that it is up to date, and asks to sign heights that were
    // decided long ago.
    this.#compared ||= peers > 0 || (await isAlone(this.#url))
    if (!this.#compared) return { behind: 'it has not heard its peers yet' }
    if (peers <= own) {
      const daemon = { chain, height: own - 1, peers: peerIds.length, isMaster: this.#isMaster }
      const cutOff = cutOffBeside(daemon, this.#ports.others())
      if (cutOff !== null) return { behind: cutOff, isCutOff: true }
      this.#inStepAt = performance.now()
      return { behind: standstill.isTrusted() ? null : `it has hung at height ${height}` }
    }
    if (!isFresh && this.#blockSync.behind(height, peers)) this.#restartDeliberately('fetches its blocks by block sync')
    standstill.shows('outrun')
    const isBrief = standstill.mayLack(peers - own)
    const why = `it is at height ${height}, and its peers are at ${peers - 1}`
    return { behind: this.#behind === null && isBrief ? null : why, symptom: 'outrun' }
  }

  /**
   * Decides whether a busy or halted process counts as behind. It gets a grace period, because the whole chain may be
   * just as slow, unless other nodes already have a later block.
   * @param decided the last block of the other nodes; 0 if it is unknown
   */
  #checkHang(symptom: 'busy' | 'halted', height: number, decided: number): Finding {
    this.#standstill.shows(symptom)
    const isExcused = this.#standstill.isExcused(this.#isMaster) && decided <= height
    return { behind: isExcused ? this.#behind : `it ${HANGS[symptom]} at height ${height}`, symptom }
  }

  async #exceptUpgrade(found: Finding): Promise<Finding> {
    if ((found.symptom ?? 'none') === 'none') return found
    const { config, dataFolder } = this.#ports
    const process = this.#process && engineProcessOf(dataFolder)
    const why = await awaitedUpgrade({
      home: config.home,
      stored: this.#height,
      working: this.#consensusHeight,
      process,
    })
    return why === null ? found : { ...found, behind: found.behind && why, isLeftAlone: true }
  }

  /**
   * The finding when the RPC does not answer. A process that is starting has no RPC yet but pings its signer, so it
   * does not count as hung.
   */
  #findingWithoutRpc(error: unknown): Finding {
    if (this.#ended !== null && performance.now() - this.#ended.at < ENDED_MS) return { behind: this.#ended.why }
    const isSilent = isTimeout(error) || (this.#signer?.isUp === true && this.#signer.isSilent)
    return { behind: `it ${HANGS.silent}`, symptom: isSilent ? 'silent' : 'none' }
  }

  /**
   * Checks whether this master's votes are in the commits. The last block is skipped, because its commit may still get
   * votes.
   */
  #countVotes(): void {
    if (!this.#isMaster) return
    for (const height of this.#votes.due(this.#height - 1)) {
      const counted = this.#standing?.hasVote(height)
      if (counted === undefined) continue
      this.#ports.voted(counted)
      this.#votes.decided(height)
    }
  }

  #restartIfHung(): void {
    const symptom = this.#standstill.takeRestart(this.#isMaster)
    if (symptom === null) return
    const why = `it ${HANGS[symptom]} at height ${this.#height}`
    this.#setBehind(why)
    this.#restart(`because ${why}`)
  }

  /**
   * Restarts the process if the chain has stalled after a refused signature. CometBFT asks for each vote only once, so
   * a chain that needs this vote waits until the process restarts.
   */
  #restartIfVoteMissing(): void {
    if (!this.#isMaster || !this.#standstill.lacksSignature(this.#height)) return
    if (this.#behind !== null || !this.#standstill.hasStalled) return
    if (performance.now() - this.#deliberateRestartAt < RESTART_GAP_MS || this.#ports.wouldRefuse()) return
    this.#restartDeliberately('asks again for the vote without which the chain has stalled')
  }

  #restartDeliberately(purpose: string): void {
    this.#deliberateRestartAt = performance.now()
    this.#restart(`so that it ${purpose}`)
  }

  #restart(reason: string): void {
    const { log } = this.#ports
    const height = this.#height
    if (this.#process === null) log.warn({ event: 'engine-stands', height }, `restart CometBFT, ${reason}`)
    else log.info({ event: 'engine-restarted', height }, `the engine starts again, ${reason}`)
    this.#process?.restart()
  }

  /**
   * Whether a deliberate restart is under way. The engine does not count as behind meanwhile, so the master does not
   * hand over.
   */
  #isRestarting(): boolean {
    return this.#process !== null && performance.now() - this.#deliberateRestartAt < RESTART_GRACE_MS
  }

  #setBehind(behind: string | null): void {
    if (behind === this.#behind) return
    this.#behind = behind
    this.#ports.changed()
    this.#signLate()
  }
}

/** The program that `engine.program` names, skipping a prefix such as `env NAME=value`. */
export function programOf({ program, args = [] }: CometbftConfig): string {
  return withoutEnv(program, args).program
}

/**
 * The arguments that start the engine. `engine.program` may already contain `start`, so that it can give options after
 * that word.
 */
export function startArguments({ args = [], home }: CometbftConfig): readonly string[] {
  return [...args, ...(args.includes('start') ? [] : ['start']), '--home', home]
}

/** The pid file, the marker argument and the stop file of the CometBFT process that this node starts. */
export function engineProcessOf(dataFolder: string) {
  return {
    pidFile: join(dataFolder, 'engine.pid'),
    mark: `unix://${socketPath(dataFolder, 'signer.sock')}`,
    stopFile: new StopFile(dataFolder),
  }
}
