/**
 * MJ1, ID7: an arbiter node answers operators for its own cluster as an authority would. So operators can use the same commands while the control
 * plane is down, with the address of an arbiter node.
 */

import type { Clock } from '@baton/shared/base/clock'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, NodeId } from '@baton/shared/base/ids'
import { hearTogether, toldHearing } from '@baton/shared/core/mastership/arbiter/hearing'
import type { ArbiterState } from '@baton/shared/core/mastership/arbiter/types'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type {
  OperatorInput,
  Outcome,
  RegistryContext,
  RegistryEvent,
} from '@baton/shared/core/mastership/registry/messages'
import { operatorInput } from '@baton/shared/core/mastership/registry/node-requests'
import type { RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { NodeEngine } from '@baton/shared/formats/engine-report'
import type { OperatorRole, OperatorToken } from '@baton/shared/formats/statements/types'
import { type ClusterExplanation, explainCluster } from '@baton/shared/insight/explain-cluster'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { Revocations } from '@baton/shared/trust/notices'
import { verifyOperatorToken, withRole } from '@baton/shared/trust/operator-token'
import { OPERATIONS, restoreRefusal } from '@baton/shared/wire/operations'
import type { OperationAnswer, OperatorService, RegistryStatus } from '../../../api/operator-service.ts'
import { viewOfDecided } from './decided-view.ts'

export interface ArbiterOperatorsPorts {
  readonly cluster: ClusterId
  readonly trust: Trust
  readonly revocations: Pick<Revocations, 'ofOperator'>
  readonly clock: Clock
  readonly state: () => ArbiterState
  /** What the nodes of the cluster report now of their foreign engines. */
  readonly engines: () => readonly NodeEngine[]
  /** Lets the arbiter nodes decide. The events are those of the step that answered. */
  readonly ask: (input: Omit<OperatorInput, 'from'>) => Promise<OperatorAnswer>
}

export interface OperatorAnswer {
  readonly outcome: Outcome
  readonly events: readonly RegistryEvent[]
}

export class ArbiterOperators implements OperatorService {
  readonly #ports: ArbiterOperatorsPorts

  constructor(ports: ArbiterOperatorsPorts) {
    this.#ports = ports
  }

  async admit(authorization: Jws, needed: OperatorRole): Promise<OperatorToken> {
    const { cluster, trust, revocations, clock } = this.#ports
    const verified = await verifyOperatorToken(trust, cluster, authorization, clock.wallNow())
    if (!verified.ok) throw new BatonError(verified.code, verified.why)
    const revocation = revocations.ofOperator(verified.value)
    if (revocation !== null) {
      const why = `the operator token of ${verified.value.name} is revoked: ${revocation.reason}`
      throw new BatonError('UNAUTHENTICATED', why)
    }
    const operator = withRole(verified.value, needed)
    if (!operator.ok) throw new BatonError(operator.code, operator.why)
    return operator.value
  }

  status(): RegistryStatus {
    const { cluster, clock, state } = this.#ports
    const { hearing, config, decided } = state()
    const nodes = decided === null ? [] : [...decided.value.registry.nodes.values()].sort(byName)
    const heard = nodes.map(({ node, site }) => {
      const report = hearing.reports.get(node)
      const session = node === config.self.node ? 'open' : (hearing.links.get(node)?.state ?? 'none')
      const reportAgeMs = report === undefined ? null : Math.round(clock.now() - report.at)
      return { node, site, session, reportAgeMs } as const
    })
    return { cluster, state: decided === null ? null : viewOfDecided(decided), heard }
  }

  explain(): ClusterExplanation {
    const context = this.#context()
    const { cluster, engines, state, trust } = this.#ports
    const isOnlyMember = trust.clusters.length === 1
    return explainCluster(cluster, this.#known(context), context, engines(), state().config.nodes, isOnlyMember)
  }

  async operate(operator: OperatorToken, name: keyof typeof OPERATIONS, body: unknown): Promise<OperationAnswer> {
    const { cluster, clock, ask } = this.#ports
    const refusal = restoreRefusal(name, cluster)
    if (refusal !== null) throw new BatonError('BAD_REQUEST', refusal)
    const asked = OPERATIONS[name].body.safeParse(body)
    if (!asked.success) {
      const [issue] = asked.error.issues
      throw new BatonError('BAD_REQUEST', `${issue?.path.join('.') || 'body'}: ${issue?.message}`)
    }
    const late = OPERATIONS[name].refusal(asked.data, clock.wallNow())
    if (late !== null) throw new BatonError('BAD_REQUEST', late)
    const { why, against, dryRun } = asked.data
    const input = operatorInput(operator, {
      why,
      against,
      action: OPERATIONS[name].action(asked.data, clock.wallNow()),
    })
    const { outcome, events } = dryRun ? this.#consider(input) : await ask(input)
    const { decided } = this.#ports.state()
    const shown = { state: decided === null ? null : viewOfDecided(decided), events }
    return outcome.ok ? { ok: true, dryRun, ...shown } : { ...outcome, ...shown }
  }

  /** A dry run, based on what this node knows and hears. Changes nothing. */
  #consider(input: Omit<OperatorInput, 'from'>): OperatorAnswer {
    const context = this.#context()
    const from = { channel: 'nobody', request: 0 }
    const { send, events } = registryStep(this.#known(context), { ...input, from }, context)
    const reply = send.find((each) => each.kind === 'reply')
    if (reply === undefined) throw new BatonError('INTERNAL', 'a request of an operator was not answered')
    return { outcome: reply.outcome, events }
  }

  #known(context: RegistryContext): RegistryState {
    const { cluster, state } = this.#ports
    const { hearing, config, decided } = state()
    if (decided === null)
      throw new BatonError(
        'UNREACHABLE',
        `this node does not know the registry of ${cluster} yet: after a start it needs a majority of the arbiter nodes, and all of them to create the registry`,
      )
    const told = new Map([[config.self.node, toldHearing(hearing, context.now)]])
    return hearTogether(decided.value.registry, told, config.nodes, context).state
  }

  #context(): RegistryContext {
    const { clock } = this.#ports
    return { now: clock.now(), wallClock: clock.wallNow() }
  }
}

function byName(a: { readonly node: NodeId }, b: { readonly node: NodeId }): number {
  return a.node < b.node ? -1 : 1
}
