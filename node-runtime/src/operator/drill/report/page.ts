/** A report as one page without scripts, for the screen and for print. `html` escapes every value. */
import { isoDate } from '@baton/shared/base/iso-date'
import { html, raw } from 'hono/html'
import { type ClusterRecord, type Probe, type Step, stepOfKind } from '../format.ts'
import { probeKey } from '../probe-chain.ts'
import { pausesOf } from '../probing.ts'
import { span as spanIn } from '../span.ts'
import type { Texts } from './en.ts'
import type { Deviation } from './findings.ts'
import { scenarioLine, signerLine, stepLine, untestedLines, verdictLines } from './sentences.ts'
import type { Report } from './signed-file.ts'
import { STYLE } from './style.ts'

type Section = (report: Report, texts: Texts) => unknown

const NONE = '–'
const LOST_LISTED_MAX = 20

const SECTIONS: Readonly<Record<keyof Texts['heads'], Section>> = {
  scope,
  objectives,
  outage,
  probes,
  masters,
  timeline,
  results,
  untested: (report, texts) => html`<ul>${untestedLines(report, texts).map((line) => html`<li>${line}</li>`)}</ul>`,
  signature,
  approval: (_, { approval }) => approval.map((label) => html`<p class="blank">${label}</p>`),
}

/** Without the end tags of `body` and `html`. @param other the language that the page links to */
export function pageOf(report: Report, texts: Texts, other: Texts): string {
  const { plan, findings } = report
  const { light, dark } = texts.console.shell
  const themes = Object.entries({ system: texts.theme.system, light, dark })
  const names = Object.keys(SECTIONS) as (keyof typeof SECTIONS)[]
  return html`<html lang="${texts.language}">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${texts.title(plan.network)}, ${utc(report.steps[0]!.at).slice(0, 10)}</title>
<style>${raw(STYLE)}</style>
<body>
<nav>
<a href="${other.file}" lang="${other.language}">${other.name}</a>
<fieldset aria-label="${texts.theme.name}">${themes.map(([id, label], at) => html`<label><input type="radio" name="theme" id="${id}"${at === 0 ? ' checked' : ''}> ${label}</label>`)}</fieldset>
</nav>
<main>
<h1>${texts.title(plan.network)}</h1>
<p>${scenarioLine(plan, texts)}</p>
<section class="${findings.verdict}">
<h2>${texts.verdicts[findings.verdict]}</h2>
${verdictLines(report, texts).map(({ text, detail }) => html`<p>${text} ${said(detail)}</p>`)}
<small>${texts.noClaim}</small>
</section>
${names.map((name) => html`<section>\n<h2>${texts.heads[name]}</h2>\n${SECTIONS[name](report, texts)}\n</section>\n`)}
</main>`.toString()
}

function scope({ plan, steps }: Report, { scope: words, console, comma }: Texts) {
  const { crash, parts, nodes } = plan
  const distinct = (names: readonly (string | null)[]) => [...new Set(names)].filter((name) => name !== null).sort()
  const sites = distinct(nodes.map(({ site }) => site)).join(comma)
  const rows = [
    [words.drill, plan.id],
    [words.time, `${utc(steps[0]!.at).slice(0, 19)} – ${utc(steps.at(-1)!.at).slice(0, 19)}`],
    [console.words.reason, plan.reason && said(plan.reason)],
    [
      words.operators,
      parts.map(({ cluster, operator }, at) => html`${at > 0 ? comma : ''}${said(operator)} (${cluster})`),
    ],
    [words.members, words.size(distinct(nodes.map(({ cluster }) => cluster)).length, nodes.length, sites)],
    [words.stopped, crash?.nodes.join(comma)],
    [words.stop, crash && code(crash.stop)],
    [words.start, crash && code(crash.start)],
    [words.program, plan.version],
  ]
  return html`<dl>${rows.map(([name, value]) => value && html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`
}

