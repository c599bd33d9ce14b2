/** What several pages show of a cluster. */
import type { StopReason } from '@baton/shared/insight/cluster-outcome'
import type { ClusterFacts, NodeFacts } from '@baton/shared/insight/overview'
import { isCutOff, lags } from '@baton/shared/insight/problems'
import { operators } from '../state/live.ts'
import { href } from '../state/route.ts'
import { t, time } from '../text/language.ts'
import { Card, Mark, Said } from './elements.tsx'

export function ClusterLink({ name }: { name: string }) {
  return (
    <a class="name" href={href('cluster', { name })}>
      {name}
    </a>
  )
}

export function NodeState({ cluster, facts }: { cluster: ClusterFacts; facts: NodeFacts }) {
  const { now, obstacles } = t()
  if (!facts.up) return <Mark tone="bad">{now.down}</Mark>
  if (facts.waits !== undefined) return <Mark tone="warn">{now.waits}</Mark>
  if (isCutOff(cluster, facts)) return <Mark tone="bad">{now.cutOff}</Mark>
  const state = facts.lag === null ? now.up : facts.lag === 0 ? now.inStep : now.lag(facts.lag)
  if (facts.obstacles.includes('barred'))
    return (
      <Mark tone="warn">
        {obstacles.barred} · {state}
      </Mark>
    )
  return <Mark tone={lags(facts) ? 'warn' : 'good'}>{state}</Mark>
}

export function whyStops(reasons: readonly StopReason[]): string {
  return reasons.map((code) => t().stops[code]).join(t().words.separator)
}

/** Operations and orders that still have an effect. */
export function InEffect({ clusters }: { clusters: readonly ClusterFacts[] }) {
  const { inEffect, operation, now } = t()
  const lines = clusters.flatMap(({ cluster, pause, switchover, orders, nodes, policy }) => {
    const who = operators.value.some((one) => one.cluster === cluster) && (
      <a href={href('events', { log: cluster, kind: 'acts' })}>{inEffect.who}</a>
    )
    const line = (says: string, why: string | undefined, more: typeof who = false) => (
      <li key={cluster + says + why}>
        <ClusterLink name={cluster} /> · {says}{' '}
        {why && (
          <q>
            <Said text={why} />
          </q>
        )}{' '}
        {more}
      </li>
    )
    return [
      ...(pause ? [line(inEffect.paused(pause.by, time(pause.until)), pause.why)] : []),
      ...(switchover
        ? [line(inEffect.planned(switchover.by, switchover.to ?? operation.best, time(switchover.at)), switchover.why)]
        : []),
      ...orders.map(({ node, why }) => line(inEffect.ordered(node), why, who)),
      ...nodes
        .filter(({ obstacles }) => obstacles.includes('barred'))
        .map(({ node, bar }) => {
          const endsByItself = !bar?.evicted && policy.barsEnd !== 'operator' && (bar?.verified ?? null) === null
          return line(inEffect[endsByItself ? 'untilVerified' : 'untilCleared'](node), bar?.why, who)
        }),
    ]
  })
  return lines.length === 0 ? null : (
    <Card title={now.inEffect}>
      <ul class="lines">{lines}</ul>
    </Card>
  )
}
