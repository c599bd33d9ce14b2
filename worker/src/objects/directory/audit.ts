/**
 * Runs the audit machine over the directory's database. Reports are kept only in memory, because written rows are the
 * largest cost of the platform. The active order and each counted error are written, and every finding becomes an event (RG11).
 */

import { assert } from '@baton/shared/base/assert'
import type { Clock } from '@baton/shared/base/clock'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { EventBudget } from '@baton/shared/base/event-budget'
import type { ClusterId, Hash, Height, Jws } from '@baton/shared/base/ids'
import { brokenInvariants } from '@baton/shared/core/mastership/audit/invariants'
import { createAudit, step } from '@baton/shared/core/mastership/audit/machine'
import { decidedHeight } from '@baton/shared/core/mastership/audit/members'
import { raisedCounters } from '@baton/shared/core/mastership/audit/tallies'
import type {
  ActiveOrder,
  AuditEvent,
  AuditInput,
  AuditState,
  AuditStep,
  AuditWrite,
  StoredCounter,
} from '@baton/shared/core/mastership/audit/types'
import type { WitnessContext } from '@baton/shared/core/mastership/placement/witness'
import type { MastersTally } from '@baton/shared/core/mastership/registry/messages'
import { continuationsHash } from '@baton/shared/core/membership/history'
import { formerMember } from '@baton/shared/core/membership/standing'
import { auditPolicyOf } from '@baton/shared/formats/genesis/audit'
import type { AuditPolicy } from '@baton/shared/formats/genesis/audit-policy'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type { LastResult } from '@baton/shared/insight/overview'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import { appendEvent } from '../../adapters/event-log.ts'
import { deleteMeta, readMeta, writeMeta } from '../../adapters/meta.ts'
import type { Sql } from '../../adapters/sql.ts'
import { reporterOf } from './evidence.ts'
import type { MasterList } from './master-list.ts'
import type { Verified } from './reports.ts'
import { SaidResults } from './said-results.ts'

const ACTIVE_ORDER = 'standing-order'
const counterKey = (cluster: ClusterId) => `errors-of-${cluster}`

export interface AuditParts {
  readonly sql: Sql
  readonly genesis: Genesis
  /** A live view. */
  readonly trust: Trust
  readonly masters: MasterList
  readonly clock: Clock
  readonly budget: EventBudget<ClusterId>
  /** Must be called in the transaction of the event. */
  readonly alert: (seq: number) => void
  /** Called when the errors of a master have risen, and are stored. */
  readonly counted: (cluster: ClusterId, tally: MastersTally) => void
}

export class Audit {
  readonly #parts: AuditParts
  #said = new SaidResults()
  #state: AuditState
  /** Version of the master table that the machine knows. */
  #version = -1
  /** Hash of the continuations that the machine has begun with. */
  #continued: Hash | undefined
  /** What the machine's policy was made from. */
  #policyFrom: Partial<Record<'policyChanges' | 'members', unknown>> = {}

  constructor(parts: AuditParts) {
    this.#parts = parts
    const { sql, genesis } = parts
    const stored = readMeta(sql, ACTIVE_ORDER)
    const activeOrder = stored === null ? null : (JSON.parse(stored) as ActiveOrder)
    this.#state = createAudit(membersOfGenesis(sha256, genesis), this.#policy(), activeOrder)
  }

  /** MB26: the members, and how far the chain has come. */
  get chain(): Pick<WitnessContext, 'members' | 'decided'> {
    return { members: this.#state.members, decided: decidedHeight(this.#state) }
  }

  get lastResults(): readonly LastResult[] {
    return [...this.#state.reports.values()].flatMap((reports) => {
      const last = reports.get(Math.max(...reports.keys()) as Height)
      return !last?.result ? [] : { node: last.by.node, height: last.height, result: last.result }
    })
  }

  /** The active order, if there is one. */
  get activeOrder(): ActiveOrder | null {
    return this.#state.activeOrder
  }

  /** Whether the authority has recorded the active order. False after a restart of the directory, until the authority has answered again. */
  get isTaken(): boolean {
    return this.#state.sentAt === null
  }

