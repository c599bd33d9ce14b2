/** The event logs, merged by time. Printed, this page is the report of an incident. */

import { LIMITS } from '@baton/shared/base/limits'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { Overview } from '@baton/shared/insight/overview'
import { EVENT_KINDS } from '@baton/shared/wire/event-kinds'
import { useEffect, useMemo } from 'preact/hooks'
import { Awaited, Card, Mark, Refused, type Row, Said, Table, Verdict } from '../parts/elements.tsx'
import { saveJson } from '../parts/save.ts'
import { LoadedLog } from '../state/event-log.ts'
import { operators } from '../state/live.ts'
import { route, setParameters } from '../state/route.ts'
import { place } from '../state/session.ts'
import { pageTexts } from '../text/events.ts'
import { span, t, time } from '../text/language.ts'

const GROUPS = new Map<'switches' | 'acts' | 'refusals', typeof EVENT_KINDS>([
  ['switches', ['granted', 'master-failed', 'switchover-done', 'switchover-dropped', 'recovery-ended']],
  [
    'acts',
    [
      'paused',
      'resumed',
      'switchover-asked',
      'switchover-due',
      'switchover-cancelled',
      'ordered',
      'evicted',
      'bar-lifted',
      'errors-cleared',
      'revoked',
      'policy-changed',
      'fencing-confirmed',
      'data-loss-allowed',
      'recovery-ended',
      'frozen',
      'generation-raised',
      'restore-accepted',
    ],
  ],
  ['refusals', EVENT_KINDS.filter((kind) => kind.endsWith('-refused'))],
])
/** No cluster can have this name. */
const NETWORK_LOG = '_network'

export function Page({ seen }: { seen: Overview }) {
  const [{ events: texts }, { needsToken }] = [pageTexts(), t()]
  const { parameters } = route.value
  const clusters = operators.value.map(({ cluster }) => cluster).sort()
  const chosen = parameters.get('log')
  const names = clusters.length === 0 ? [] : [...clusters, NETWORK_LOG].filter((name) => !chosen || name === chosen)
  const filter = filterOf(parameters)
  const logs = useMemo(
    () => names.map((name) => new LoadedLog(seen.network, name === NETWORK_LOG ? null : name, filter)),
    [names.join(), filter],
  )
  useEffect(() => {
    for (const log of logs)
      void log.update(seen.clusters.find(({ cluster }) => cluster === log.cluster)?.lastEvent ?? seen.at)
  }, [logs, seen])
  if (logs.length === 0) return <Verdict tone="plain" says={needsToken[place]} />
  const refusal = logs.find((log) => log.refusal.value)?.refusal.value
  const isLoaded = logs.every((log) => log.page.value || log.refusal.value)
  const filled = logs.filter((log) => log.page.value?.events.length)
  function save() {
    const all = logs.map(({ cluster, page, verdict, refusal }) => {
      return {
        cluster,
        chain: verdict.value,
        error: refusal.value,
        previous: page.value?.previous,
        events: page.value?.events.toReversed() ?? [],
      }
    })
    saveJson(`events-${seen.network}.json`, { network: seen.network, at: seen.at, filter, logs: all })
  }
  return (
    <>
      <div class="controls">
        <Filter clusters={clusters} />
        <button type="button" onClick={() => print()}>
          {texts.print}
        </button>
        <button type="button" disabled={!isLoaded} onClick={save}>
          {texts.export}
        </button>
      </div>
      <Refused refusal={refusal} />
      {isLoaded && filled.length > 0 && <ChainsVerdict logs={filled} />}
      {isLoaded ? (!refusal || filled.length > 0) && <List logs={logs} /> : <Awaited />}
      {isLoaded && filled.length > 0 && <Chains logs={filled} />}
    </>
  )
}

function filterOf(parameters: URLSearchParams): string {
  const kind = parameters.get('kind') ?? ''
  // The fields have minutes, and the last minute counts as a whole.
  const [since, until] = [Date.parse(parameters.get('since') ?? ''), Date.parse(parameters.get('until') ?? '') + 59_999]
  const all = {
    kind: GROUPS.get(kind as never)?.join() ?? kind,
    since: since > 0 ? String(since) : '',
    until: until > 0 ? String(until) : '',
  }
  return String(new URLSearchParams(Object.entries(all).filter(([, value]) => value !== '')))
}

