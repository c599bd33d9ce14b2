/** The last hour or day: a strip for the chain and for each member, and plots of transactions and latency. Each drawing has a table. */
import type { Overview } from '@baton/shared/insight/overview'
import type { ComponentChildren } from 'preact'
import { type Availability, type AvailabilitySlot, type LatencyMs, shareOfVotes } from '../../../../api/availability.ts'
// Keeps the first load in one chunk. Cut into what this page shares and what it does not, it would be 2 kB larger.
import '../main.tsx'
import { Awaited, Card, type Row, Table } from '../parts/elements.tsx'
import { useReading } from '../state/reading.ts'
import { href, route } from '../state/route.ts'
import { number, span, t, time } from '../text/language.ts'
import { Bars, FILLS, FillKey, Patterns, type Scale, StateKey, Strip, TimeAxis } from './drawing.tsx'
import { type Cell, chainCell, joinCells, memberCell } from './states.ts'
import { texts } from './texts.ts'

const READ_EVERY_MS = 4_000
const PERIODS = ['hour', 'day'] as const

export function Page({ seen: { at } }: { seen: Overview }) {
  const text = texts()
  const period = PERIODS.find((one) => one === route.value.parameters.get('period')) ?? 'hour'
  const { value, refusal } = useReading<Availability>(`availability/${period}`, Math.floor(at / READ_EVERY_MS))
  return (
    <>
      <Patterns />
      <nav class="pills" aria-label={text.period}>
        {PERIODS.map((one) => (
          <a key={one} href={href('availability', { period: one })} aria-current={one === period}>
            {text[one]}
          </a>
        ))}
      </nav>
      {value ? (
        <>
          <p>{text.seenBy(value.node, span(value.knownMs), `${value.slotMs / 60_000} ${t().units.min}`)}</p>
          <Strips record={value} />
          <Transactions record={value} />
          <Latency record={value} of="blockLatency" note={text.blockNote} />
          <Latency record={value} of="clientLatency" note={text.clientNote(value.node)} />
        </>
      ) : (
        <Awaited refusal={refusal} />
      )}
    </>
  )
}

/** Of a whole period, or of a cell. */
type Counts = Pick<Cell, 'voted' | 'missed' | 'outageMs' | 'switches'> & { readonly unknownMs?: number }

function Strips({ record }: { record: Availability }) {
  const text = texts()
  const { slots, members } = record
  const sum = (name: 'blocks' | 'stalledMs' | 'unknownMs') => slots.reduce((all, slot) => all + slot[name], 0)
  return (
    <Card title={text.votes}>
      <ul class="keys">
        {(['good', 'missed', 'outage', 'unknown'] as const).map((state) => (
          <StateKey key={state} state={state} text={text.states[state]} />
        ))}
        <StateKey state="none" switches={1} text={text.switch} />
      </ul>
      <StripRow
        name={text.chain}
        record={record}
        cells={slots.map(chainCell)}
        total={{
          voted: sum('blocks'),
          missed: 0,
          outageMs: sum('stalledMs'),
          switches: 0,
          unknownMs: sum('unknownMs'),
        }}
        states={{ ...text.states, good: text.moves, outage: text.stalled }}
        factsOf={chainFacts}
      />
      {members.map((member) => (
        <StripRow
          key={member.cluster}
          name={member.cluster}
          record={record}
          cells={slots.map((slot) => memberCell(slot, member.cluster))}
          total={member}
          states={text.states}
          factsOf={memberFacts}
        />
      ))}
    </Card>
  )
}

interface StripRowProps {
  readonly name: string
  readonly record: Availability
  readonly cells: readonly Cell[]
  readonly total: Counts
  readonly states: Readonly<Record<Cell['state'], string>>
  readonly factsOf: (counts: Counts) => string
}

function StripRow({ name, record, cells, total, states, factsOf }: StripRowProps) {
  const { words } = t()
  const summary = factsOf(total) || states.unknown
  return (
    <div class="states">
      <div class="apart">
        <b>{name}</b> <span class="soft">{summary}</span>
      </div>
      <Strip
        label={`${name}: ${summary}`}
        cells={cells}
        say={(cell) => listed(timeOf(cell), states[cell.state], factsOf(cell))}
      />
      <TimeAxis record={record} />
      <AsText
        name={name}
        heads={[words.time, words.state, texts().details]}
        rows={joinCells(cells).map((cell) => [cell.from, timeOf(cell), states[cell.state], factsOf(cell)])}
      />
    </div>
  )
}

function memberFacts(counts: Counts): string {
  const text = texts()
  const { voted, missed, outageMs, switches, unknownMs } = counts
  const share = shareOfVotes(counts)
  return listed(
    share !== null && text.share(share, number(voted + missed)),
    outageMs > 0 && text.out(span(outageMs)),
    switches > 0 && text.switches(switches),
    unknownPart(unknownMs),
  )
}

