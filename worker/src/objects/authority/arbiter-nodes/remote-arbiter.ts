/** MJ1: the control plane's side of a cluster with arbiter nodes. It mirrors their decisions and submits orders and operations to them. */

import type { Clock } from '@baton/shared/base/clock'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { messageOf } from '@baton/shared/base/errors'
import { isDeeper } from '@baton/shared/base/json-text'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { EdgeAsk, ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import type { OrderView, RegistryView } from '@baton/shared/formats/registry-view'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyCredential } from '@baton/shared/trust/credential'
import { policyOf } from '@baton/shared/trust/policy-changes'
import { type ProvenValue, verifyRegisterValue } from '@baton/shared/trust/register-value'
import { readValue } from '@baton/shared/wire/arbiter/messages'
import { restoreRefusal } from '@baton/shared/wire/operations'
import type { OperatorAnswer, OperatorRequest, OrderAnswer } from '../../authority-api.ts'
import { orderState } from '../registry/order-answer.ts'
import type { Refusals } from '../sessions/refusals.ts'
import type { Attachment, Sockets } from '../sessions/sockets.ts'
import { Asks } from './asks.ts'
import type { Mirror } from './mirror.ts'

/** Nesting levels of evidence. This version uses at most four. Thousands of levels would make the log permanently unreadable. */
const LEVELS_MAX = 16

type Open = Extract<Attachment, { phase: 'open' }>
type Frame<T extends ToAuthority['t']> = Extract<ToAuthority, { readonly t: T }>

export interface RemoteArbiterParts {
  readonly cluster: GenesisCluster
  readonly clock: Clock
  readonly trust: Trust
  readonly mirror: Mirror
  readonly sockets: Sockets
  readonly refusals: Refusals
  /** The registry in the form shown to people. */
  readonly view: () => Promise<RegistryView | null>
  /** Called when a newer grant was mirrored, so that the directory receives it. */
  readonly onGrant: () => void
}

export class RemoteArbiter {
  readonly #parts: RemoteArbiterParts
  readonly asks: Asks

  constructor(parts: RemoteArbiterParts) {
    this.#parts = parts
    const { cluster, clock, sockets, mirror } = parts
    const nodes = cluster.arbiter?.members ?? []
    const registry = () => mirror.state.registry
    this.asks = new Asks({
      nodes: nodes,
      policy: () => policyOf(parts.trust, cluster).policy,
      clock,
      sockets,
      registry,
    })
  }

  /** An arbiter node reports a decided registry. Nothing unverified is stored. */
  async mirrored(open: Open, { value, events }: Frame<'mirror'>): Promise<void> {
    const { mirror, refusals, onGrant } = this.#parts
    if (!this.asks.isArbiterNode(open.node)) {
      return refusals.frame(open, failure('PEER_UNEXPECTED', `${open.node} is not an arbiter node of its cluster`))
    }
    const told = checkTold(events)
    if (!told.ok) return refusals.frame(open, told)
    const verified = await this.#verify(value)
    if (!verified.ok) return refusals.frame(open, verified)
    if (mirror.show(verified.value, events, open.node)) onGrant()
  }

  asked(open: Open, { request, outcome, events }: Frame<'asked'>): void {
    const { refusals } = this.#parts
    const told = checkTold(events)
    if (!told.ok) refusals.frame(open, told)
    else if (!this.asks.answered(open, request, { outcome, events }) && !this.asks.isArbiterNode(open.node)) {
      // A late answer of an arbiter node is ignored: the request has already gone to the next one. Any other answer is an error.
      refusals.frame(open, failure('PEER_UNEXPECTED', 'the answer matches no request to this session'))
    }
  }

  /** Null for a dry run, which the caller answers from the mirrored registry. */
  async operate({ authorization, action, why, against, dryRun }: OperatorRequest): Promise<OperatorAnswer | null> {
    const never = restoreRefusal(action.act, this.#parts.cluster.cluster)
    if (never !== null) return this.#refused('BAD_REQUEST', never)
    if (dryRun) return null
    const said = { authorization, why, action, ...(against === null ? {} : { against }) }
    const asked = await this.asks.ask({ kind: 'operator', ...said })
    if (asked === null) return this.#refused('UNREACHABLE', this.#silent)
    const state = await this.#parts.view()
    const { outcome, events } = asked
    return outcome.ok ? { ok: true, state, events } : { ...outcome, state, events }
  }

  async order(order: OrderView, bars: boolean): Promise<OrderAnswer> {
    const ask: EdgeAsk = { kind: 'order', order, bars }
    const asked = await this.asks.ask(ask)
    // The directory then repeats the order until it is recorded.
    if (asked === null) throw new Error(this.#silent)
    const { outcome } = asked
    return orderState(this.#parts.mirror.state.registry, order.id, outcome.ok ? null : outcome.why)
  }

  get #silent(): string {
    return `no arbiter node of ${this.#parts.cluster.cluster} has answered: the request may still take effect, so check before you repeat it`
  }

  async #refused(code: 'BAD_REQUEST' | 'UNREACHABLE', why: string): Promise<OperatorAnswer> {
    return { ok: false, code, why, retryAfterMs: null, state: await this.#parts.view(), events: [] }
  }

  /** Verifies that the value belongs to this cluster and that a majority of its arbiter nodes has signed the grant in it. */
  async #verify(text: string): Promise<Result<ProvenValue>> {
    const { cluster, trust } = this.#parts
    const read = readValue(text)
    if (!read.ok) return read
    const place = { network: trust.network, cluster: cluster.cluster, founder: cluster.founder }
    return verifyRegisterValue(place, read.value, (credential) => verifyCredential(trust, credential))
  }
}

/**
 * MJ1: checks events that arbiter nodes report. Evidence may have any form, because newer versions may have other kinds.
 * But recorded events are permanent, so one that could not be read back is refused.
 * Fails with `BAD_REQUEST` when one of the events cannot be recorded or passed on.
 */
function checkTold(events: readonly RegistryEvent[]): Result<null> {
  for (const { event, evidence } of events) {
    if (isDeeper(evidence, LEVELS_MAX)) {
      return failure('BAD_REQUEST', `the evidence of ${event} is nested more than ${LEVELS_MAX} deep`)
    }
    const unrecordable = whyUnrecordable(evidence)
    if (unrecordable !== null) return failure('BAD_REQUEST', `the evidence of ${event} is ${unrecordable}`)
    // `alertOf` reads this field.
    if (
      evidence?.kind === 'claim' &&
      typeof (evidence.given as { kind?: unknown } | null | undefined)?.kind !== 'string'
    ) {
      return failure('BAD_REQUEST', `the claim in event ${event} has no evidence`)
    }
  }
  return success(null)
}

/** The log hashes each event in canonical CBOR, which has only some of the numbers that JSON has. */
function whyUnrecordable(evidence: RegistryEvent['evidence']): string | null {
  try {
    encodeCanonical(evidence)
    return null
  } catch (error) {
    return messageOf(error)
  }
}
