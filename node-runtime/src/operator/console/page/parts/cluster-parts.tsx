/** What several pages show of a cluster. */

import { describeErrors } from '@baton/shared/formats/node-errors'
import type { StopReason } from '@baton/shared/insight/cluster-outcome'
import { OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { takeoverTexts } from '@baton/shared/insight/diagnosis-sentences'
import { hasRunningMaster, isCutOff, lags } from '@baton/shared/insight/node-state'
import type { ClusterFacts, NodeFacts } from '@baton/shared/insight/overview'
import { missesMany, votes, votingIn } from '@baton/shared/insight/voting'
import { diagnosis, operators } from '../state/live.ts'
import { href } from '../state/route.ts'
import { number, span, t, time } from '../text/language.ts'
import { Card, Mark, Said } from './elements.tsx'

export function ClusterLink({ name }: { name: string }) {
  return (
    <a class="name" href={href('cluster', { name })}>
      {name}
    </a>
  )
}

export function NodeState({ cluster, facts }: { cluster: ClusterFacts; facts: NodeFacts }) {
  const { now, obstacles, engine } = t()
  if (!facts.up) return <Mark tone="bad">{now.down}</Mark>
  if (facts.waits !== undefined) return <Mark tone="warn">{now.waits}</Mark>
  const votesNow = facts.role === 'master' ? masterVotes(cluster) : true
  if (votesNow === false) return <Mark tone="bad">{now.cannotVote}</Mark>
  if (!hasRunningMaster(cluster)) return <Mark tone="warn">{now.waits}</Mark>
  if (isCutOff(cluster, facts)) return <Mark tone="bad">{now.cutOff}</Mark>
  if (facts.engine?.problem) return <Mark tone="warn">{engine.notReady}</Mark>
  const state = facts.lag === null ? now.up : facts.lag === 0 ? now.inStep : now.lag(facts.lag)
  if (facts.obstacles.includes('barred'))
    return (
      <Mark tone="warn">
        {obstacles.barred} · {state}
      </Mark>
    )
  return <Mark tone={lags(facts) ? 'warn' : votesNow ? 'good' : 'plain'}>{state}</Mark>
}

/** Null: unknown. */
function masterVotes(facts: ClusterFacts): boolean | null {
  const { chain, silent } = diagnosis.value!
  const voting = votingIn(facts)
  if (silent.includes(facts.cluster) || (voting !== null && !votes(voting) && voting.state !== 'unknown')) return false
  return chain === 'moves' && voting?.state !== 'unknown' ? true : null
}

/** The clusters that have an engine, in the chain of that engine. */
export function Votings({ clusters }: { clusters: readonly ClusterFacts[] }) {
  const { engine, now, voting: states } = t()
  const cards = clusters.flatMap((facts) => {
    const voting = votingIn(facts)
    if (voting === null) return []
    const { state, chain } = voting
    return (
      <div class="card" key={facts.cluster}>
        <dt>{engine.title(facts.cluster)}</dt>
        <dd>
          <Mark tone={!votes(voting) ? 'bad' : missesMany(voting) ? 'warn' : 'good'}>{states[state]}</Mark>
        </dd>
        {chain && (
          <>
            <dd>
              {chain.id} · {now.lastBlock(number(chain.height), span(chain.lastBlockMsAgo))}
            </dd>
            <dd>{engine.missed(chain.missed, chain.blocks)}</dd>
          </>
        )}
      </div>
    )
  })
  return cards.length === 0 ? null : <dl class="figures">{cards}</dl>
}

/** Of the control plane. */
export function placeText(site: string | null): string {
  const { words } = t()
  return site === OUTSIDE ? words.outside : `${words.site} ${site ?? words.unknown}`
}

export function hasEngine({ nodes }: ClusterFacts): boolean {
  return nodes.some(({ engine }) => engine !== undefined)
}

export function whyStops(reasons: readonly StopReason[]): string {
  return reasons.map((code) => t().stops[code]).join(t().words.separator)
}

/** Operations, orders and errors that still have an effect. */
export function InEffect({ clusters }: { clusters: readonly ClusterFacts[] }) {
  const { inEffect, operation, now } = t()
  const lines = clusters.flatMap(
    ({ cluster, pause, switchover, orders, nodes, policy, errors = [], failures = [] }) => {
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
          ? [
              line(
                inEffect.planned(switchover.by, switchover.to ?? operation.best, time(switchover.at)),
                switchover.why,
              ),
            ]
          : []),
        ...errors.map((one) => line(inEffect.errors(one.node, one.score, one.threshold), describeErrors(one))),
        ...failures.map(({ node, at, why }) => line(inEffect.failed(node, time(at)), why)),
        ...orders.map(({ node, why }) => line(inEffect.ordered(node), why, who)),
        ...nodes
          .filter(({ obstacles }) => obstacles.includes('barred'))
          .map(({ node, bar }) => {
            const endsByItself = !bar?.evicted && policy.barsEnd !== 'operator' && (bar?.verified ?? null) === null
            return line(inEffect[endsByItself ? 'untilVerified' : 'untilCleared'](node), bar?.why, who)
          }),
      ]
    },
  )
  return lines.length === 0 ? null : (
    <Card title={now.inEffect}>
      <ul class="lines">{lines}</ul>
    </Card>
  )
}

export function Takeovers({ clusters }: { clusters: readonly ClusterFacts[] }) {
  const texts = takeoverTexts({ clusters }, t().diagnosis, span)
  return texts.length === 0 ? null : (
    <ul class="card lines">
      {texts.slice(0, 4).map((text) => (
        <li key={text}>{text}</li>
      ))}
    </ul>
  )
}
