/** The `proven…` calls of the client: each asks one node after the other, until one of them has proven the whole answer (API21). */

import { BatonError } from '@baton/shared/base/errors'
import { hash } from '@baton/shared/base/id-schemas'
import type { Hash, Height, Jws } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { listOf } from '@baton/shared/base/json-text'
import { LIMITS } from '@baton/shared/base/limits'
import { effectsOf } from '@baton/shared/core/chain/transactions/effects'
import { type BlockMark, type Continuation, givesUp } from '@baton/shared/formats/members/continuation'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { isContinuationNotice } from '@baton/shared/trust/continuation-notice'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import * as z from 'zod'
import { hasEffectFor, isFoundBy } from '../api/matches.ts'
import type { Search } from '../api/node-service.ts'
import { height, lacks, notProven, readSaid } from '../api/open-header.ts'
import type { Stale } from '../api/stale.ts'
import { areProven, requireProven } from './ask-changes.ts'
import { type BlockPage, type BlockRange, rangePath } from './block-range.ts'
import type { CallOptions, CallTime } from './call-time.ts'
import type { KnownNetwork } from './known-network.ts'
import type { NoticeSurvey } from './notice-survey.ts'
import { type DecidedTransaction, openEvidence, type ProvenTransaction, verifyProof } from './proof.ts'
import { type Anchor, makeProof, type SavedProof, type Subject } from './proof-file.ts'
import { nodeSource, nullFor, SEARCH_RETRY_MS } from './proof-source.ts'
import { type ProvenBlock, verifyBlock, verifyBlocks } from './proven-block.ts'
import { type ProvenHistory, proveHistory } from './proven-history.ts'
import { type ProvenAnswer, Prover } from './prover.ts'
import { askNode } from './said-masters.ts'
import { askPage, isNewestFirst, type PageOptions, type ProvenPage, pageSchema, placeIn } from './search.ts'

/** Each costs the node as much as reading its block. */
const PROOFS_AT_ONCE = 8
const NEXT_BLOCK_PAUSE_MS = 100
/** A node whose next block is so much later than the heartbeat block lags or lies. */
const OVERDUE_MS = 2_000

const provenPageSchema = pageSchema.extend({
  transactions: listOf(z.looseObject({ id: hash, height })),
  evidence: z.record(z.string(), z.unknown()).optional(),
})

/** A true answer can be old. These refuse it then, and another node is asked. */
export interface Freshness {
  /** The state must include this height, such as that of a receipt. */
  readonly minHeight?: number
  /** The block that certifies the state must be at most so old, by the clock of this host. */
  readonly maxAgeMs?: number
}

/** The members at every height, verified from genesis. A node cannot hide a change that this client has seen, or that another of its nodes knows. */
export interface ProvenMembers extends Pick<MemberList, 'sets' | 'changes'> {
  /** RC5: where the chain has continued after a loss, by height. The blocks that had followed it are given up. */
  readonly continuations: readonly Continuation[]
  /** What they follow from. A later client that gets these as its option `notices` refuses blocks that only former members have signed. */
  readonly notices: readonly Jws[]
}

/** Asks the node of an attempt. */
export type Get = (path: string) => Promise<unknown>

/** How the client asks its nodes. */
export interface Nodes {
  timeOf(options: CallOptions | undefined): CallTime
  /** Does `work` with one node after the other. An error that it throws counts as a failure of that node. */
  attempt<Result>(time: CallTime, work: (get: Get, stale: () => Stale | null) => Promise<Result>): Promise<Result>
  readonly survey: NoticeSurvey
}

interface Attempt {
  readonly get: Get
  readonly trust: BookTrust
  readonly prover: Prover
  /** Adds what the node has said of itself, if it cannot know the present state. */
  readonly marked: <State extends object>(state: State) => State
}

interface SeenState {
  readonly height: number
  /** Of the block that certifies it. */
  readonly mark: BlockMark
}

export class ProvenReads {
  readonly #anchor: Anchor | null
  readonly #known: KnownNetwork
  readonly #nodes: Nodes
  /** No state is accepted that is older than one that was returned before. */
  #seen: SeenState = { height: 0, mark: { height: 0, tokens: [] } }
  readonly #given: readonly Jws[]
  #earlier: Promise<void> | null = null

  /**
   * @param anchor null without genesis
   * @param notices what an earlier client has learned
   */
  constructor(anchor: Anchor | null, known: KnownNetwork, nodes: Nodes, notices: readonly Jws[]) {
    this.#given = notices
    this.#anchor = anchor
    this.#known = known
    this.#nodes = nodes
  }