function objectives({ plan, steps, findings }: Report, texts: Texts) {
  const { objectives: words, console } = texts
  const span = (ms: number) => spanIn(ms, console.units)
  const namesOf = (code: Deviation) => findings.deviations.find((one) => one.code === code)?.names ?? []
  const met = (isMet: boolean) => html`<b class="${isMet ? 'passed' : 'failed'}">${isMet ? words.yes : words.no}</b>`
  const without = (...codes: Deviation[]) => met(codes.flatMap(namesOf).length === 0)
  const { clusters, returnMs } = findings
  const held = holdOf(steps)
  const lost = namesOf('unproven').length > 0 ? console.words.unknown : clusters.flatMap((one) => one.lost).length
  const longest = span(Math.max(...clusters.map(({ outageMs }) => outageMs)))
  const switches = steps.flatMap(({ kind, ms = 0 }) => (kind === 'moved' ? ms : []))
  const rows = [
    [words.outage, words.atMost(span(plan.bounds.outageMs)), longest, without('outage', 'unanswered')],
    [
      words.switch,
      words.atMost(span(plan.bounds.switchMs)),
      switches.length === 0 ? NONE : span(Math.max(...switches)),
      met(switches.length === plan.parts.filter(({ heir }) => heir !== null).length),
    ],
    [words.lost, 0, lost, without('lost', 'unproven')],
    [
      words.hold,
      words.atLeast(span(plan.holdMs)),
      held === null ? NONE : span(held.to - held.from),
      met(stepOfKind(steps, 'held') !== undefined),
    ],
    [
      words.back,
      words.atMost(span(plan.bounds.returnMs)),
      returnMs === null ? NONE : span(returnMs),
      without('not-whole', 'late-return'),
    ],
    [words.results, 0, namesOf('results-differ').length, without('results-differ', 'no-result')],
  ]
  return html`${table(words.heads, rows)}<small>${words.note}</small>`
}

function outage({ plan, steps, records, findings }: Report, { outage: words, console }: Texts) {
  const span = (ms: number | undefined) => (ms === undefined ? NONE : spanIn(ms, console.units))
  const all = { from: steps[0]!.at, to: steps.at(-1)!.at }
  const held = holdOf(steps)
  const returnAt = stepOfKind(steps, 'returning')?.at ?? Number.POSITIVE_INFINITY
  const limits = [0, held?.from ?? returnAt, returnAt, Number.POSITIVE_INFINITY]
  const rows = records.map((record) => {
    const waits = waitsOf(record).sort((a, b) => a.ms - b.ms)
    const longest = [0, 1, 2].map((phase) =>
      waits.findLast(({ at }) => at >= limits[phase]! && at < limits[phase + 1]!),
    )
    return [record.cluster, ...[...longest, waits[waits.length >> 1]].map((wait) => span(wait?.ms))]
  })
  const plots = records.map((record, at) => {
    const label = words.plot(record.cluster, span(findings.clusters[at]!.outageMs))
    const axis = [all.from, all.to].map((time) => html`<span>${utc(time).slice(11, 19)}</span>`)
    return html`<figure><figcaption>${label}</figcaption>${plotOf(waitsOf(record), all, held, label)}<small class="axis">${axis}</small></figure>`
  })
  const pauses = pausesOf(plan)
  return html`${table(words.heads, rows)}${plots}<small>${words.note(span(pauses.switchMs), span(pauses.holdMs))}</small>`
}

function probes({ plan, steps, records, findings }: Report, { probes: words, console }: Texts) {
  const held = holdOf(steps)
  const { unknown } = console.words
  const rows = findings.clusters.map(({ cluster, acknowledged, executed, lost }, at) => {
    const away = records[at]!.probes.filter((probe) => held !== null && probe.at >= held.from && probe.at < held.to)
    return [
      name(cluster),
      acknowledged,
      away.length,
      executed ?? unknown,
      lost?.length ?? unknown,
      code(probeKey(plan, cluster)),
    ]
  })
  const lost = findings.clusters.flatMap((one) => one.lost ?? []).slice(0, LOST_LISTED_MAX)
  return html`${table(words.heads, rows)}${lost.map((id) => html`<p>${words.heads[4]}: ${code(id)}</p>`)}<small>${words.note}</small>`
}

function masters({ findings }: Report, { masters: words, console }: Texts) {
  const rows = findings.clusters.flatMap((found) =>
    (['before', 'away', 'after'] as const).flatMap((when) => {
      const moment = found[when]
      if (moment === null) return []
      const cause = when === 'away' && found.cause !== null && html`<small>${console.causes[found.cause]}</small>`
      const master = html`${name(moment.master ?? NONE)}${cause}`
      return [[name(found.cluster), words[when], master, moment.epoch, moment.height, code(moment.probe)]]
    }),
  )
  return table(words.heads, rows)
}

