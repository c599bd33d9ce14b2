/** The parts of the manual that are made from the code: all commands, alerts, error codes, routes, metrics and cases of the demo. */
import { ERROR_CODES, type ErrorCode, type ErrorOwner } from '@baton/shared/base/errors'
import { ALERTS, type AlertRow } from '@baton/shared/insight/alerts'
import type { CommandUnknownOpts as Command } from 'commander'
import { z } from 'zod'
import { ANSWERS } from '../../node-runtime/src/api/openapi/answers.ts'
import { ROUTES, type Route, type RouteName } from '../../node-runtime/src/api/route-table.ts'
import { METRICS } from '../../node-runtime/src/platform/metrics/table.ts'
import { EXIT_STATUS } from '../../node-runtime/src/platform/program/exit-status.ts'
import { EXPLANATIONS } from '../../node-runtime/src/platform/program/explain-error.ts'
import { CASES } from '../../node-runtime/src/trial/demo/cases/index.ts'
import { clusterSamples } from '../../worker/src/metrics/cluster-metrics.ts'
import type { MetricSamples } from '../../worker/src/metrics/prometheus-text.ts'
import { Usage, usageSamples } from '../../worker/src/metrics/usage.ts'
import { sourceFiles } from './source-files.ts'

const ERROR_HEADINGS: Readonly<Record<ErrorOwner, string>> = {
  config: 'Configuration of this host',
  client: 'Requests and transactions',
  peer: 'Other nodes',
  storage: 'Disk of this host',
  fenced: 'Mastership and identity',
  'control-plane': 'Control plane and connections',
  internal: 'Bugs',
}

/** An option that so many commands have with the same meaning is explained once. */
const COMMON_FROM = 8

const ALERT_COLUMNS = `## All alerts

- **/health** is the status with which a node answers while it has this problem. With 200, the problem is listed as a warning. "master" means 503 on the
  master, and 200 on other nodes. Where the column is empty, only the control plane raises the alert.
- **Prometheus** says whether it counts towards a [page](#pages), or only warns. Where the column is empty, the alert has no gauge.
- **failback** says whether a master with this problem still [fails back](../operate/operating.md#failback).`

