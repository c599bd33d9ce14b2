import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { ALERT_CODES, ALERTS } from '@baton/shared/insight/alerts'
import { describe, expect, test } from 'vitest'
import { refreshErrors, startMetrics } from '../../../node-runtime/src/daemon/status/node-metrics.ts'
import { METRICS } from '../../../node-runtime/src/platform/metrics/table.ts'
import { CLUSTER_METRICS } from '../../../worker/src/metrics/cluster-metrics.ts'
import { sourceFiles } from '../../tidy/source-files.ts'

const FOLDER = join(import.meta.dirname, '../../../node-runtime/monitoring')
const rules = readFileSync(join(FOLDER, 'alerts.yml'), 'utf8')
const board = JSON.parse(readFileSync(join(FOLDER, 'grafana.json'), 'utf8')) as {
  panels: {
    title: string
    type: string
    targets: { expr: string; instant?: boolean; range?: boolean; format?: string }[]
  }[]
}

/** The names that a scrape can contain. A histogram has three series. */
const EXPORTED = new Set([
  ...Object.keys(CLUSTER_METRICS),
  ...Object.entries(METRICS).flatMap(([name, { type }]) =>
    type === 'histogram' ? ['_bucket', '_count', '_sum'].map((suffix) => `${name}${suffix}`) : [name],
  ),
])

/** Labels by metric. The scrape adds `instance`, `job` and `le`; the authority adds `network` and `cluster`. */
const ADDED = ['instance', 'job', 'le', 'network', 'cluster']
const LABELS = new Set([
  ...ADDED,
  ...Object.values(METRICS).flatMap(({ labels }) => labels as readonly string[]),
  'code',
  'node',
  'session',
  // Of the rules that page.
  'alertname',
  'alertstate',
  'cause',
])

const parts = rules.split(/^ {6}- alert: /m).slice(1)

const exprs = [
  ...[...rules.matchAll(/^\s+expr: (.+)$/gm)].map((match) => match[1]!),
  ...board.panels.flatMap(({ targets }) => targets.map(({ expr }) => expr)),
]

