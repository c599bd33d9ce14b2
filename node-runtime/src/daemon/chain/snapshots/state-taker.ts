/**
 * Takes the state of the chain from a peer when this node lacks many blocks, instead of executing them (LE20). Every page is checked as it arrives: the
 * network has certified the root of the state, the root proves the hashes of the fixed level, these prove the rows of the tree, and the leaves prove each entry.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { HASH_BYTES } from '@baton/shared/base/codec/hash-bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { messageOf } from '@baton/shared/base/errors'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { TokenTable } from '@baton/shared/core/chain/blocks/tokens'
import { isSelfContained } from '@baton/shared/core/chain/execution/earlier-records'
import { VOTES_KEY, votesIn } from '@baton/shared/core/chain/execution/rules-votes'
import { writeChangeProof } from '@baton/shared/core/chain/proofs/change-proof'
import { countLeaves } from '@baton/shared/core/chain/state/branch'
import { CheckedRows } from '@baton/shared/core/chain/state/check-rows'
import { writeHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import {
  type CertifiedState,
  checkLastStateHead,
  checkStateHead,
  decodeStateHead,
  executedIn,
  writesFrom,
} from '@baton/shared/core/chain/state/state-pages'
import { createStateTree, hashKey, type StateTree, stateRoot, topRow } from '@baton/shared/core/chain/state/state-tree'
import { storedMembers } from '@baton/shared/core/chain/state/stored-members'
import type { ChainReader, LedgerWrite } from '@baton/shared/core/chain/store'
import { mayHaveToRecover } from '@baton/shared/core/mastership/election/detection'
import { couldFollowAgain, selfRepair } from '@baton/shared/core/node/delivery/self-repair'
import { isGivenUp, isLeading } from '@baton/shared/core/node/state'
import { peekChangeNotice } from '@baton/shared/trust/change-notice'
import { openHeader } from '../../../api/open-header.ts'
import type { Pause } from '../../../platform/jobs.ts'
import type { Node } from '../../node.ts'
import { isRebuilt, keepDatabaseAside, repairedAt, requireRoomAside, settleAsides } from '../../store/set-aside.ts'
import { deleteStateFile, StateFile } from '../../store/state-file.ts'
import type { Copies } from '../retention/copies.ts'
import { accepted } from './accepted.ts'
import { tokensAfter } from './certified-tokens.ts'
import { readEntries, readRows } from './page-rows.ts'
import { watchEvidence } from './repair-evidence.ts'
import { askResults } from './said-results.ts'
import { Sources } from './sources.ts'
import type { StateQuestions } from './state-questions.ts'

/** Hashes spread the entries evenly, so a few buckets show the size of the whole state. Every tree has this many. */
const SAMPLE = 16

export interface StateTakerOptions {
  /** The new state is complete: the node starts again with it. */
  readonly restart: () => void
  readonly copies: Pick<Copies, 'own' | 'mayGiveUpBlocks' | 'hasLastCopy' | 'onlyIn' | 'hasDropped'>
  /** Fewer missing blocks are fetched one by one. Default: LIMITS.stateAheadMin. */
  readonly aheadMin?: number
}

const LOOK_MS = 250
/** Enough for one proof (RT8). The chain may wait for this node, and each peer without a proof could hold it up for `LIMITS.stateProofMs`. */
const WITHOUT_BLOCKS_MS = 15_000
/** Each attempt may cost the peer a pass over its whole state, and this node fetches blocks in between. */
const PAUSES = { firstMs: 5_000, mostMs: 600_000 }
/**
 * A node that can execute no block would stay out of service long after a repair, so its pauses are short. Only slow attempts lengthen them: peers
 * that fail slowly must leave it time to ask others for blocks.
 */
function pausesIfOnlyWay(attemptMs: number): typeof PAUSES {
  return { ...PAUSES, mostMs: Math.min(PAUSES.mostMs, Math.max(2 * PAUSES.firstMs, 10 * attemptMs)) }
}

export class StateTaker {
  readonly #node: Node
  readonly #questions: StateQuestions
  readonly #restart: () => void
  readonly #aheadMin: number
  #phase: 'idle' | 'asking' | 'copying' = 'idle'
  /** When the first peer was asked for the state that is due. */
  #askedAt: number | null = null
  readonly #sources: Sources
  readonly #copies: StateTakerOptions['copies']
  /** Since when peers have been ahead of this height. */
  #waiting: { readonly height: Height; readonly since: number } | null = null