export function alertSections(): string {
  const status = { unhealthy: '503', 'unhealthy-master': 'master', warning: '200' }
  const cells = ({ health, notify, blocksHome }: AlertRow) => [
    health === null ? '' : status[health],
    notify === 'page' || notify === 'warn' ? notify : '',
    health === null ? '' : blocksHome ? 'no' : 'yes',
  ]
  // The links of the table begin at `docs`.
  const linked = (text: string) => text.replace(/\]\((?!#)/g, '](../')
  const rows = Object.entries(ALERTS).map(([code, row]) => [
    `\`${code}\``,
    linked(row.meaning),
    linked(row.remedy),
    ...cells(row),
  ])
  return `${ALERT_COLUMNS}\n\n${table(['code', 'meaning', 'what to do', '/health', 'Prometheus', 'failback'], rows.sort())}`
}

export function errorSections(): string {
  const codes = Object.keys(ERROR_CODES) as ErrorCode[]
  const sections = Object.entries(ERROR_HEADINGS).flatMap(([owner, heading]) => {
    const rows = codes
      .filter((code) => ERROR_CODES[code].owner === owner)
      .sort()
      .map((code) => {
        const { why, remedy } = EXPLANATIONS[code]
        return [`\`${code}\``, String(ERROR_CODES[code].status), prose(why), prose(remedy)]
      })
    const exit = `Exit status ${EXIT_STATUS[owner as ErrorOwner]}.`
    return [`## ${heading}`, exit, table(['code', 'HTTP', 'meaning', 'what to do'], rows)]
  })
  return sections.join('\n\n')
}

export function routeSection(): string {
  const rows = Object.entries<Route>(ROUTES).map(([name, { summary, query, header, body }]) => {
    const taken = { ...query?.shape, ...header?.shape, ...body?.json.shape }
    const parameters = Object.entries<z.ZodType>(taken).map(([key, field]) => {
      const usual = field.safeParse(undefined).data
      return `\`${key}\`${usual === undefined ? '' : ` (default ${usual})`}: ${field.description ?? ''}`.replace(
        /: $/,
        '',
      )
    })
    const answer = ANSWERS[name as RouteName]
    const fields = answer.body instanceof z.ZodObject ? Object.keys(answer.body.shape) : []
    const answered = [fields.map((field) => `\`${field}\``).join(', '), answer.orNot ? '; status 503 means no' : '']
    return [`\`${name}\``, summary, parameters.join('<br>'), answered.join('')]
  })
  return `## All routes\n\n${table(['route', 'purpose', 'takes', 'the answer includes'], rows)}`
}

interface MetricRow {
  readonly name: string
  readonly type: string
  readonly labels: readonly string[]
  readonly help: string
}

export function metricSections(): string {
  const section = (heading: string, metrics: readonly MetricRow[]) => {
    const rows = metrics.map(({ name, type, labels, help }) => [
      `\`${name}\``,
      type,
      labels.map((label) => `\`${label}\``).join(', '),
      prose(help.replace(/\.$/, '')),
    ])
    return `## ${heading}\n\n${table(['metric', 'type', 'labels', 'meaning'], rows.sort())}`
  }
  const ofNodes = Object.entries(METRICS).map(([name, metric]) => ({ name, ...metric }))
  return [
    section('Metrics of a node', ofNodes),
    section('Metrics of a cluster', clusterMetrics().map(withLabels)),
    section('Usage of the control plane', usageSamples(new Usage().counts).map(withLabels)),
    section('Metrics of a relay', relayMetrics()),
  ].join('\n\n')
}

/** The control plane declares no labels, so they are read from the samples of a cluster in which every metric has one. */
function clusterMetrics(): readonly MetricSamples[] {
  const node = 'c1-n1'
  const status = {
    state: { generation: 1, epoch: 1, version: 1, master: node, syncSet: [], orders: [], bars: [] },
    heard: [],
  }
  const explanation = {
    masterHeardMs: 0,
    errors: [{ node, from: 'standby', counts: { behind: 1 }, score: 1, threshold: 3 }],
    failures: [{ node, times: 1 }],
    voting: { state: 'votes' },
    engines: [{ node, chain: { height: 1, signed: 1, missed: 0, evidence: 0, standing: 'in' } }],
    alerts: [{ code: 'no-failover' }],
  }
  return clusterSamples(status as never, explanation as never)
}

/** @throws Error when the metric has no sample, so that its labels are unknown */
function withLabels({ samples: [sample], ...metric }: MetricSamples): MetricRow {
  if (sample === undefined) throw new Error(`${metric.name} has no sample: add what it reads to clusterMetrics()`)
  return { ...metric, labels: Object.keys(sample.labels ?? {}) }
}

/** A relay keeps its metrics in private fields, so they are read from its source. */
function relayMetrics(): MetricRow[] {
  return sourceFiles('node-runtime/src/daemon/links/relay/server', /monitor\.ts$/)
    .flatMap(({ text }) => [...text.matchAll(/#(gauge|counter)\(\s*'(\w+)',\s*'([^']+)'([^)]*)\)/g)])
    .map(([, type, name, help, labels]) => ({
      name: name!,
      type: type!,
      help: help!,
      labels: labels!.match(/\w+/g) ?? [],
    }))
}

export function caseSection(): string {
  const rows = CASES.map(({ name, summary, kind, notWithEngine }) => [
    `\`${name}\``,
    prose(summary),
    kind === 'default' ? 'yes' : 'no',
    notWithEngine === undefined ? 'yes' : 'no',
  ])
  return `## Cases\n\n${table(['case', 'what happens', 'runs by default', 'runs with `--engine`'], rows)}`
}

/** In the groups and the order of `baton --help`. */
export function commandSections(program: Command): string {
  const groups = [...subcommandsOf(program)].map(([heading, commands]) => ({
    heading: heading.replace(/:$/, ''),
    commands: commands.flatMap(runnable),
  }))
  const link = (command: Command) => `[${wordsOf(command).slice(1).join(' ')}](#${wordsOf(command).join('-')})`
  const overview = groups.map(({ heading, commands }) => [heading, commands.map(link).join(', ')])
  const rows = groups.flatMap(({ commands }) => commands.flatMap(optionRows))
  const same = [...Map.groupBy(rows, String).values()].filter(({ length }) => length >= COMMON_FROM)
  // Of two meanings of one option, the more frequent one is the common one.
  const common = new Map(same.sort((a, b) => a.length - b.length).map(([row]) => row!))
  return [
    '## Overview',
    table(['purpose', 'commands'], overview),
    '`baton --version` prints the version.',
    '## Common options',
    'A command that has one of these options with this meaning only names it.',
    table(['option', 'meaning'], [...common].sort()),
    ...groups.flatMap(({ heading, commands }) => [
      `## ${heading}`,
      ...commands.flatMap((one) => commandSection(one, common)),
    ]),
  ].join('\n\n')
}

function optionRows(command: Command): (readonly [flags: string, meaning: string])[] {
  const help = command.createHelp()
  const visible = help.visibleOptions(command).filter(({ long }) => long !== '--help')
  const options = [...help.groupItems([...command.options], visible, () => '').values()].flat()
  return options.map((option) => [`\`${option.flags}\``, prose(help.optionDescription(option))])
}

function commandSection(command: Command, common: ReadonlyMap<string, string>): string[] {
  const help = command.createHelp()
  const name = wordsOf(command).join(' ')
  const operands = command.registeredArguments.map((argument) => ({
    term: argument.required ? `<${argument.name()}>` : `[${argument.name()}]`,
    meaning: help.argumentDescription(argument),
  }))
  const { own = [], shared = [] } = Object.groupBy(optionRows(command), ([flags, meaning]) =>
    common.get(flags) === meaning ? 'shared' : 'own',
  )
  const rows = [
    ...operands.filter(({ meaning }) => meaning !== '').map(({ term, meaning }) => [`\`${term}\``, prose(meaning)]),
    ...own,
  ]
  const usage = [name, ...operands.map(({ term }) => term)].join(' ')
  return [
    `### ${name}`,
    `\`${usage}\`: ${prose(command.description())}.`,
    ...(rows.length === 0 ? [] : [table(['argument or option', 'meaning'], rows)]),
    ...(shared.length === 0 ? [] : [`[Common](#common-options): ${shared.map(([flags]) => flags).join(', ')}.`]),
    ...examplesOf(command).map((line) => `Example: \`${line}\``),
  ]
}

function subcommandsOf(command: Command): Map<string, Command[]> {
  const help = command.createHelp()
  // The types of commander allow only commands without arguments here.
  const visible = help.visibleCommands(command) as never[]
  return help.groupItems([...command.commands] as never[], visible, () => '')
}

/** The command itself, or the commands below it. */
function runnable(command: Command): Command[] {
  return command.commands.length === 0 ? [command] : [...subcommandsOf(command).values()].flat().flatMap(runnable)
}

function wordsOf(command: Command): string[] {
  return [...(command.parent === null ? [] : wordsOf(command.parent)), command.name()]
}

/** Commander has the examples only as text behind the help. */
function examplesOf(command: Command): string[] {
  let text = ''
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp()
  const [, examples = ''] = text.split(/\nExamples?:\n/)
  return examples.match(/baton .*/g) ?? []
}

/** A text for a terminal as Markdown: variables and options become code, and no other character is markup. */
function prose(text: string): string {
  return text.replace(/`[^`]*`|(\$[A-Z_]+|(?<![\w-])--[a-z][\w-]*)|([<*[])/g, (whole, code?: string, mark?: string) =>
    code !== undefined ? `\`${code}\`` : mark !== undefined ? `\\${mark}` : whole,
  )
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n')
}