function chainFacts({ voted, outageMs, unknownMs }: Counts): string {
  const text = texts()
  return listed(
    voted > 0 && text.blocks(number(voted)),
    outageMs > 0 && text.stalledFor(span(outageMs)),
    unknownPart(unknownMs),
  )
}

function Transactions({ record }: { record: Availability }) {
  const { transactions: title } = texts()
  const most = Math.max(2, ...record.slots.map(({ transactions }) => transactions))
  const step = 10 ** Math.floor(Math.log10(most / 2))
  const half = Math.ceil(most / 2 / step) * step
  return (
    <Plot
      title={title}
      record={record}
      scale={{
        partOf: (value) => value / half / 2,
        lines: [half, 2 * half].map((value) => ({ value, text: number(value) })),
      }}
      barsOf={({ transactions }) => (transactions > 0 ? [{ value: transactions, fill: FILLS.strong }] : [])}
      heads={[t().ledger.transactions]}
      valuesOf={({ transactions, knownMs }) => (transactions + knownMs > 0 ? [number(transactions)] : null)}
    />
  )
}

/** The scale is logarithmic: one stall would make all other bars vanish. */
function Latency({ record, of, note }: { record: Availability; of: 'blockLatency' | 'clientLatency'; note: string }) {
  const text = texts()
  const decades = Math.ceil(Math.log10(Math.max(100, ...record.slots.map((slot) => slot[of]?.p99 ?? 0))))
  const lines = Array.from({ length: decades }, (_, decade) => 10 ** (decade + 1))
  const barsOf = ({ p99, median }: LatencyMs) => [
    { value: p99, fill: FILLS.light },
    { value: median, fill: FILLS.strong },
  ]
  return (
    <Plot
      title={text[of]}
      record={record}
      scale={{
        partOf: (ms) => Math.log10(Math.max(1, ms)) / decades,
        lines: lines.map((value) => ({ value, text: span(value) })),
      }}
      barsOf={(slot) => (slot[of] ? barsOf(slot[of]) : [])}
      heads={[text.median, text.p99, text.longest]}
      valuesOf={(slot) => slot[of] && [slot[of].median, slot[of].p99, slot[of].longest].map(span)}
    >
      <small>{note}</small>
      <ul class="keys">
        <FillKey fill={FILLS.strong} text={text.median} />
        <FillKey fill={FILLS.light} text={text.p99} />
        <FillKey fill={FILLS.unknown} text={text.states.unknown} />
      </ul>
    </Plot>
  )
}

interface PlotProps extends Pick<Parameters<typeof Bars>[0], 'barsOf'> {
  readonly title: string
  readonly record: Availability
  readonly scale: Scale
  readonly heads: readonly string[]
  /** One for each head. Null: the slot has no value. */
  readonly valuesOf: (slot: AvailabilitySlot) => readonly string[] | null
  readonly children?: ComponentChildren
}

function Plot({ title, record, scale, barsOf, heads, valuesOf, children }: PlotProps) {
  const text = texts()
  const { slots } = record
  const rows = slots.flatMap((slot): readonly Row[] => {
    const values = valuesOf(slot)
    return values
      ? [[slot.from, timeOf(chainCell(slot)), ...values, slot.unknownMs > 0 ? span(slot.unknownMs) : '–']]
      : []
  })
  const say = (slot: AvailabilitySlot) =>
    listed(
      timeOf(chainCell(slot)),
      ...(valuesOf(slot) ?? []).map((value, index) => `${heads[index]} ${value}`),
      unknownPart(slot.unknownMs),
    )
  return (
    <Card title={title}>
      {children}
      {rows.length === 0 ? (
        <p class="soft">{text.nothing}</p>
      ) : (
        <div class="plot">
          <Bars label={title} slots={slots} scale={scale} barsOf={barsOf} say={say} />
          <TimeAxis record={record} />
          <AsText name={title} heads={[t().words.time, ...heads, text.states.unknown]} rows={rows} />
        </div>
      )}
    </Card>
  )
}

/** The newest row first. */
function AsText({ name, heads, rows }: { name: string; heads: readonly string[]; rows: readonly Row[] }) {
  return (
    <details>
      <summary class="role">{texts().asText(name)}</summary>
      <Table heads={heads} rows={rows.toReversed()} />
    </details>
  )
}

function timeOf({ from, to }: Cell): string {
  const [begin, end] = [time(from).slice(5, -3), time(Math.ceil(to / 60_000) * 60_000).slice(5, -3)]
  return `${begin} – ${begin.slice(0, 5) === end.slice(0, 5) ? end.slice(6) : end}`
}

function unknownPart(unknownMs = 0): string | false {
  return unknownMs > 0 && texts().unknownFor(span(unknownMs))
}

function listed(...parts: readonly (string | false)[]): string {
  return parts.filter((part) => part).join(' · ')
}