  async members(options?: CallOptions): Promise<ProvenMembers> {
    this.#anchored()
    await this.#remembered()
    await this.#learn(this.#nodes.timeOf(options))
    const { members, continuations = [] } = this.#known.trust!
    return { sets: members.sets, changes: members.changes, continuations, notices: this.#known.notices }
  }

  transaction(id: Hash, options?: CallOptions): Promise<ProvenTransaction> {
    return this.#prove(options, (attempt) => transactionAt(attempt, id, new Map()))
  }

  /** Verifies an answer that the caller already has. @throws BatonError PROOF_INVALID */
  async checkDecided(answer: unknown, id: Hash, options?: CallOptions): Promise<void> {
    await this.#withNotices(this.#nodes.timeOf(options), (trust) => verifyProof(trust, id, answer))
  }

  transactions(search: Search, options: PageOptions & CallOptions): Promise<ProvenPage> {
    return this.#prove(options, (attempt) => pageAt(attempt, search, options))
  }

  block(height: number, options?: CallOptions): Promise<ProvenBlock> {
    return this.#prove(options, (attempt) => blockAt(attempt, height as Height))
  }

  blocks(range: BlockRange, options?: CallOptions): Promise<BlockPage<ProvenBlock>> {
    return this.#prove(options, async ({ get, trust }) => verifyBlocks(trust, range, await get(rangePath(range))))
  }

  history(key: string, options: CallOptions & Freshness & { readonly from?: Hash }): Promise<ProvenHistory> {
    const fresh = this.#freshness(options)
    return this.#prove(options, async ({ prover, marked }) =>
      marked(fresh(await proveHistory(prover, key, options.from), prover)),
    )
  }

  async query(path: string, options: CallOptions & Freshness = {}): Promise<ProvenAnswer> {
    const application = await this.#anchored().application()
    const fresh = this.#freshness(options)
    return this.#prove(options, async ({ prover, marked }) =>
      marked(fresh(await prover.query(application, path), prover)),
    )
  }

  proof(subject: Subject, options: CallOptions & Freshness = {}): Promise<SavedProof> {
    const fresh = this.#freshness(options)
    return this.#prove(options, async ({ prover }) => {
      // The proof needs no continuation.
      const notices = this.#known.notices.filter((line) => !isContinuationNotice(line))
      const proof = await makeProof(prover, this.#anchored(), subject, notices)
      if ('query' in subject || 'history' in subject) fresh(proof.shows, prover)
      return proof
    })
  }

  /** Returns the check of a state. Calls that run at the same time do not raise each other's demands. */
  #freshness({ minHeight = 0, maxAgeMs = Number.POSITIVE_INFINITY }: Freshness) {
    const seen = this.#seen
    return <State extends { readonly height: Height; readonly time: number }>(
      state: State,
      { stateMark }: Prover,
    ): State => {
      const { height, time } = state
      const least = Math.max(minHeight, this.#keptOf(seen))
      if (height < least) throw tooOld(`the state of height ${height}, and height ${least} is needed`)
      if (Date.now() - time > maxAgeMs) throw tooOld(`a state of ${isoDate(time)}`)
      if (height >= this.#keptOf(this.#seen)) this.#seen = { height, mark: stateMark }
      return state
    }
  }

  /** RC5: the height of a state, or of the last block that is kept of it. */
  #keptOf({ height, mark }: SeenState): number {
    const later = (this.#known.trust?.continuations ?? []).filter((one) => givesUp(one, mark))
    return Math.min(height, ...later.map((one) => one.height))
  }

  async #prove<Proven>(options: CallOptions | undefined, work: (attempt: Attempt) => Promise<Proven>): Promise<Proven> {
    const { genesis } = this.#anchored()
    await this.#remembered()
    const time = this.#nodes.timeOf(options)
    await this.#nodes.survey.refresh()
    return this.#nodes.attempt(time, (get, stale) => {
      const marked: Attempt['marked'] = (state) => (stale() === null ? state : { ...state, stale: stale() })
      const overdue = performance.now() + newestSet(this.#known.trust!.members).policy.heartbeatBlockMs + OVERDUE_MS
      const source = nodeSource({
        get,
        lastHeader: () => this.#known.lastHeader,
        elsewhere: (search) => this.#nodes.attempt(time.aside(SEARCH_RETRY_MS), search),
        async awaitBlock() {
          if (performance.now() > overdue) throw notProven('the block that certifies it is overdue')
          if (!(await time.pause(NEXT_BLOCK_PAUSE_MS))) throw time.failure ?? noNextBlock()
        },
      })
      return this.#withNotices(time, (trust) =>
        work({ get, trust, marked, prover: new Prover(genesis, trust, source) }),
      )
    })
  }

  async #withNotices<Proven>(time: CallTime, verify: (trust: BookTrust) => Promise<Proven>): Promise<Proven> {
    await this.#remembered()
    const trust = this.#known.trust!
    const before = new Set(this.#known.notices)
    try {
      return await verify(trust)
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'PROOF_INVALID') throw error
      // Keys or members may have changed since genesis, and this client does not know it yet (ID1, MB6).
      await this.#learn(time.aside()).catch(() => null)
      if (this.#known.notices.every((line) => before.has(line))) throw error
      return verify(trust)
    }
  }

  #learn(time: CallTime): Promise<void> {
    return this.#nodes.attempt(time, async (get) => {
      const said = await askNode(get, this.#known).catch((error: unknown) => {
        throw error instanceof BatonError && error.code === 'PEER_MALFORMED' ? notProven(error.message) : error
      })
      await this.#nodes.survey.learn(said)
      if (!areProven(said.notices, this.#known.changes))
        throw notProven(`it has no valid proof of change ${this.#known.changes + 1} of the members`)
    })
  }

  /** Takes what an earlier client has learned. @throws BatonError BAD_REQUEST */
  #remembered(): Promise<void> {
    this.#earlier ??= this.#known.learnNotices(this.#given).then(() => requireProven(this.#given, this.#known.trust!))
    return this.#earlier
  }

  #anchored(): Anchor {
    if (this.#anchor !== null) return this.#anchor
    throw new BatonError('BAD_REQUEST', 'a proof can only be verified with the genesis document', {
      remedy: 'give `genesis` to the client',
    })
  }
}