function timeline({ steps, records }: Report, texts: Texts) {
  const { timeline: words } = texts
  const ofSteps = steps.map((step) => ({
    at: step.at,
    cells: [words.drill, html`${stepLine(step, texts)} ${said(step.detail)}`, ''],
  }))
  const ofEvents = records.flatMap(({ cluster, events }) =>
    (events ?? []).map(({ seq, at, event, hash }) => {
      const what = html`${name(event.event)} (${said(event.who)})<small>${said(event.why)}</small>`
      return { at, cells: [name(`${cluster} #${seq}`), what, code(hash)] }
    }),
  )
  const rows = [...ofSteps, ...ofEvents]
    .sort((a, b) => a.at - b.at)
    .map(({ at, cells }) => [html`<time datetime="${isoDate(at)}">${utc(at).slice(11)}</time>`, ...cells])
  return html`${table(words.heads, rows)}<small>${words.note}</small>`
}

function results({ plan, results: { height, nodes } }: Report, { results: words, console }: Texts) {
  const rows = nodes.map(({ node, version, result }) => {
    const known = plan.nodes.find((one) => one.node === node)
    const role = known === undefined ? NONE : console.roles[known.role]
    return [name(node), known?.site ?? NONE, role, version ?? NONE, result === null ? words.none : code(result)]
  })
  return table(words.heads(height), rows)
}

function signature(report: Report, texts: Texts) {
  const { verify, note } = texts.signature
  const command = code(`baton verify ${texts.file} --genesis genesis.json`)
  return html`<p>${signerLine(report, texts)} ${code(report.key)}</p><p>${verify} ${command}</p><small>${note}</small>`
}

function waitsOf({ probes, unanswered }: ClusterRecord) {
  return [...probes, ...(unanswered === null ? [] : [unanswered])]
}

function holdOf(steps: readonly Step[]): Period | null {
  const [from, to] = [stepOfKind(steps, 'holding')?.at, stepOfKind(steps, 'returning')?.at]
  return from === undefined || to === undefined ? null : { from, to }
}

function table(heads: readonly string[], rows: readonly (readonly unknown[])[]) {
  const lines = rows.map((row) => html`<tr>${row.map((cell) => html`<td>${cell}</td>`)}</tr>\n`)
  return html`<div class="table" tabindex="0"><table><thead><tr>${heads.map((head) => html`<th>${head}</th>`)}</tr></thead>\n<tbody>\n${lines}</tbody></table></div>`
}

/** Somebody's own words, which must not turn the text around them. */
function said(text: string | undefined) {
  return text === undefined ? '' : html`<bdi>${text}</bdi>`
}

function code(text: string) {
  return html`<code>${text}</code>`
}

/** Not broken at its hyphens. */
function name(text: string) {
  return html`<samp>${text}</samp>`
}

/** `2026-11-30 14:00:05.120`. */
function utc(at: number): string {
  return isoDate(at).replace('T', ' ').slice(0, -1)
}

const [WIDTH, HEIGHT] = [360, 60]

interface Period {
  readonly from: number
  readonly to: number
}

/**
 * The waits of a cluster's probes over the time of a drill.
 * A wait is as wide and as high as it is long. A column shows the longest one of its time, so no outage is lost in a long drill.
 */
function plotOf(probes: readonly Pick<Probe, 'at' | 'ms'>[], all: Period, shaded: Period | null, label: string) {
  const xOf = (at: number) =>
    Math.round(Math.min(1, Math.max(0, (at - all.from) / (all.to - all.from || 1))) * (WIDTH - 1))
  const columns = new Map<number, number>()
  for (const { at, ms } of probes) {
    for (let x = xOf(at); x <= xOf(at + ms); x++) columns.set(x, Math.max(ms, columns.get(x) ?? 0))
  }
  const top = Math.max(1, ...columns.values())
  const bars = [...columns].map(([x, ms]) => `M${x + 0.5} ${HEIGHT}v-${Math.max(0.5, (ms / top) * HEIGHT).toFixed(1)}`)
  const shade =
    shaded &&
    html`<rect x="${xOf(shaded.from)}" width="${Math.max(0, xOf(shaded.to) - xOf(shaded.from))}" height="${HEIGHT}"/>`
  return html`<svg role="img" aria-label="${label}" viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none">${shade}<path d="${bars.join('')}"/></svg>`
}