  /** Updates the members and their masters. Errors count against the present master (NW5), so this must happen before a report is processed. */
  learnMasters(): readonly AuditStep[] {
    const { masters, trust } = this.#parts
    const { version } = masters
    if (version === this.#version) return []
    if (continuationsHash(sha256, trust.continuations ?? []) !== this.#continued) this.#beginAnew()
    const present = masters.all().filter(({ cluster }) => formerMember(trust, cluster) === null)
    const stored = this.#version === -1 ? present.flatMap(({ cluster }) => this.#storedCounter(cluster) ?? []) : []
    const inputs: readonly AuditInput[] = [
      { kind: 'members', members: trust.members ?? this.#state.members },
      ...present.map((master) => ({ kind: 'master', by: reporterOf(master), recovering: master.recovering }) as const),
      ...(stored.length === 0 ? [] : [{ kind: 'stored', counters: stored } as const]),
    ]
    const steps = inputs.map((input) => this.#step({ input }))
    this.#version = version
    return steps
  }

  /**
   * Processes one verified input. Its proof is added to the event of a resulting finding. Throws only on a broken
   * invariant or a database error, and then changes nothing.
   * @param notes further events to record
   */
  take(verified: Verified, notes: readonly object[] = []): readonly AuditStep[] {
    return [...this.learnMasters(), ...this.#learnPolicy(), this.#step(verified, notes)]
  }

  /** A counter counts by the policy and on the chain under which it was stored (PO8, RC5). */
  #storedCounter(cluster: ClusterId): StoredCounter | undefined {
    const text = readMeta(this.#parts.sql, counterKey(cluster))
    const stored = text === null ? undefined : (JSON.parse(text) as StoredCounter & { readonly under: string })
    return stored?.under === this.#terms() ? stored : undefined
  }

  #terms(): string {
    const { threshold, weights } = this.#state.policy
    return JSON.stringify([threshold, weights, this.#continued])
  }

  /** RC5: results, errors and members may be those of blocks that are given up. */
  #beginAnew(): void {
    const { members = this.#state.members, continuations = [] } = this.#parts.trust
    this.#state = createAudit(members, this.#policy(), this.#state.activeOrder)
    this.#said = new SaidResults()
    this.#continued = continuationsHash(sha256, continuations)
  }

  #learnPolicy(): readonly AuditStep[] {
    const { policyChanges, members } = this.#parts.trust
    if (policyChanges === this.#policyFrom.policyChanges && members === this.#policyFrom.members) return []
    const taken = this.#step({ input: { kind: 'policy', policy: this.#policy() } })
    this.#policyFrom = { policyChanges, members }
    return [taken]
  }

  #policy(): AuditPolicy {
    const { genesis, trust } = this.#parts
    const times = [...policiesOf(trust)].map(([cluster, { policy }]) => [cluster, policy.recoverAfterMs] as const)
    const ofNetwork = trust.members === undefined ? genesis : newestSet(trust.members).policy
    return { ...auditPolicyOf(ofNetwork), recoverAfterOf: new Map(times) }
  }

  #step({ input, evidence, statement }: Verified, notes: readonly object[] = []): AuditStep {
    const { sql, clock, budget } = this.#parts
    const now = clock.now()
    // The clock measures only durations and does not decide who is master.
    const done = step(this.#state, input, { now })
    const broken = brokenInvariants(this.#state, done)
    assert(broken.length === 0, broken.join('; '))
    if (input.kind === 'report' && statement !== undefined) this.#said.keep(done.state, input, statement)
    const told = done.events.filter((event) => !isFinding(event) || budget.spend(event.by.cluster, now))
    const events = [
      ...this.#withEvidence(done.state, told, evidence),
      ...done.write.map(({ order }) => eventOf(order, this.#state.activeOrder)),
      ...notes,
    ]
    const raised = raisedCounters(this.#state, done.state, now)
    if (events.length > 0 || done.write.length > 0 || raised.length > 0) {
      sql.transaction(() => {
        for (const { stored } of raised)
          writeMeta(sql, counterKey(stored.by.cluster), JSON.stringify({ ...stored, under: this.#terms() }))
        for (const write of done.write) this.#write(write)
        for (const event of events) {
          const seq = appendEvent(sql, clock.wallNow(), event)
          if (isAlert(event)) this.#parts.alert(seq)
        }
      })
    }
    this.#state = done.state
    for (const { stored, tally } of raised) this.#parts.counted(stored.by.cluster, tally)
    return done
  }

  /** Findings of one report rest on the same statements. The first event contains them, and the others refer to it. */
  #withEvidence(state: AuditState, events: readonly AuditEvent[], given: object | undefined): readonly object[] {
    let shown: { readonly reports: readonly Jws[]; readonly in: object } | null = null
    return events.map((event) => {
      if (event.event !== 'result-mismatch' && event.event !== 'missed-votes') return withEvidence(event, given)
      const evidence = this.#said.behind(state, event)
      if (shown !== null && evidence.reports.every((statement) => shown?.reports.includes(statement))) {
        return withEvidence(event, { reportsIn: shown.in })
      }
      const at = event.event === 'result-mismatch' ? { height: event.height } : { upTo: event.upTo }
      shown ??= { reports: evidence.reports, in: { event: event.event, by: event.by, ...at } }
      return withEvidence(event, evidence)
    })
  }

  #write({ order }: AuditWrite): void {
    if (order === null) deleteMeta(this.#parts.sql, ACTIVE_ORDER)
    else writeMeta(this.#parts.sql, ACTIVE_ORDER, JSON.stringify(order))
  }
}

/** Findings concern one act or height, so there can be many. */
type Finding = Extract<AuditEvent, { readonly by: { readonly cluster: ClusterId } }>

function isFinding(event: AuditEvent): event is Finding {
  return event.event !== 'threshold-passed' && event.event !== 'too-many-suspects'
}

function withEvidence(event: AuditEvent, evidence: object | undefined): object {
  if (isFinding(event)) return evidence === undefined ? event : { ...event, evidence }
  if (event.event !== 'too-many-suspects') return event
  const why =
    'the masters of more than f clusters have reached the error threshold, so no switch is ordered: find the wrong ones, then use `baton failover`'
  return { ...event, who: event.clusters.join(', '), why }
}

function isAlert(event: object): boolean {
  return 'event' in event && event.event === 'too-many-suspects'
}

function eventOf(order: ActiveOrder | null, before: ActiveOrder | null): object {
  return order === null ? { event: 'order-ended', ...before } : { event: 'order-given', ...order }
}
