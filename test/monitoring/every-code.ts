/** A scene of `promtool test rules` for each row of the table of alerts: a healthy cluster has this one alert for ten minutes. */
import type { AlertRow } from '@baton/shared/insight/alerts'
import { ruleFor } from './general-rules.ts'

const NODE = 'job="baton",instance="c1-n1:7101"'
const CONTROL_PLANE = 'job="baton-clusters",instance="baton.example.org",cluster="c1"'
const CAN_FAIL_OVER = `baton_cluster_can_fail_over{${CONTROL_PLANE}}`

export const HEALTHY = {
  [`up{${NODE}}`]: '1x120',
  [`baton_height{${NODE}}`]: '1+1x120',
  [`up{${CONTROL_PLANE}}`]: '1x120',
  [CAN_FAIL_OVER]: '1x120',
}

/** Rules that read another metric, which changes together with the alert. */
const ALSO_SHOWN_BY: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  BatonValidatorUnknown: { [`baton_engine_ready{${NODE}}`]: '1x120' },
  BatonValidatorMissesBlocks: { [`baton_engine_missed_blocks{${NODE}}`]: '5x120' },
  BatonBlockDamaged: { [`baton_damaged_blocks{${NODE}}`]: '1x120' },
  BatonCannotFailOver: { [CAN_FAIL_OVER]: '0x120' },
}

/** The rule of the row fires, and exactly one page if the row says so. */
export function everyCodeScenes(rulesFile: string, alerts: Readonly<Record<string, AlertRow>>): object {
  const tests = Object.entries(alerts).map(([code, row]) => {
    const rule = ruleFor(row)
    const gauge = `baton_alert{${row.health === null ? CONTROL_PLANE : NODE},code="${code}"}`
    const series = { ...HEALTHY, [gauge]: '1x120', ...ALSO_SHOWN_BY[rule ?? ''] }
    const firing = (filter: string, does: boolean) => ({
      expr: `count(ALERTS{alertstate="firing",${filter}})`,
      eval_time: '10m',
      exp_samples: does ? [{ labels: '{}', value: 1 }] : [],
    })
    const own = rule === null ? firing('severity="warn"', false) : firing(`alertname="${rule}"`, true)
    return scene(code, series, [own, firing('severity="page"', row.notify === 'page')])
  })
  return { rule_files: [rulesFile], evaluation_interval: '15s', tests }
}

export function scene(name: string, series: Readonly<Record<string, string>>, expected: readonly object[]): object {
  const input = Object.entries(series).map(([name, values]) => ({ series: name, values }))
  return { name, interval: '15s', input_series: input, promql_expr_test: expected }
}