async function blockAt({ get, trust }: Attempt, height: Height): Promise<ProvenBlock> {
  return verifyBlock(trust, height, await get(`/v1/blocks/${height}`))
}

/** @param blocks those that were read already. While the receipt is not certified, only the whole block proves the position in it */
async function transactionAt(
  attempt: Attempt,
  id: Hash,
  blocks: Map<Height, Promise<ProvenBlock>>,
  fromPage?: Promise<DecidedTransaction>,
): Promise<ProvenTransaction> {
  const proven = await (fromPage ?? verifyProof(attempt.trust, id, await attempt.get(`/v1/transactions/${id}`)))
  if (proven.receipt !== null) return proven
  const { height } = proven
  if (!blocks.has(height)) blocks.set(height, blockAt(attempt, height).catch(lacks(`block ${height}`)))
  return (await blocks.get(height)!).transactions.find((one) => one.id === id)!
}

/** A node of 0.6.0 refuses the parameter, and is then asked for each proof. */
function withProofs(get: Get, path: string): Promise<unknown> {
  return get(`${path}&proofs=true`).catch((error: unknown) => nullFor('BAD_REQUEST')(error) ?? get(path))
}

async function pageAt(attempt: Attempt, search: Search, options: PageOptions): Promise<ProvenPage> {
  const { limit = LIMITS.transactionsPerPage, before } = options
  const page = await askPage((path) => withProofs(attempt.get, path), search, options)
  const { transactions: listed, next, indexed, evidence } = readSaid(provenPageSchema, page)
  if (listed.length > limit) throw notProven('it has more transactions than were asked for')
  const blocks = new Map<Height, Promise<ProvenBlock>>()
  const headers = new Map<number, ReturnType<typeof openEvidence>>()
  const one = async (said: (typeof listed)[number]) => {
    const { id, height } = said
    const shared = () =>
      headers.get(height) ?? headers.set(height, openEvidence(attempt.trust, evidence?.[height])).get(height)
    const fromPage = evidence && verifyProof(attempt.trust, id, said, shared())
    const proven = await transactionAt(attempt, id, blocks, fromPage).catch(lacks(`transaction ${id}`))
    if (proven.transaction !== null && isFoundBy(search, proven.transaction)) return proven
    const executed = await attempt.prover.named(id)
    const effects = effectsOf(executed.transaction, executed.receipt, await attempt.prover.proposalsOf(executed))
    if (hasEffectFor(search, effects)) return executed
    throw notProven(`transaction ${id} is not what was searched for`)
  }
  const transactions: ProvenTransaction[] = []
  for (let at = 0; at < listed.length; at += PROOFS_AT_ONCE) {
    transactions.push(...(await Promise.all(listed.slice(at, at + PROOFS_AT_ONCE).map(one))))
  }
  const places = [...(before === undefined ? [] : [placeIn(before)]), ...transactions]
  if (!isNewestFirst(places)) throw notProven('its transactions are not in order, or not those of this page')
  // The next page begins before the last transaction of this one, or further back. It never repeats this page.
  const [last, end] = [places.at(-1), next === null ? null : placeIn(next)]
  const isAtLast = transactions.length > 0 && end?.height === last?.height && end?.index === last?.index
  if (last !== undefined && end !== null && !isAtLast && !isNewestFirst([last, end])) {
    throw notProven('its next page would repeat transactions')
  }
  return { transactions, next, indexed }
}

function tooOld(what: string): BatonError {
  return new BatonError('PROOF_INVALID', `the answer is too old: the node proves ${what}`, {
    remedy: 'ask a node that has caught up; `baton status` shows whether the chain has stalled',
  })
}

function noNextBlock(): BatonError {
  return new BatonError('NOT_FOUND', 'the node does not have the next block, which would certify its answer', {
    remedy: 'ask again, or another node; `baton status` shows whether the chain has stalled',
  })
}
