/** Scenes of `promtool test rules` in which one fault raises many alerts on many nodes. */
import { HEALTHY, scene } from './every-code.ts'

/** Each alert as `NODE CODE FROM [UNTIL]`, in steps of 15 s, and every page of half an hour. */
const INCIDENTS: readonly (readonly [string, readonly string[], readonly string[]])[] = [
  [
    'a full disk pages once, with its effects',
    ['1 stalled 4', '2 disk-stopped 5', '1 chain-stands 5', '3 chain-stands 5', '1 no-standby 8'],
    ['BatonDiskFull'],
  ],
  [
    'a cause that shows late does not page again',
    ['1 chain-stands 4', '2 chain-stands 4', '1 cut-off 10'],
    ['BatonChainStalled'],
  ],
  [
    'a lost control plane pages once for all nodes',
    ['1 authority-down 4', '2 authority-down 5', '3 authority-down 9'],
    ['BatonArbiterLost'],
  ],
  [
    'effects that end a minute after their cause do not page',
    ['2 disk-stopped 4 40', '1 no-standby 4 44'],
    ['BatonDiskFull'],
  ],
  [
    'an effect that outlasts its cause pages',
    ['2 disk-stopped 4 40', '1 no-standby 4'],
    ['BatonDiskFull', 'BatonRedundancyLost'],
  ],
  ['a later fault pages again', ['1 no-standby 4', '1 chain-stands 60'], ['BatonRedundancyLost', 'BatonChainStalled']],
  [
    'a lost standby hides no stall',
    ['1 no-standby 4', '1 chain-stands 18'],
    ['BatonRedundancyLost', 'BatonChainStalled'],
  ],
  [
    'a deadline hides no stall',
    ['1 certificate-expires 4', '1 chain-stands 14'],
    ['BatonDeadlineNear', 'BatonChainStalled'],
  ],
  [
    'nothing hides a second signature',
    ['1 chain-stands 4', '1 signed-twice 8'],
    ['BatonChainStalled', 'BatonSafetyAtRisk'],
  ],
  [
    'a deadline hides no other',
    ['1 certificate-expires 4', '1 disk-fills 60'],
    ['BatonDeadlineNear', 'BatonDeadlineNear'],
  ],
  [
    'each later disk pages again',
    ['1 disk-full 4', '2 disk-full 40', '3 disk-full 80'],
    Array(3).fill('BatonDiskFull'),
  ],
  [
    'a later fault under the same rule pages once',
    ['1 no-standby 4', '1 restarted 60', '2 no-standby 62'],
    Array(2).fill('BatonRedundancyLost'),
  ],
  [
    'one risk for safety hides no later one',
    ['1 identity-in-use 4', '1 signed-twice 60'],
    Array(2).fill('BatonSafetyAtRisk'),
  ],
  ['a later stage of a fault does not page again', ['1 chain-stands 4', '1 no-quorum 60'], ['BatonChainStalled']],
  ['a short fault does not page again', ['1 no-standby 4', '2 no-standby 60 64'], ['BatonRedundancyLost']],
  [
    'the effect of a later cause does not page again',
    ['1 no-standby 4', '2 disk-stopped 60', '3 no-standby 61'],
    ['BatonRedundancyLost', 'BatonDiskFull'],
  ],
  ['a restart of a standby pages nobody', ['1 no-standby 4 8', '2 restarted 7 9'], []],
]
const STEPS = 120

export function incidentScenes(rulesFile: string): object {
  const tests = INCIDENTS.map(([name, alerts, pages]) => {
    const gauges = alerts.map((alert) => {
      const [node, code, from, until = STEPS] = alert.split(' ')
      const values = Array.from({ length: STEPS }, (_, at) => Number(at >= Number(from) && at < Number(until)))
      return [`baton_alert{job="baton",instance="c1-n${node}:7101",code="${code}"}`, values.join(' ')]
    })
    const paged = {
      expr: 'count by (alertname) (max_over_time(ALERTS{alertstate="firing",severity="page"}[1h]))',
      eval_time: '29m',
      exp_samples: [...Map.groupBy(pages, String)].map(([page, { length }]) => ({
        labels: `{alertname="${page}"}`,
        value: length,
      })),
    }
    return scene(name, { ...HEALTHY, ...Object.fromEntries(gauges) }, [paged])
  })
  return { rule_files: [rulesFile], evaluation_interval: '15s', tests }
}
