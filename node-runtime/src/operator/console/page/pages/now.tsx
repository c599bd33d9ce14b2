/** Is anything broken, and what is to be done? */

import { NO_LOSS, withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { controlPlaneSiteOf } from '@baton/shared/insight/control-plane-site'
import type { Diagnosis } from '@baton/shared/insight/diagnosis'
import { effectText, problemText, remedyTexts } from '@baton/shared/insight/diagnosis-sentences'
import type { Problem } from '@baton/shared/insight/find-problems'
import { explainLoss } from '@baton/shared/insight/loss'
import { betweenSites, controlPlaneAnswers, knowsRegistry, type Overview } from '@baton/shared/insight/overview'
import { toDo } from '@baton/shared/insight/to-do'
import { ClusterLink, InEffect, NodeState, placeText, Takeovers, Votings } from '../parts/cluster-parts.tsx'
import { Demo } from '../parts/demo.tsx'
import { Card, Mark, Said, Table, Verdict } from '../parts/elements.tsx'
import { diagnosis, failure, overview } from '../state/live.ts'
import { number, span, t, time } from '../text/language.ts'

/** With more sites than this, a column for each would be mostly empty. */
const SITE_COLUMNS = 4
const PROBLEMS_OPEN = 6

export function Now({ seen }: { seen: Overview }) {
  const { now } = t()
  const found = diagnosis.value!
  const others = found.problems.slice(1).filter(({ code, repeats }) => !repeats && code !== 'chain-stands')
  return (
    <>
      {failure.value === null && <Headline seen={seen} found={found} />}
      {failure.value === null && <Takeovers clusters={seen.clusters} />}
      {failure.value === null && <Votings clusters={seen.clusters} />}
      {failure.value === null && found.validator === undefined && <Figures seen={seen} found={found} />}
      {overview.value?.demo && <Demo clusters={seen.clusters.map(({ cluster }) => cluster)} />}
      <Grid seen={seen} />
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
      {failure.value === null && <RoundTrips seen={seen} />}
    </>
  )
}

interface Shown {
  readonly seen: Overview
  readonly found: Diagnosis
}

function Headline({ seen, found }: Shown) {
  const { now, diagnosis: texts } = t()
  const { chain, problems, mayMoveElsewhere } = found
  const [cause] = problems
  if (cause === undefined) {
    if (found.validator === 'votes')
      return (
        <Verdict tone="good" says={now.fine}>
          {effectText(found, texts)}
        </Verdict>
      )
    if (chain !== 'moves') return <Verdict tone="plain" says={effectText(found, texts)} />
    return (
      <Verdict tone="good" says={now.fine}>
        {seen.clusters.every(knowsRegistry) ? now.nothingToDo : now.fineFromHere}
      </Verdict>
    )
  }
  return (
    <Verdict
      tone={chain === 'stands' || problems.some(({ broken }) => broken) ? 'bad' : 'warn'}
      says={problemText(cause, texts)}
    >
      {cause.code !== 'chain-stands' && effectText(found, texts)} {mayMoveElsewhere && texts.mayMoveElsewhere}{' '}
      {problems.slice(1).map((one) => one.code === 'no-failover' && `${problemText(one, texts)} `)}
      <Remedy of={cause} further={toDo(problems).slice(1)} />
    </Verdict>
  )
}

function Problems({ list }: { list: readonly Problem[] }) {
  return (
    <ul class="lines">
      {list.map((one) => (
        <li key={one.code + one.subject + one.detail}>
          <Mark tone={one.broken ? 'bad' : 'warn'}>
            <b>{problemText(one, t().diagnosis)}</b> <Remedy of={one} />
          </Mark>
        </li>
      ))}
    </ul>
  )
}

function Remedy({ of, further = [] }: { of: Problem; further?: readonly Problem[] }) {
  const { detail } = of
  const [first, ...more] = remedyTexts(of, t().diagnosis, further)
  const steps = [of, ...further].flatMap(({ plan }) => [...plan.steps, ...plan.otherwise])
  const isCommand = (line: string) => steps.some((step) => step.kind === 'run' && step.command === line)
  return (
    <>
      {detail && <Said text={`(${detail}) `} />}
      {first}
      {more.map((line) => (
        <small key={line}>{isCommand(line) ? <code>{line}</code> : line}</small>
      ))}
    </>
  )
}

function Figures({ seen, found }: Shown) {
  const { now, words, engine } = t()
  const { chain, controlPlaneUp, clusters } = seen
  const isBeside = found.hasEngine
  const { atOnce, total, needed } = explainLoss(seen, NO_LOSS).votes
  // Enough masters seem able to vote, so the facts lack some that are not.
  const isUnseen = found.chain === 'stands' && atOnce >= needed
  const ready = clusters.filter((facts) => withoutMaster(seen, facts).outcome === 'fails-over').length
  return (
    <dl class="figures">
      <div class="card">
        <dt>{isBeside ? engine.own : now.chain}</dt>
        <dd>
          {found.chain !== 'unknown' ? (
            <Mark tone={found.chain === 'stands' ? 'bad' : 'good'}>
              {found.chain === 'stands' ? now.stalled : now.grows}
            </Mark>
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
          {isUnseen ? (
            <Mark tone="plain">{words.unknown}</Mark>
          ) : (
            <Mark tone={atOnce < needed ? 'bad' : atOnce < total ? 'warn' : 'good'}>{now.of(atOnce, total)}</Mark>
          )}
        </dd>
        <dd>{isUnseen || atOnce < needed ? now.short(needed) : now.spare(needed, atOnce - needed)}</dd>
      </div>
      <div class="card">
        <dt>{words.controlPlane}</dt>
        <dd>
          {seen.noControlPlane ? (
            now.noControlPlane
          ) : (
            <Mark tone={controlPlaneUp ? 'good' : 'bad'}>
              {controlPlaneAnswers(seen) ? now.inReach : now.outOfReach}
            </Mark>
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
                      <b>{facts.node}</b>{' '}
                      {(facts.up || facts.role !== 'ordinary') && <span class="role">{roles[facts.role]}</span>}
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