function Filter({ clusters }: { clusters: readonly string[] }) {
  const { events: texts, kinds } = pageTexts()
  const given = Object.fromEntries(route.value.parameters)
  const field = (name: string) => ({
    value: given[name] ?? '',
    onChange: ({ currentTarget }: { currentTarget: { value: string } }) =>
      setParameters({ ...given, [name]: currentTarget.value }),
  })
  return (
    <>
      <label>
        {texts.log}
        <select {...field('log')}>
          <option value="">{kinds.all}</option>
          {clusters.map((name) => (
            <option key={name}>{name}</option>
          ))}
          <option value={NETWORK_LOG}>{texts.network}</option>
        </select>
      </label>
      <label>
        {texts.kind}
        <select {...field('kind')}>
          <option value="">{kinds.all}</option>
          {[...GROUPS.keys()].map((group) => (
            <option key={group} value={group}>
              {kinds[group]}
            </option>
          ))}
          {EVENT_KINDS.toSorted().map((kind) => (
            <option key={kind}>{kind}</option>
          ))}
        </select>
      </label>
      <label class={given.since ? '' : 'unset'}>
        {texts.since}
        <input type="datetime-local" {...field('since')} />
      </label>
      <label class={given.until ? '' : 'unset'}>
        {texts.until}
        <input type="datetime-local" {...field('until')} />
      </label>
    </>
  )
}

const nameOf = ({ cluster }: LoadedLog) => cluster ?? pageTexts().events.network
const eventsOf = ({ page }: LoadedLog) => page.value?.events ?? []

function ChainsVerdict({ logs }: { logs: readonly LoadedLog[] }) {
  const { events: texts } = pageTexts()
  for (const log of logs) {
    const verdict = log.verdict.value
    if (verdict.state === 'broken') return <Verdict tone="bad" says={texts.broken(nameOf(log), verdict.seq)} />
  }
  return <Verdict tone="good" says={texts.checked(logs.flatMap(eventsOf).length)} />
}

function Chains({ logs }: { logs: readonly LoadedLog[] }) {
  const [{ events: texts }, { pages, words }] = [pageTexts(), t()]
  const rows = logs.map((log): Row => {
    const [name, events, verdict] = [nameOf(log), eventsOf(log), log.verdict.value]
    const state =
      verdict.state === 'broken' ? (
        <Mark tone="bad">{texts.broken(name, verdict.seq)}</Mark>
      ) : (
        <Mark tone="good">{texts[verdict.state]}</Mark>
      )
    return [name, name, `${events.at(-1)?.seq}–${events[0]?.seq}`, state, <code key="hash">{events[0]?.hash}</code>]
  })
  return (
    <Card title={texts.chains}>
      <Table heads={[texts.log, pages.events, words.state, texts.newestHash]} rows={rows} />
    </Card>
  )
}

function List({ logs }: { logs: readonly LoadedLog[] }) {
  const [{ events: texts }, { words, ledger }] = [pageTexts(), t()]
  const unfinished = logs.filter(({ page }) => typeof page.value?.previous === 'number')
  // Before this time, some log is not loaded, and a list with the others would look complete.
  const from = Math.max(0, ...unfinished.map((log) => eventsOf(log).at(-1)?.at ?? 0))
  const all = logs.flatMap((log) => eventsOf(log).map((event) => ({ log, event })))
  const rows = all
    .filter(({ event }) => event.at >= from)
    .sort((a, b) => b.event.at - a.event.at)
    .map(({ log, event }) => rowOf(nameOf(log), event))
  const isFull = unfinished.some((log) => eventsOf(log).length >= LIMITS.consoleRows)
  return (
    <Card title={texts.list}>
      {rows.length === 0 ? (
        <p class="soft">{ledger.none}</p>
      ) : (
        <Table heads={[words.time, texts.log, texts.kind, words.who, words.reason]} rows={rows} />
      )}
      {unfinished.length > 0 && (
        <div class="controls">
          {!isFull && (
            <button type="button" onClick={() => Promise.all(unfinished.map((log) => log.older()))}>
              {words.older}
            </button>
          )}
          <span class="soft progress">{isFull ? texts.full : texts.more}</span>
        </div>
      )}
    </Card>
  )
}

function rowOf(log: string, { seq, at, event }: ChainedEvent): Row {
  const { event: kind, who, why, outageMs, evidence, ...rest } = event as Record<string, unknown>
  // The reason of an operation does not say which node it is about.
  const { node, to } = (evidence as { action?: { node?: unknown; to?: unknown } } | null)?.action ?? {}
  const notes = [
    node ?? to,
    rest.code,
    typeof outageMs === 'number' && outageMs > 0 && `${t().cluster.outage} ${span(outageMs)}`,
  ].filter(Boolean)
  const fields = () =>
    Object.entries(rest)
      .map(([name, value]) => `${name} ${typeof value === 'string' ? value : JSON.stringify(value)}`)
      .join(', ')
  return [
    `${log} ${seq}`,
    `${time(at)}.${String(at % 1_000).padStart(3, '0')}`,
    <span key="log" class="name">
      {log} <span class="soft">#{seq}</span>
    </span>,
    <code key="kind" class="name">
      {String(kind)}
    </code>,
    <span key="who" class="who">
      <Said text={who ?? rest.node ?? '–'} />
    </span>,
    <>
      <Said text={why ?? fields()} /> <small>{notes.join(' · ')}</small>
    </>,
  ]
}
