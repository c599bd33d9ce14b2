/** RT11: tells the machine how far the folders of this node reach, and gives it their blocks when no peer does. It verifies them like those of a peer. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { type Copy, describeCopy, givenUpAfter, reachable } from '@baton/shared/core/chain/retention/inventory'
import { mayHaveToRecover } from '@baton/shared/core/mastership/election/detection'
import { NO_TOKEN } from '@baton/shared/core/mastership/election/known'
import { judgeBlocks } from '@baton/shared/core/node/inbox/verdicts'
import { onlyLogged } from '@baton/shared/core/node/peers/later-copies'
import { isGivenUp, isLeading, tipHeight } from '@baton/shared/core/node/state'
import { noteCleanStop, takeCleanStop } from '../../host/last-ends.ts'
import type { Node } from '../../node.ts'
import type { Reason } from '../../status/health.ts'
import { isOwnArchive } from '../archive/identity.ts'
import { inTurn } from '../archive/in-turn.ts'
import type { Copies } from '../retention/copies.ts'
import type { MessageVerifier } from '../verification/message-verifier.ts'
import { type Found, findLater, type Search, whyOf } from './places.ts'

/** AR8: a start waits so long for the names in a folder, and for the check of later files. */
const START_MS = { list: 2_000, all: 10_000 }
/** For a folder that was already failing at a clean stop just before, the start waits no longer than its API takes to open. */
const RESTART = { withinMs: 60_000, listMs: 200 }
const LOOK_MS = 3_000
const LIST_MS = 10_000
/** The peers have so long to give the next block. */
const STALLED_MS = 3_000
const [IDLE_MS, FEEDING_MS] = [1_000, 20]

export class LaterBlocks {
  readonly #node: Node
  readonly #verifier: MessageVerifier
  readonly #copies: Pick<Copies, 'peersAhead'>
  readonly #since: Height
  #knownArchive: Promise<boolean> | undefined
  #found: readonly Found[] = []
  /** By path: why it has not given the block after `tip`. */
  readonly #failures = new Map<string, { readonly tip: number; readonly why: string; readonly isFinal?: true }>()
  /** The last block that came in the usual way, and the last one that this class has asked for. */
  #moved: { readonly tip: number; readonly at: number }
  #askedUpTo = 0
  #turn = 0

