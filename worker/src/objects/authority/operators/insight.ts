/** Read-only views of a cluster for people, whichever arbiter keeps the registry. */

import { assert } from '@baton/shared/base/assert'
import type { Clock } from '@baton/shared/base/clock'
import type { ActiveAlert } from '@baton/shared/core/mastership/registry/alerts'
import { permissionsInForce } from '@baton/shared/core/mastership/registry/eligibility/permissions'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import { whyStill } from '@baton/shared/core/mastership/registry/operators/self-restore'
import { recordedPolicy } from '@baton/shared/core/mastership/registry/policy'
import type { GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { type ClusterExplanation, explainCluster } from '@baton/shared/insight/explain-cluster'
import { type ClusterFacts, policyFacts, registryFacts, unknownCluster } from '@baton/shared/insight/overview'
import { lastEvent } from '../../../adapters/event-log.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { ClusterStatus, OperatorAnswer, SeenCluster } from '../../authority-api.ts'
import type { Credentials } from '../registry/credentials.ts'
import { answerOf } from '../registry/outbox.ts'
import type { Registrar } from '../registry/registrar.ts'
import type { Sightings } from './sightings.ts'
import { statusOf } from './status.ts'

export interface InsightParts {
  readonly cluster: GenesisCluster
  readonly sql: Sql
  readonly sightings: Sightings
  readonly decider: Registrar
  readonly credentials: Credentials
  readonly clock: Clock
  /** HI1: the alerts about background work. */
  readonly stuck: () => readonly ActiveAlert[]
}

export class Insight {
  readonly #parts: InsightParts

  constructor(parts: InsightParts) {
    this.#parts = parts
  }

  /** Null until the first grant. */
  async view(): Promise<RegistryView | null> {
    const { decider, credentials } = this.#parts
    const { registry } = decider.state
    return registry.status === 'founded' ? credentials.view(registry) : null
  }

  async status(): Promise<ClusterStatus> {
    const { cluster, decider, clock } = this.#parts
    const view = await this.view()
    return statusOf(cluster.cluster, decider.state, view, clock.now())
  }

  explain(): ClusterExplanation {
    const { cluster, decider, sightings, stuck } = this.#parts
    const explanation = explainCluster(cluster.cluster, decider.state, decider.context(), sightings.engines())
    return { ...explanation, alerts: [...explanation.alerts, ...stuck()] }
  }

  async facts(): Promise<SeenCluster> {
    const { cluster, decider, credentials, sightings, clock, sql } = this.#parts
    const { registry, hearing } = decider.state
    const known: ClusterFacts = { ...unknownCluster(cluster), source: 'control-plane', lastEvent: lastEvent(sql) }
    const frozen = registry.status === 'absent' ? null : whyStill({ registry, hearing }, clock.now())
    if (registry.status !== 'founded') return { facts: { ...known, frozen }, top: null }
    const times = { now: clock.wallNow(), since: registry.lastGrant.issuedAt }
    const view = await credentials.view(registry)
    const recorded = registryFacts(view, times, (node) => sightings.see(registry, node))
    const graceMs = known.arbiters === null ? registry.policy.startupGraceMs - (clock.now() - hearing.startedAt) : 0
    return {
      facts: {
        ...known,
        ...recorded,
        frozen,
        isFenced: permissionsInForce(registry, hearing, { now: clock.now(), wallClock: times.now }).fenced !== null,
        ...policyFacts(recordedPolicy(registry)),
        graceMs: Math.max(0, Math.ceil(graceMs)),
      },
      top: sightings.top(),
    }
  }

  /** The outcome that an operation would have. Changes nothing. */
  async consider(input: RegistryInput): Promise<OperatorAnswer> {
    const { decider, credentials } = this.#parts
    const { state, send, events } = decider.consider(input)
    const view = state.registry.status === 'founded' ? await credentials.view(state.registry) : null
    const reply = send.find((each) => each.kind === 'reply')
    assert(reply !== undefined, 'an operation was not answered')
    return { ...answerOf(reply.outcome, view), events }
  }
}
