/** Could this cluster fail over now, why has it switched, and what can an operator do? */

import { withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { remedyTexts } from '@baton/shared/insight/diagnosis-sentences'
import { hasRunningMaster } from '@baton/shared/insight/node-state'
import type { ClusterFacts, NodeFacts, Overview } from '@baton/shared/insight/overview'
import { possibleSuccessors } from '@baton/shared/insight/successors'
import type { Switch } from '@baton/shared/insight/switches'
import { useState } from 'preact/hooks'
import type { ConsoleOperation } from '../../protocol.ts'
import { hasEngine, InEffect, NodeState, Takeovers, Votings, whyStops } from '../parts/cluster-parts.tsx'
import { Awaited, Card, Mark, Pager, Said, Table, Verdict } from '../parts/elements.tsx'
import { type Intent, OperationDialog } from '../parts/operation-dialog.tsx'
import { failure, diagnosis as found, operators } from '../state/live.ts'
import { useReading } from '../state/reading.ts'
import { href, route } from '../state/route.ts'
import { place } from '../state/session.ts'
import { number, span, t, time } from '../text/language.ts'

interface Shown {
  readonly seen: Overview
  readonly facts: ClusterFacts
}

export function Page({ seen }: { seen: Overview }) {
  const own = operators.value[0] ?? seen.clusters.find(({ source }) => source === 'member') ?? seen.clusters[0]!
  const name = route.value.parameters.get('name') ?? own.cluster
  const facts = seen.clusters.find(({ cluster }) => cluster === name)
  return (
    <>
      <nav class="pills" aria-label={t().cluster.all}>
        {seen.clusters.map(({ cluster }) => (
          <a key={cluster} href={href('cluster', { name: cluster })} aria-current={cluster === name}>
            {cluster}
          </a>
        ))}
      </nav>
      {facts ? (
        <OneCluster key={name} seen={seen} facts={facts} />
      ) : (
        <Verdict tone="plain" says={t().cluster.none(name)} />
      )}
    </>
  )
}

function OneCluster({ seen, facts }: Shown) {
  const { cluster: texts, words, roles, operation, operations, needsToken } = t()
  const [intent, setIntent] = useState<Intent | null>(null)
  const operator = operators.value.find(({ cluster }) => cluster === facts.cluster)
  const mayOperate = operator !== undefined && operator.role !== 'viewer' && facts.version !== null
  const heightOf = ({ height, engine }: NodeFacts) => {
    const shown = hasEngine(facts) ? engine?.chain?.height : height
    return typeof shown === 'number' ? number(shown) : '–'
  }
  const isAlone = !facts.nodes.some(({ role, up }) => role !== 'master' && up)
  const button = (name: ConsoleOperation, node?: string) => (
    <button
      type="button"
      class={node && 'small'}
      disabled={isAlone && (name === 'switchover' || name === 'order')}
      onClick={() => setIntent({ operation: name, node })}
    >
      {operations[name]}
      {node && <span class="unseen"> {node}</span>}
    </button>
  )
  return (
    <>
      {failure.value === null && <Votings clusters={[facts]} />}
      {failure.value === null && <Readiness seen={seen} facts={facts} />}
      {failure.value === null && <Takeovers clusters={[facts]} />}
      <InEffect clusters={[facts]} />
      <Card title={texts.nodes}>
        <Table
          heads={[
            words.node,
            words.site,
            words.role,
            words.state,
            hasEngine(facts) ? t().engine.height : words.height,
            texts.takeOver,
            ...(mayOperate ? [operation.title] : []),
          ]}
          rows={facts.nodes.map((one) => [
            one.node,
            one.node,
            one.site ?? words.unknown,
            roles[one.role],
            <NodeState key="state" cluster={facts} facts={one} />,
            heightOf(one),
            candidacy(one),
            <>
              {(one.obstacles.includes('barred') || facts.failures?.some(({ node }) => node === one.node)) &&
                button('clear', one.node)}{' '}
              {!one.bar?.evicted && button('evict', one.node)}
            </>,
          ])}
        />
      </Card>
      {mayOperate && (
        <Card title={operation.title}>
          <div class="controls">
            {button(facts.switchover ? 'cancel-switchover' : 'switchover')}
            {button(facts.pause ? 'resume' : 'pause')}
            {button('order')}
          </div>
          <small>{operation.as(operator.name)}</small>
        </Card>
      )}
      <Card title={texts.policy(facts.policyNumber ?? 0)}>
        <p class="soft">
          {Object.entries(facts.policy)
            .map(([field, value]) => `${field} ${typeof value === 'number' ? number(value) : value}`)
            .join(' · ')}
        </p>
      </Card>
      {!seen.noControlPlane && (
        <Card title={texts.switches}>
          {operator ? <Switches seen={seen} facts={facts} /> : <p class="soft">{needsToken[place]}</p>}
        </Card>
      )}
      {intent && (
        <OperationDialog network={seen.network} facts={facts} intent={intent} closed={() => setIntent(null)} />
      )}
    </>
  )
}

function Readiness({ seen, facts }: Shown) {
  const { cluster: texts, diagnosis, now } = t()
  const named = (node: string) => (facts.nodes.find((one) => one.node === node)?.up ? node : `${node} (${now.down}?)`)
  const next = withoutMaster(seen, facts)
  const { cluster, outcome, silentMs, reasons } = next
  if (outcome === 'unknown')
    return (
      <Verdict tone="plain" says={texts.unknown(cluster)}>
        {texts.askElsewhere}
      </Verdict>
    )
  if (outcome === 'fails-over')
    return (
      <Verdict tone="good" says={texts.yes(cluster, possibleSuccessors(facts, next).map(named).join(' / '))}>
        {texts.when(facts.master!.node, span(silentMs!))}
      </Verdict>
    )
  const cause = found.value?.problems.find(({ code, plan: { steps }, ...one }) =>
    reasons.includes('no-control-plane')
      ? code === 'control-plane-down'
      : one.cluster === cluster && steps.length > 0 && steps.every(({ kind }) => kind === 'act'),
  )
  return (
    <Verdict tone="warn" says={diagnosis.problems['no-failover'](cluster, false)}>
      {outcome === 'recovers'
        ? texts.recovery
        : texts.missing(
            reasons.includes('no-node') && hasRunningMaster(facts) ? texts.noStandby : whyStops(reasons),
          )}{' '}
      {cause && remedyTexts(cause, diagnosis)[0]}
    </Verdict>
  )
}

function candidacy({ role, up, obstacles, engine }: NodeFacts) {
  const { cluster: texts, words, now } = t()
  if (role === 'master') return '–'
  if (role === 'follower') return words.unknown
  const missing = [
    up ? [] : now.down,
    role === 'standby' ? [] : texts.notInSyncSet,
    obstacles.map((code) => (code === 'unelectable' && engine?.problem ? t().engine.notReady : t().obstacles[code])),
  ].flat()
  return missing.length === 0 ? <Mark tone="good">{texts.can}</Mark> : missing.join(words.separator)
}

function Switches({ seen, facts: { cluster, lastEvent } }: Shown) {
  const { cluster: texts, words, causes } = t()
  const [before, setBefore] = useState<number | null>(null)
  const path = `networks/${seen.network}/clusters/${cluster}/switches${before === null ? '' : `?before=${before}`}`
  const { value, refusal } = useReading<{ switches: readonly Switch[]; previous: number | null }>(
    path,
    lastEvent,
    cluster,
  )
  if (!value) return <Awaited refusal={refusal} />
  return (
    <>
      {value.switches.length === 0 ? (
        <p class="soft">{texts.noSwitches}</p>
      ) : (
        <Table
          heads={[words.time, words.epoch, texts.change, texts.cause, words.reason, texts.outage]}
          rows={value.switches.map(({ seq, at, epoch, from, to, cause, fallback, by, why, outageMs }) => [
            seq,
            time(at),
            epoch,
            <span key="change" class="name">
              {from && from !== to && `${from} → `}
              {to}
            </span>,
            `${causes[cause] ?? cause}${fallback ? words.separator + texts.fallback : ''}`,
            <Said key="why" text={by === null ? why : `${by}: ${why}`} />,
            <span key="outage" class="name">
              {cause === 'founded'
                ? '–'
                : outageMs === null
                  ? words.unknown
                  : outageMs === 0
                    ? texts.handover
                    : span(outageMs)}
            </span>,
          ])}
        />
      )}
      <Pager at={before} next={value.previous} go={setBefore} />
    </>
  )
}