  constructor(node: Node, verifier: MessageVerifier, copies: Pick<Copies, 'peersAhead'>) {
    this.#node = node
    this.#verifier = verifier
    this.#copies = copies
    this.#since = this.#tip
    this.#moved = { tip: this.#tip, at: node.clock.now() }
    // AR5: with another result, the node could not even recover its cluster.
    for (const { folder, to, why } of node.carried.restoredFrom ?? [])
      if (why !== null && to > this.#tip) this.#failures.set(folder, { tip: this.#tip, why, isFinal: true })
    node.job({ everyMs: LOOK_MS }, () => (this.#isWorthLooking() ? this.#look(() => LIST_MS) : undefined))
    node.job({ everyMs: IDLE_MS }, () => this.#fetch())
    node.alerts.watchAll(() => this.#alerts())
    node.status('laterCopies', () => this.#listed())
  }

  /** Before the machine starts. */
  async start(): Promise<void> {
    const { config, clock, state } = this.#node
    const { at, failing } = takeCleanStop(config.dataFolder)
    const downMs = clock.wallNow() - at
    const isRestart = downMs >= 0 && downMs < RESTART.withinMs && state().log.resync === null
    await Promise.race([
      this.#look((folder) => (isRestart && failing.includes(folder) ? RESTART.listMs : START_MS.list)),
      sleep(START_MS.all, null, { ref: false }),
    ])
    this.#moved = { tip: this.#tip, at: this.#node.clock.now() }
  }

  /** After a clean stop. A stopped disk may be copied and put back, so only a folder that is known to fail shortens the next start. */
  noteStop(): void {
    const { config, clock, work } = this.#node
    const failing = this.#found.flatMap(({ path, hangs }) => (hangs ? path : []))
    if (config.archive && work.stuck().some((one) => one.work === 'archive')) failing.push(config.archive.folder)
    if (failing.length > 0 && this.#found.every(({ heights }) => (heights?.to ?? 0) <= this.#tip))
      noteCleanStop(config.dataFolder, { at: clock.wallNow(), failing })
  }

  get forks(): readonly Copy[] {
    return this.#found.filter(({ isFork }) => isFork)
  }

  get #tip(): Height {
    return tipHeight(this.#node.state())
  }

  get #isStalled(): boolean {
    const now = this.#node.clock.now()
    if (this.#tip > Math.max(this.#moved.tip, this.#askedUpTo)) this.#moved = { tip: this.#tip, at: now }
    return now - this.#moved.at >= STALLED_MS
  }

  /** RT7: the state of a peer is the quicker way, so it gets its time first. */
  get #mayTakeState(): boolean {
    const { election, recovery } = this.#node.state()
    const isEarly = this.#node.clock.now() - this.#moved.at < LIMITS.stuckAfterMs
    return isEarly && recovery === null && !mayHaveToRecover(election) && this.#copies.peersAhead.length > 0
  }

  /** Its cluster may have to continue from the blocks at hand. */
  get #mayGiveUp(): boolean {
    const state = this.#node.state()
    const { role } = state.guard
    const isLed = isLeading(state) || (role.kind === 'following' && role.attached)
    return state.election.view?.recovering === true || (state.log.resync !== null && !isLed)
  }

  #isWorthLooking(): boolean {
    if (this.#found.some(({ heights }) => heights === null) || this.forks.length > 0) return true
    return this.#isStalled && (this.#mayGiveUp || givenUpAfter(this.#tip, this.#found) !== null)
  }

  async #look(listMs: Search['listMs']): Promise<undefined> {
    const { config, state, enqueue } = this.#node
    const own = this.#since === 0 ? undefined : config.archive?.folder
    if (own !== undefined)
      this.#knownArchive ??= inTurn(own, () => isOwnArchive(own, config.dataFolder), LIST_MS).catch(() => false)
    const isKnownArchive = async (path: string) => path === own && (await this.#knownArchive) === true
    const found = await findLater({ ...this.#node, since: this.#since, listMs, isKnownArchive })
    // A place that has fallen silent still has what it has shown.
    const silent = found.filter(({ heights }) => heights === null)
    const shown = this.#found.filter(({ path, source }) => source && silent.some((one) => path.startsWith(one.path)))
    this.#found = isGivenUp(state()) ? [] : [...found, ...shown]
    const [best] = this.#found.filter(({ source }) => source).sort((a, b) => b.heights!.to - a.heights!.to)
    const { generation, epoch } = best?.source?.tokens.find(({ cluster }) => cluster === config.cluster) ?? NO_TOKEN
    const end = best === undefined ? null : { height: best.heights!.to as Height, named: { generation, epoch } }
    if (end !== state().peers.inFolders) enqueue({ kind: 'inFolders', end })
  }

  async #fetch(): Promise<number> {
    const { state, send } = this.#node
    const from = (this.#tip + 1) as Height
    if (!this.#isStalled || this.#mayTakeState || state().results.differing !== null) return IDLE_MS
    if (state().log.decided.get(from)?.certified === true) return from <= this.#askedUpTo ? FEEDING_MS : IDLE_MS
    for (const found of this.#found) if (await this.#feed(found, from)) return FEEDING_MS
    // The machine knows the heights of other members only from their masters, and they may have none.
    const ahead = state().recovery === null ? [] : this.#copies.peersAhead
    const hasGiven = from > this.#askedUpTo - LIMITS.blockRange + 1
    const peer = ahead[(hasGiven ? this.#turn : ++this.#turn) % ahead.length]
    if (peer === undefined) return IDLE_MS
    this.#askedUpTo = from + LIMITS.blockRange - 1
    send(peer, { t: 'getBlocks', request: 0, from, to: this.#askedUpTo })
    return hasGiven ? IDLE_MS / 4 : IDLE_MS
  }

  async #feed({ kind, path, heights, source }: Found, from: Height): Promise<boolean> {
    const { config, enqueue, log, alerts } = this.#node
    if (source === undefined || from < heights!.from || from > heights!.to || this.#failure(path)?.isFinal) return false
    try {
      const message = { t: 'blocks', request: 0, height: 0, blocks: await source.blocksFrom(from) } as const
      const { inputs, refusal } = await this.#verifier.run(judgeBlocks(this.#verifier.context, config.node, message))
      const [input] = inputs
      if (input?.kind !== 'blocks' || input.blocks.length === 0)
        throw new Error(refusal?.why ?? `it lacks block ${from}`)
      if (this.#askedUpTo === 0) {
        const why = `no peer has given block ${from}, so this node takes it and the later ones from a folder: ${describeCopy({ kind, path, heights })}`
        log.warn({ event: 'rolling-forward', height: from - 1, folder: path }, why)
        const lost = `${why}. If no disk has survived, what followed that block is lost`
        if (this.#copies.peersAhead.length === 0)
          alerts.raise({ code: 'recovery-fallback', cause: 'rolled-forward', why: lost })
      }
      this.#askedUpTo = from + input.blocks.length - 1
      enqueue(input)
      return true
    } catch (error) {
      this.#failures.set(path, { tip: from - 1, why: whyOf(error) })
      return false
    }
  }

  #failure(path: string) {
    const failure = this.#failures.get(path)
    return failure?.tip === this.#tip ? failure : undefined
  }

  /** What this node has, or may have, beyond its last block. */
  #listed(): readonly Copy[] {
    const state = this.#node.state()
    const cannot = state.results.differing === null ? undefined : 'this node has wrong results, and executes no block'
    const inFolders = this.#found.map(({ kind, path, heights, why }): Copy => {
      return { kind, path, heights, why: why ?? this.#failure(path)?.why ?? cannot }
    })
    const inLog: Copy = { kind: 'log', heights: { from: 1, to: onlyLogged(state) } }
    return givenUpAfter(this.#tip, [...inFolders, inLog])?.places ?? []
  }

  #alerts(): readonly Reason[] {
    const mayGiveUp = this.#mayGiveUp
    if (this.#found.length === 0 || (!mayGiveUp && !this.#isStalled)) return []
    const listed = this.#listed().filter(({ kind, heights }) => kind !== 'log' && (heights !== null || mayGiveUp))
    const reach = reachable(this.#tip, listed)
    const [stuck] = givenUpAfter(reach, listed)?.places ?? []
    if (stuck === undefined || (stuck.why === undefined && this.#copies.peersAhead.length > 0)) return []
    // Blocks that a running node of this cluster has executed are not at stake, whatever keeps this one from them.
    const { election, peers } = this.#node.state()
    const heights = [...election.peers].map(
      ([node, { heartbeat }]) => (peers.links.has(node) && heartbeat?.height) || 0,
    )
    if (stuck.heights !== null && Math.max(0, ...heights) >= stuck.heights.to) return []
    const what = describeCopy({ ...stuck, why: stuck.why ?? `it has no file with block ${reach + 1}` })
    const why = `${what}. Fix that and restart the node, before the blocks after ${reach} are rolled back`
    return [{ code: 'archive-gap', why, cause: stuck.heights === null ? 'archive-empty' : 'archive-unexecuted' }]
  }
}
