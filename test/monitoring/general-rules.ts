/** The rule for Prometheus that reports `baton_alert` by its code, once for each wait in the table of alerts. */

import assert from 'node:assert'
import type { AlertRow } from '@baton/shared/insight/alerts'
import { pageRules } from './pages.ts'

export const RULES_FILE = 'node-runtime/monitoring/alerts.yml'

const MADE = /(?<=^ {6}# Made from the table of alerts.*\n)[\s\S]*?(?=^ {6}# End of the made rules)/m

/** The rule that reports an alert; null: none does. */
export function ruleFor({ notify, rule }: AlertRow): string | null {
  if (notify === null || notify === 'webhook') return null
  return rule ?? 'BatonNodeAlert'
}

/** A code that the table lacks pages, because it may come from a newer program. */
export function withGeneralRules(rules: string, alerts: Readonly<Record<string, AlertRow>>): string {
  const codes = (has: (row: AlertRow) => boolean) =>
    Object.keys(alerts)
      .filter((code) => has(alerts[code]!))
      .sort()
      .join('|')
  const rule = (selected: string, minutes = 0) => `\
      - alert: BatonNodeAlert
        expr: max by (instance, code) (${selected}) == 1${minutes === 0 ? '' : `\n        for: ${minutes}m`}
        labels: { severity: warn }
        annotations:
          summary: "{{ $labels.instance }} reports the alert {{ $labels.code }}"
          remedy: "baton status --json --url {{ $labels.instance }} shows the reason, baton explain CLUSTER whether its cluster can still fail over"
`
  const notAtOnce = codes((row) => row.health !== null && (ruleFor(row) !== 'BatonNodeAlert' || 'waitsMinutes' in row))
  const waits = new Set(Object.values(alerts).flatMap((row) => row.waitsMinutes ?? []))
  // A wait goes on through a failed scrape.
  const waiting = [...waits].map((minutes) =>
    rule(`last_over_time(baton_alert{code=~"${codes((row) => row.waitsMinutes === minutes)}"}[5m])`, minutes),
  )
  const made = [rule(`baton_alert{job="baton",code!~"${notAtOnce}"}`), ...waiting].join('')
  const warnings = codes((row) => row.notify === 'warn' && row.rule === undefined)
  assert.match(rules, MADE)
  return rules
    .replace(MADE, () => made)
    .replace(/(?<=- name: baton-pages\n {4}rules:\n)[\s\S]*/, () => pageRules(warnings))
}
