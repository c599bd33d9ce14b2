/** Is anything broken, and what is to be done? */

import { NO_LOSS, withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { controlPlaneSiteOf } from '@baton/shared/insight/control-plane-site'
import { explainLoss } from '@baton/shared/insight/loss'
import { betweenSites, knowsRegistry, type Overview } from '@baton/shared/insight/overview'
import type { Problem } from '@baton/shared/insight/problems'
import { ClusterLink, hasEngine, InEffect, NodeState, placeText, Votings } from '../parts/cluster-parts.tsx'
import { Demo } from '../parts/demo.tsx'
import { Card, Mark, Said, Table, Verdict } from '../parts/elements.tsx'
import { failure, overview, problems } from '../state/live.ts'
import { number, span, t, time } from '../text/language.ts'

/** With more sites than this, a column for each would be mostly empty. */
const SITE_COLUMNS = 4
const PROBLEMS_OPEN = 6

export function Now({ seen }: { seen: Overview }) {
  const { now } = t()
  const [worst, ...others] = problems.value
  return (
    <>
      {failure.value === null &&
        (worst ? (
          <Verdict tone={worst.broken ? 'bad' : 'warn'} says={t().problems[worst.code](worst.subject)}>
            {worst.broken && !seen.controlPlaneUp && !seen.noControlPlane && now.controlPlaneFirst}{' '}
            <Remedy of={worst} />
          </Verdict>
        ) : (
          <Verdict tone="good" says={now.fine}>
            {seen.clusters.every(knowsRegistry) ? now.nothingToDo : now.fineFromHere}
          </Verdict>
        ))}
      {failure.value === null && <Votings clusters={seen.clusters} />}
      {failure.value === null && <Figures seen={seen} />}
      {overview.value?.demo && <Demo clusters={seen.clusters.map(({ cluster }) => cluster)} />}
      <Grid seen={seen} />
      {failure.value === null && <RoundTrips seen={seen} />}
      <InEffect clusters={seen.clusters} />
      {others.length > 0 && (
        <Card title={now.more}>
          <Problems list={others.slice(0, PROBLEMS_OPEN)} />
          {others.length > PROBLEMS_OPEN && (
            <details>
              <summary>{now.others(others.length - PROBLEMS_OPEN)}</summary>
              <Problems list={others.slice(PROBLEMS_OPEN)} />
            </details>
          )}
        </Card>
      )}
    </>
  )
}

function Problems({ list }: { list: readonly Problem[] }) {
  return (
    <ul class="lines">
      {list.map((one) => (
        <li key={one.code + one.subject + one.detail}>
          <Mark tone={one.broken ? 'bad' : 'warn'}>
            <b>{t().problems[one.code](one.subject)}</b> <Remedy of={one} />
          </Mark>
        </li>
      ))}
    </ul>
  )
}

function Remedy({ of: { code, cluster, detail } }: { of: Problem }) {
  const split = overview.value?.split
  return (
    <>
      {code === 'split' && split?.state === 'continues' && t().now.side(split.side.join(', '))} {t().remedies[code]}{' '}
      {cluster && <ClusterLink name={cluster} />}
      {code === 'side-lost' &&
        split?.state === 'side-lost' &&
        split.clusters.map((name) => (
          <small key={name}>
            <code>baton recovery continue {name}</code>
          </small>
        ))}
      {detail && (
        <small>
          <Said text={detail} />
        </small>
      )}
    </>
  )
}

function Figures({ seen }: { seen: Overview }) {
  const { now, words, engine } = t()
  const { chain, controlPlaneUp, clusters, split } = seen
  const isBeside = clusters.some(hasEngine)
  const stands = chain?.stands === true || (split?.state ?? 'continues') !== 'continues'
  const { atOnce, needed, total } = explainLoss(seen, NO_LOSS).votes
  const ready = clusters.filter((facts) => withoutMaster(seen, facts).outcome === 'fails-over').length
  return (
    <dl class="figures">
      <div class="card">
        <dt>{isBeside ? engine.own : now.chain}</dt>
        <dd>
          {chain ? (
            <Mark tone={stands ? 'bad' : 'good'}>{stands ? now.stalled : now.grows}</Mark>
          ) : (
            <Mark tone="plain">{words.unknown}</Mark>
          )}
        </dd>
        {typeof chain?.lastBlockMsAgo === 'number' && (
          <dd>{now.lastBlock(number(chain.height), span(chain.lastBlockMsAgo))}</dd>
        )}
      </div>
      <div class="card">
        <dt>{isBeside ? engine.ownVotes : now.votes}</dt>
        <dd>
          <Mark tone={atOnce < needed ? 'bad' : atOnce < total ? 'warn' : 'good'}>{now.of(atOnce, total)}</Mark>
        </dd>
        <dd>{atOnce < needed ? now.short(needed) : now.spare(needed, atOnce - needed)}</dd>
      </div>
      <div class="card">
        <dt>{words.controlPlane}</dt>
        <dd>
          {seen.noControlPlane ? (
            now.noControlPlane
          ) : (
            <Mark tone={controlPlaneUp ? 'good' : 'bad'}>{controlPlaneUp ? now.inReach : now.outOfReach}</Mark>
          )}
        </dd>
        {!seen.noControlPlane && <dd>{placeText(controlPlaneSiteOf(seen))}</dd>}
        <dd>{now.ready(ready)}</dd>
      </div>
    </dl>
  )
}

function RoundTrips({ seen }: { seen: Overview }) {
  const { now, words } = t()
  const ways = betweenSites(seen.roundTrips ?? [])
  if (ways.length === 0) return null
  return (
    <Card title={now.roundTrips}>
      <ul class="lines">
        {ways.map(({ from, to, ms }) => (
          <li key={`${from} ${to}`}>
            {words.site} {from} ↔ {to === null ? words.controlPlane : `${words.site} ${to}`}:{' '}
            <b>
              {number(ms)} {t().units.ms}
            </b>
          </li>
        ))}
      </ul>
    </Card>
  )
}

function Grid({ seen: { clusters } }: { seen: Overview }) {
  const { now, words, roles, pages } = t()
  const sites = [...new Set(clusters.flatMap(({ nodes }) => nodes.map(({ site }) => site)))].sort(
    (a, b) => Number(a === null) - Number(b === null) || String(a).localeCompare(String(b)),
  )
  const columns = sites.length > SITE_COLUMNS ? [undefined] : sites
  const nameOf = (site: string | null) => `${words.site} ${site ?? words.unknown}`
  return (
    <Card title={now.grid}>
      <Table
        heads={[pages.cluster, ...columns.map((site) => (site === undefined ? t().cluster.nodes : nameOf(site)))]}
        rows={clusters.map((of) => [
          of.cluster,
          <>
            <ClusterLink name={of.cluster} />
            {of.observer && <small>{words.observer}</small>}
            {of.master && (
              <small class="name">
                {words.epoch} {of.master.epoch}
              </small>
            )}
          </>,
          ...columns.map((column) => (
            <ul class="nodes" key={column}>
              {of.nodes
                .filter(({ site }) => column === undefined || site === column)
                .map((facts) => (
                  <li key={facts.node} class={facts.up ? facts.role : 'down'}>
                    <div>
                      <b>{facts.node}</b> <span class="role">{roles[facts.role]}</span>
                    </div>
                    <NodeState cluster={of} facts={facts} />
                    {column === undefined && <small>{nameOf(facts.site)}</small>}
                    {facts.up && facts.role === 'master' && of.master?.since ? (
                      <small>{now.since(time(of.master.since))}</small>
                    ) : null}
                  </li>
                ))}
            </ul>
          )),
        ])}
      />
    </Card>
  )
}