  constructor(node: Node, questions: StateQuestions, options: StateTakerOptions) {
    const { restart, copies, aheadMin = LIMITS.stateAheadMin } = options
    this.#copies = copies
    this.#node = node
    this.#questions = questions
    this.#restart = restart
    this.#aheadMin = aheadMin
    this.#sources = new Sources(node, PAUSES)
    node.job({ everyMs: LOOK_MS, firstMs: 0 }, () => this.#look())
    settleAsides(node.config.dataFolder)
    watchEvidence(node, copies)
  }

  /** Meanwhile the node asks for no blocks. */
  get isTaking(): boolean {
    if (this.#phase !== 'asking') return this.#phase === 'copying'
    return this.#node.clock.now() - this.#askedAt! < WITHOUT_BLOCKS_MS
  }

  #look(): Pause | Promise<Pause> {
    const isStranded = this.#isStranded()
    const beyondMin = this.#lacks() - this.#aheadMin
    const { state, clock, config } = this.#node
    const differsAgain = this.#differsAgain()
    const moment = { now: clock.now(), wallClock: clock.wallNow() }
    const isRepair = !differsAgain && selfRepair(state(), moment, () => repairedAt(config.dataFolder)) === 'now'
    const isOnlyWay = isStranded || differsAgain || isRepair
    const isWorthTaking = isOnlyWay || (beyondMin >= 0 && beyondMin >= this.#cost() && this.#copies.mayGiveUpBlocks)
    const isDue = isWorthTaking && !mayHaveToRecover(this.#node.state().election)
    if (!isDue) this.#node.work.note('snapshot', null)
    if (!isDue) this.#askedAt = null
    const peer = isDue ? this.#sources.next() : undefined
    if (peer === undefined) return LOOK_MS
    return this.#takeFrom(peer, { isOnlyWay, isStranded, isRepair }).then((isTaken) => (isTaken ? 'rest' : 0))
  }

  /**
   * LE55: this node was rebuilt, and cannot repeat the certified result of an earlier block. With a module that keeps state of its own, no further
   * rebuild would. A barred node must still show that its program is right (RG9).
   */
  #differsAgain(): boolean {
    const state = this.#node.state()
    const { differing, verifying } = state.results
    if (differing === null || verifying !== null || state.election.view === null || isGivenUp(state)) return false
    return isRebuilt(this.#node.config.dataFolder, state.chain.tip)
  }

  /** RT7: the peers that are ahead have dropped the next block. Then even a master, or a node that is quarantined, has no other way. */
  #isStranded(): boolean {
    const { state, clock } = this.#node
    const { height } = state().chain.tip
    const ahead = [...this.#heights()].filter(([, told]) => told > height)
    // A node whose results differ waits for its operator.
    if (ahead.length === 0 || state().results.differing !== null) this.#waiting = null
    else if (this.#waiting?.height !== height) this.#waiting = { height, since: clock.now() }
    const dropped = ahead.filter(([peer]) => this.#copies.hasDropped(peer, height + 1))
    // A peer that may have the block gets longer, but cannot keep this node waiting for good.
    const patienceMs = dropped.length === ahead.length ? LIMITS.strandedMs : LIMITS.stuckAfterMs
    return dropped.length > 0 && this.#waiting !== null && clock.now() - this.#waiting.since >= patienceMs
  }

  #heights(): ReadonlyMap<NodeId, number> {
    const { election, peers } = this.#node.state()
    const heights = new Map<NodeId, number>(peers.heights)
    for (const [node, { heartbeat }] of election.peers) {
      heights.set(node, Math.max(heights.get(node) ?? 0, heartbeat?.height ?? 0))
    }
    return heights
  }

  #cost(): number {
    const { state, store, carried } = this.#node
    return blocksAStateCosts(state().chain.tree, store, carried.missedBlocks ?? 0)
  }

  /** How many blocks peers say that this node lacks. */
  #lacks(): number {
    const state = this.#node.state()
    // RG9: a node that is quarantined for wrong results executes every block again, to show that its program is right.
    if (isLeading(state) || state.election.view === null || state.results.verifying !== null) return 0
    // GU8: a node with a wrong result does not get round that rule by falling behind.
    if (state.results.differing?.ofResultSince !== undefined) return 0
    return Math.max(0, ...this.#heights().values(), state.log.catchUp?.target ?? 0) - state.chain.tip.height
  }

  async #takeFrom(
    peer: NodeId,
    { isOnlyWay, isStranded, isRepair }: Readonly<Record<'isOnlyWay' | 'isStranded' | 'isRepair', boolean>>,
  ): Promise<boolean> {
    const aheadMin = isOnlyWay ? 1 : this.#aheadMin / 2 + this.#cost()
    const { log, config, work, state, jobs, carried } = this.#node
    const folder = config.dataFolder
    const began = performance.now()
    const failed = (why: string) =>
      this.#sources.failed(peer, why, isOnlyWay ? pausesIfOnlyWay(performance.now() - began) : PAUSES)
    this.#phase = 'asking'
    this.#askedAt ??= this.#node.clock.now()
    let file: StateFile | null = null
    try {
      if (isRepair || this.#mustKeepBlocks(isStranded)) requireRoomAside(folder)
      const head = await this.#head(peer, aheadMin)
      if (head === null) {
        failed(isOnlyWay ? 'it gives no state: see its log' : 'it has no state that is worth taking')
        if (isStranded || isRepair) work.note('snapshot', this.#sources.obstacle)
        return false
      }
      this.#phase = 'copying'
      work.note('snapshot', null)
      const { height } = head.parts
      const taking = `this node takes the state of height ${height} from ${peer}, and fetches no blocks meanwhile`
      log.info({ event: 'state-taking', peer, height }, taking)
      file = new StateFile(folder)
      const entries = await this.#fill(file, peer, head)
      const seconds = Math.round((performance.now() - began) / 1_000)
      const sentence = `this node has copied the state of height ${height} from ${peer}: ${entries} entries in ${seconds} s`
      log.info({ event: 'state-taken', peer, height, entries, seconds }, sentence)
      file.close()
      file = null
      if (jobs.isStopped) return false
      if (isRepair && !couldFollowAgain(state())) throw new Error('the arbiter was lost during the repair')
      if (isRepair) keepDatabaseAside(folder, new Date(), true)
      // What the peers keep may have changed meanwhile.
      else if (this.#mustKeepBlocks(isStranded)) this.#keepOwnBlocks()
      carried.missedBlocks = Math.max(0, state().chain.tip.height + this.#lacks() - height)
      this.#restart()
      return true
    } catch (error) {
      if (jobs.isStopped) return false
      const why = messageOf(error)
      if (failed(why)) log.warn({ event: 'state-refused', peer, why }, `the state of ${peer} cannot be copied: ${why}`)
      work.note('snapshot', this.#sources.obstacle)
      deleteStateFile(folder)
      return false
    } finally {
      file?.close()
      this.#phase = 'idle'
    }
  }

  /** RT7: this node has the last copy of blocks, or is to keep blocks that no peer could give back. */
  #mustKeepBlocks(isStranded: boolean): boolean {
    const hasLasting = this.#copies.own.lasts && this.#node.state().chain.tip.height > 0
    return this.#copies.hasLastCopy || (hasLasting && (isStranded || !this.#copies.mayGiveUpBlocks))
  }

  #keepOwnBlocks(): void {
    const { config, state, log } = this.#node
    const { first } = this.#copies.own
    const { height } = state().chain.tip
    const folder = keepDatabaseAside(config.dataFolder, new Date())
    const sentence = `the peers lack earlier blocks. The blocks ${first} to ${height} of this node stay in ${folder}: archive them, and then delete it`
    log.warn({ event: 'blocks-set-aside', folder, first, height }, sentence)
  }

  /** Null when the peer has no state that is so many blocks ahead. */
  async #head(peer: NodeId, aheadMin: number): Promise<(CertifiedState & { readonly tokens: TokenTable }) | null> {
    const { trust } = this.#node.notices
    const began = performance.now()
    for (let height = 0 as Height; ; await sleep(LOOK_MS)) {
      const page = await this.#questions.ask(peer, 'head', height, '')
      if (page.length === 0) return null
      const head = accepted(decodeStateHead(page))
      const proof = await openHeader(trust, head.proof)
      height = proof.header.height
      const waitedMs = performance.now() - began
      if (head.next === null && waitedMs < LIMITS.nextBlockMs) continue
      if (height < this.#node.state().chain.tip.height + aheadMin) return null
      // RT8: the chain may stand until this node votes.
      const checked =
        head.next === null
          ? checkLastStateHead(
              sha256,
              head,
              proof,
              trust.members,
              await askResults(this.#node, this.#questions, height),
            )
          : checkStateHead(sha256, head, proof, await openHeader(trust, head.next))
      if (!checked.ok && head.next === null && waitedMs < LIMITS.stateProofMs) continue
      return { ...accepted(checked), tokens: await tokensAfter(this.#node, null, height, head.proof.credentials) }
    }
  }

  async #fill(file: StateFile, peer: NodeId, head: CertifiedState & { readonly tokens: TokenTable }): Promise<number> {
    const { height, state } = head.parts
    const tree = await this.#tree(peer, height)
    if (stateRoot(tree) !== state) throw new Error('its hashes do not belong to the certified state')
    const rows = await this.#rows(file, peer, height, tree)
    const entries = await this.#entries(file, peer, height, rows)
    if (entries !== rows.leaves) throw new Error(`it has sent ${entries} of ${rows.leaves} entries`)
    const votes = votesIn(file.reader.stateValue(VOTES_KEY) ?? new Uint8Array(0), height)
    if (!isSelfContained({ tip: { height }, votes: votes.votes }, file.reader)) {
      throw new Error('its state still lacks what the blocks before version 2 of the ledger rules have')
    }
    const history = writeHistoryPlace({ next: 1 as Height, changed: 0 as Height, end: (height + 1) as Height })
    file.write([...writesFrom(head, head.tokens), votes.write, history, ...this.#proofs(file, height)])
    return entries
  }

  /** MB6: the proofs are not in the state tree. This node has verified them before it could verify the head. */
  #proofs(file: StateFile, height: Height): readonly LedgerWrite[] {
    const { state, notices } = this.#node
    const executed = storedMembers(sha256, state().chain.members, file.reader).changes
    // The proof of a change in the last block comes with the next one.
    return executed
      .filter((one) => one.height < height)
      .map(({ change: { number } }) => {
        const notice = peekChangeNotice(notices.changes()[number - 1] ?? '')
        if (!notice.ok) throw new Error(`this node has no proof of change ${number} of the members yet`)
        return writeChangeProof(number, notice.value.proof)
      })
  }

  async #tree(peer: NodeId, height: Height): Promise<StateTree> {
    const { buckets } = this.#node.state().chain.tree
    const hashes: (readonly [number, Uint8Array])[] = []
    for (;;) {
      const last = hashes.at(-1)?.[0] ?? -1
      const rows = readRows(await this.#questions.ask(peer, 'hashes', height, String(last)), last)
      if (rows.length === 0) return createStateTree(sha256, buckets, hashes)
      if (rows.some(([bucket, hash]) => bucket >= buckets || hash.length !== HASH_BYTES)) {
        throw new Error('its hashes do not fit the tree')
      }
      hashes.push(...rows)
    }
  }

  async #rows(file: StateFile, peer: NodeId, height: Height, tree: StateTree): Promise<CheckedRows> {
    /** Accepted, and not in the file yet. */
    const page = new Map<number, Uint8Array>()
    const checked = new CheckedRows(sha256, tree, {
      bucketLeaves: (bucket) => page.get(bucket) ?? file.reader.bucketLeaves(bucket),
    })
    for (let last = -1; checked.missing > 0; page.clear()) {
      const rows = readRows(await this.#questions.ask(peer, 'leaves', height, String(last)), last)
      if (rows.length === 0) throw new Error(`it has left out at least ${checked.missing} buckets`)
      const writes = rows.map(([bucket, leaves]): LedgerWrite => {
        const hash = checked.accept(bucket, leaves)
        if (hash === null) throw new Error(`bucket ${bucket} is not part of the certified state`)
        page.set(bucket, leaves)
        return { kind: 'bucket', bucket, leaves, hash }
      })
      file.write(writes)
      last = rows.at(-1)![0]
    }
    return checked
  }

  /** Returns their number. */
  async #entries(file: StateFile, peer: NodeId, height: Height, tree: CheckedRows): Promise<number> {
    let count = 0
    let last = ''
    for (;;) {
      const rows = readEntries(await this.#questions.ask(peer, 'entries', height, last), last)
      if (rows.length === 0) return count
      const writes = rows.flatMap(([key, value]): LedgerWrite[] => {
        if (tree.valueHash(hashKey(sha256, key)) !== sha256(value)) {
          throw new Error(`the entry ${key} is not part of the certified state`)
        }
        return [{ kind: 'state', key, value }, ...executedIn(key, value)]
      })
      file.write(writes)
      count += rows.length
      last = rows.at(-1)![0]
    }
  }
}

/**
 * LE20: when a node is faster with the state of a peer than with the blocks that it lacks.
 * How many blocks a node must lack beyond `LIMITS.stateAheadMin`.
 * @param missed the blocks that the chain has made while this node took its last state. The next state would leave it as far behind.
 */
function blocksAStateCosts(tree: StateTree, reader: Pick<ChainReader, 'bucketLeaves'>, missed: number): number {
  return Math.max(missed, Math.floor(entriesIn(tree, reader) / LIMITS.stateEntriesPerBlock))
}

function entriesIn(tree: StateTree, reader: Pick<ChainReader, 'bucketLeaves'>): number {
  let leaves = 0
  try {
    for (let bucket = 0; bucket < SAMPLE; bucket++) {
      leaves += countLeaves(tree, reader, bucket, topRow(tree, bucket, reader))
    }
  } catch {
    // A state that cannot be read is not worth keeping. The first block that needs it reports the damage.
    return 0
  }
  return (leaves / SAMPLE) * tree.buckets
}
