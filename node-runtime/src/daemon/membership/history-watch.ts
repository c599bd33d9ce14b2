/** RC5: proves the continuations of this node's own chain, holds back foreign ones, acts on those that it has stored, and reports a history that still differs. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws } from '@baton/shared/base/ids'
import { continuationProofAt } from '@baton/shared/core/chain/proofs/continuation-proof'
import { type LastChange, lastChangeOf, whyOtherHistory } from '@baton/shared/core/membership/history'
import {
  type KnownMembers,
  lacksContinuation,
  stoppingContinuations,
} from '@baton/shared/core/membership/known-members'
import { formerMember } from '@baton/shared/core/membership/standing'
import type { NodeSend } from '@baton/shared/core/node/io'
import { whyForeign } from '@baton/shared/core/node/log/given-up-chain'
import { isGivenUp, tipHeight } from '@baton/shared/core/node/state'
import type { Continuation } from '@baton/shared/formats/members/continuation'
import { memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { MasterTable } from '@baton/shared/formats/statements/types'
import {
  continuationNotice,
  isContinuationNotice,
  peekContinuationNotice,
  peekToken,
} from '@baton/shared/trust/continuation-notice'
import type { Node } from '../node.ts'
import type { DirectoryChanges } from './directory-changes.ts'

interface Owner {
  /** Null without a control plane. */
  readonly directory: Pick<DirectoryChanges, 'fetch'> | null
  /** Called when a further proof is stored. */
  readonly proven: () => void
  readonly restart: () => void
  /** Verifies and stores lines. */
  readonly take: (lines: readonly Jws[], from: string | null) => Promise<void>
}

/** A continuation reaches the control plane, and its next table this node, within this time. */
const DIFFERS_AFTER_MS = 10_000
const ASK_AS_FORMER_MS = 60_000
/** For each sender, so that a liar displaces only its own lines. */
const HELD_BACK_MOST = 2

export class HistoryWatch {
  readonly #node: Node
  readonly #owner: Owner
  /** What was known at the last look; null before the first. */
  #known: KnownMembers | null = null
  /** By sender, and not verified. A peer offers a continuation only once on a link. */
  readonly #heldBack = new Map<string | null, Map<Jws, Continuation>>()
  #ofDirectory: LastChange | undefined
  #differsSince: number | null = null
  #askedAt = Number.NEGATIVE_INFINITY

  constructor(node: Node, owner: Owner) {
    this.#node = node
    this.#owner = owner
    node.on('output', (output) => {
      if (output.kind === 'executed' && output.block.credentials.length > 0) this.#prove(output).catch(node.fail)
    })
    node.job({ everyMs: 2_000 }, () => this.#askAsFormer())
    node.job({ everyMs: 1_000 }, () => this.#takeHeldBack())
    node.alert('history-differs', () => {
      const why = this.#difference()
      this.#differsSince = why === null ? null : (this.#differsSince ?? node.clock.now())
      return this.#differsSince !== null && node.clock.now() - this.#differsSince >= DIFFERS_AFTER_MS ? why : null
    })
  }

  directoryHas({ lastChange }: MasterTable): void {
    this.#ofDirectory = lastChange
  }

  /** Leaves out the continuations that may be of a copy of this network. They are judged again later. @param from null for the control plane */
  withoutForeign(lines: readonly Jws[], from: string | null): readonly Jws[] {
    const { notices, refusals } = this.#node
    return lines.filter((line) => {
      const read = isContinuationNotice(line) ? peekContinuationNotice(line) : null
      if (!read?.ok || !lacksContinuation(notices.known, read.value.payload)) return true
      const continuation = read.value.payload
      const why = this.#whyForeign(continuation)
      if (why === null) return true
      const held = this.#heldBack.get(from) ?? new Map<Jws, Continuation>()
      this.#heldBack.set(from, held.set(line, continuation))
      if (held.size > HELD_BACK_MOST) held.delete(held.keys().next().value!)
      const source = from ?? 'the control plane'
      const sentence = `the continuation from block ${continuation.height} that ${source} has sent is held back: ${why}`
      refusals.refused({ event: 'notice-refused', kind: 'continuation', source, why, sentence })
      return false
    })
  }

  #whyForeign(continuation: Continuation): string | null {
    const { state, store, config } = this.#node
    return whyForeign(state(), store, config.cluster, continuation)
  }

  async #takeHeldBack(): Promise<void> {
    for (const [from, held] of this.#heldBack) {
      const due = [...held].filter(([, continuation]) => this.#whyForeign(continuation) === null).map(([line]) => line)
      for (const line of due) held.delete(line)
      if (due.length > 0) await this.#owner.take(due, from)
    }
  }

  /** Call it at the start, and whenever a proof was stored. */
  look(): void {
    const { notices, config, enqueue, fail } = this.#node
    const [before, known] = [this.#known, notices.known]
    this.#known = known
    if (known.continued.length === 0 || known === before) return
    enqueue({ kind: 'continued', continuations: stoppingContinuations(known) })
    if (before === null || known.continued === before.continued) return
    if (memberIn(newestSet(known.longest), config.cluster) === null) {
      const why = `the network has rolled back the block that admitted ${config.cluster}`
      fail(
        new BatonError('UNKNOWN_CLUSTER', why, {
          remedy: 'run baton rebuild, and start the node when the members have admitted the cluster again',
        }),
      )
      return
    }
    // The node has dropped the addresses of a former member, or its own session, for the life of its features.
    const isBack = newestSet(before.longest).everyone.some(
      ({ cluster, standing }) => standing === 'former' && formerMember(notices.trust, cluster) === null,
    )
    if (isBack) this.#owner.restart()
  }

  async #prove(executed: Extract<NodeSend, { kind: 'executed' }>): Promise<void> {
    const { notices, store, state, log } = this.#node
    const ports = { hash: sha256, reader: store, tokenOf: peekToken }
    const proof = continuationProofAt(ports, state().chain.members, executed)
    if (proof === null) return
    const { changes, refused } = await notices.take([continuationNotice(proof)])
    for (const { refusal } of refused) log.warn({ event: 'continuation-refused' }, refusal.why)
    if (changes > 0) this.#owner.proven()
  }

  /** A former member has no session and no links. If its own chain does not show the removal, that may have been given up. */
  async #askAsFormer(): Promise<void> {
    const { notices, config, state, clock } = this.#node
    const isSaid = formerMember(notices.trust, config.cluster) !== null
    if (!isSaid || formerMember(state().chain, config.cluster) !== null) return
    if (clock.now() - this.#askedAt < ASK_AS_FORMER_MS) return
    this.#askedAt = clock.now()
    await this.#owner.directory?.fetch()
  }

  #difference(): string | null {
    const state = this.#node.state()
    // It has the alert `differs-from-network`.
    if (isGivenUp(state)) return null
    const sources = [
      ['this node has a proof of', lastChangeOf(this.#node.notices.known.proven)],
      ['the control plane has', this.#ofDirectory],
    ] as const
    for (const [source, last] of sources) {
      const why = last === undefined ? null : whyOtherHistory(state.chain.members, tipHeight(state), last)
      if (why !== null) return `${source} ${why}`
    }
    return null
  }
}