describe('the files for Prometheus and Grafana', () => {
  test('[RG11] use only metrics that nodes or the authority export', () => {
    const named = exprs.flatMap((expr) => [...expr.matchAll(/\bbaton_[a-z_]+\b/g)].map((match) => match[0]))
    expect(named.length).toBeGreaterThan(30)
    expect(named.filter((name) => !EXPORTED.has(name))).toEqual([])
  })

  test('watch only series that a node exports from its start: without a first value at 0, an increase to 1 raises no alert', async () => {
    const CLUSTERS = ['c1', 'c2'] as ClusterId[]
    const lines = (await startMetrics('test', CLUSTERS).render()).split('\n').filter((line) => !line.startsWith('#'))
    const watched = exprs.flatMap((expr) => [...expr.matchAll(/\b(baton_[a-z_]+)(?:\{([^}]*)\})?/g)])
    const ofNodes = watched.filter((match) => !Object.hasOwn(CLUSTER_METRICS, match[1]!) || match[1] === 'baton_alert')
    expect(ofNodes.length).toBeGreaterThan(20)
    const ofControlPlane: string[] = ALERT_CODES.filter((code) => ALERTS[code].health === null)
    const absent = ofNodes.filter(([, name, matchers = '']) => {
      const series = lines.filter((line) => /^\w+/.exec(line)?.[0] === name)
      const wanted = [...matchers.matchAll(/\b(?!job)(\w+)=~?"([^"]+)"/g)].flatMap(([, label, values]) =>
        values!
          .split('|')
          .filter((value) => !ofControlPlane.includes(value))
          .map((value) => new RegExp(`\\b${label}="${value}"`)),
      )
      return series.length === 0 || wanted.some((label) => !series.some((line) => label.test(line)))
    })
    // What is not known has no value: a round trip of 0 would look like a fast link, and 0 missed blocks like a validator that votes (SG8).
    expect([...new Set(absent.map(([selector]) => selector))].sort()).toEqual([
      'baton_engine_height',
      'baton_engine_in_set',
      'baton_engine_missed_blocks',
      'baton_engine_ready',
      'baton_engine_voting',
      'baton_round_trip_seconds',
    ])
    for (const cluster of CLUSTERS) expect(lines).toContain(`baton_evidence_total{cluster="${cluster}"} 0`)
  })

  test('use only labels that exist', () => {
    const named = exprs.flatMap((expr) => [
      ...[...expr.matchAll(/by \(([^)]+)\)/g)].flatMap((match) => match[1]!.split(',').map((label) => label.trim())),
      ...[...expr.matchAll(/[{,]\s*([a-z_]+)\s*=/g)].map((match) => match[1]!),
    ])
    const inTexts = [...rules.matchAll(/\$labels\.([a-z_]+)/g)].map((match) => match[1]!)
    expect([...named, ...inTexts].filter((label) => !LABELS.has(label))).toEqual([])
  })

  test('a rule that waits for a value reads a range, so that a failed scrape does not begin the wait anew', () => {
    const waiting = parts.filter((part) => /\n {8}for: /.test(part)).map((part) => /expr: (.+)/.exec(part)![1]!)
    expect(waiting.length).toBeGreaterThan(10)
    const ofValues = waiting.filter((expr) => !/\b(absent|unless)\b/.test(expr))
    expect(ofValues.filter((expr) => /\bbaton_[a-z_]+\b(?!(\{[^}]*\})?\[)/.test(expr))).toEqual([])
  })

  test('a panel without an axis of time shows the present: a range would keep former masters and ended alerts', () => {
    const present = board.panels.filter(({ type }) => type !== 'timeseries')
    expect(present.map(({ title }) => title)).toContain('Masters')
    for (const { title, type, targets } of present) {
      for (const target of targets) {
        expect(target, title).toMatchObject({ instant: true, range: false })
        expect(target.expr, title).not.toContain('_over_time')
        if (type === 'table') expect(target.format, title).toBe('table')
      }
    }
  })

  test('every rule has a severity, a description of the problem, and what to do', () => {
    expect(parts.length).toBeGreaterThan(12)
    for (const part of parts) {
      const name = part.split('\n')[0]
      expect(part, name).toMatch(/\n {8}expr: \S/)
      expect(part, name).toMatch(/\n {8}labels: \{ severity: (page|warn) \}/)
      expect(part, name).toMatch(/\n {10}summary: "[^"]+"/)
      expect(part, name).toMatch(/\n {10}remedy: "[^"]+"/)
    }
  })
})

test('every metric that a node exports is also measured', () => {
  const source = sourceFiles('node-runtime/src', /\.ts$/)
    .filter(({ path }) => !path.endsWith('metrics/table.ts'))
    .map(({ text }) => text)
    .join('\n')
  expect(Object.keys(METRICS).filter((name) => !source.includes(`'${name}'`))).toEqual([])
})

test('[PL2] a node exports the errors and failures that its arbiter has counted, until they lapse', async () => {
  const metrics = startMetrics('test', [])
  const exported = async (lists: object) => {
    refreshErrors(metrics, lists)
    return (await metrics.render()).split('\n').filter((line) => /^baton_(errors|node_failures)/.test(line))
  }
  const errors = [{ node: 'n1', epoch: 1, from: 'standby', counts: { behind: 2 }, score: 2, threshold: 4 }]
  expect(await exported({ errors, failures: [{ node: 'n2', times: 3 }] })).toEqual([
    expect.stringMatching(/^baton_errors\{of="n1",.*kind="behind".*\} 2$/),
    'baton_errors_threshold_ratio{of="n1",from="standby"} 0.5',
    'baton_node_failures{of="n2"} 3',
  ])
  expect(await exported({})).toEqual([])
})
