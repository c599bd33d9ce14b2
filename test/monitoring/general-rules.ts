/** The rules for Prometheus that cover many codes of `baton_alert`. They are made from the table of alerts. */

import assert from 'node:assert'
import type { AlertRow } from '@baton/shared/insight/alerts'
import { pageRules } from './pages.ts'

export const RULES_FILE = 'node-runtime/monitoring/alerts.yml'

const MADE = /(?<=^ {6}# Made from the table of alerts.*\n)[\s\S]*?(?=^ {6}# End of the made rules)/m

/** The rule that reports an alert; null: none does. */
export function ruleFor({ notify, rule }: AlertRow): string | null {
  if (notify === null || notify === 'webhook') return null
  return rule ?? (notify === 'page' ? 'BatonNodeAlert' : 'BatonNodeWarning')
}

/** A code that the table lacks pages, because it may come from a newer program. A rule without codes is left out. */
export function withGeneralRules(rules: string, alerts: Readonly<Record<string, AlertRow>>): string {
  const codes = (has: (row: AlertRow) => boolean) =>
    Object.keys(alerts)
      .filter((code) => has(alerts[code]!))
      .sort()
      .join('|')
  const notPaged = codes((row) => row.health !== null && ruleFor(row) !== 'BatonNodeAlert')
  const warnings = codes((row) => ruleFor(row) === 'BatonNodeWarning')
  const stuck = codes((row) => ruleFor(row) === 'BatonWorkStuck')
  const ofNode = (name: string, filter: string) => `\
      - alert: ${name}
        expr: max by (instance, code) (baton_alert{job="baton",${filter}}) == 1
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} reports the alert {{ $labels.code }}"
          remedy: "baton status --json --url {{ $labels.instance }} shows the reason, baton explain CLUSTER whether its cluster can still fail over"
`
  const made = `${ofNode('BatonNodeAlert', `code!~"${notPaged}"`)}\
${warnings === '' ? '' : ofNode('BatonNodeWarning', `code=~"${warnings}"`)}\
      - alert: BatonWorkStuck
        expr: max by (instance, code) (last_over_time(baton_alert{code=~"${stuck}"}[5m])) == 1
        for: 1m
        labels: { severity: warn }
        annotations:
          summary: "background work of {{ $labels.instance }} cannot go on: {{ $labels.code }}"
          remedy: "baton status shows the reason; for the control plane, baton explain CLUSTER"
`
  assert.match(rules, MADE)
  return rules.replace(MADE, () => made).replace(/(?<=- name: baton-pages\n {4}rules:\n)[\s\S]*/, pageRules)
}
