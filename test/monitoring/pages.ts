/** The rules that page: one for each cause, over the alerts of the other rules. */

import { codesWith } from '@baton/shared/insight/alerts'

interface Cause {
  readonly name: string
  readonly summary: string
  /** The rules that show it, without `Baton`, and the codes of `BatonNodeAlert`. */
  readonly rules?: string
  readonly codes?: string
  /** It pages after this time. A root cause waits less than its effects, and so takes their place. */
  readonly seconds: number
}

/** Causes that begin within this time of each other are one incident. */
const INCIDENT_SECONDS = 180
/** It pages beside any other cause. */
const ALWAYS = 'BatonSafetyAtRisk'
/** These two take the place of no other cause, because their pages do not say that a vote is lost. */
const HARMLESS = 'BatonDeadlineNear'
/** It also has the codes that no cause names, such as those of a newer program. */
const REST = 'BatonRedundancyLost'

const CAUSES: readonly Cause[] = [
  {
    name: ALWAYS,
    summary: 'a key may be in use twice, or a member may contradict a vote',
    rules: 'Evidence',
    codes: [...codesWith('of-safety'), 'recovery-fallback'].toSorted().join('|'),
    seconds: 0,
  },
  {
    name: 'BatonDiskFull',
    summary: 'the disk of a node is full: it refuses transactions, or has stopped',
    codes: 'disk-full|disk-stopped',
    seconds: 11,
  },
  {
    name: 'BatonResultsDiffer',
    summary: 'nodes have different results or histories',
    codes: 'differs-from-master|differs-from-network|history-differs',
    seconds: 12,
  },
  {
    name: 'BatonPartition',
    summary: 'nodes run, but do not reach each other',
    codes: 'cut-off|side-lost|split',
    seconds: 13,
  },
  {
    name: 'BatonChainStalled',
    summary: 'the chain has stalled, or these nodes are cut off from it',
    rules: 'ChainStands',
    codes: 'chain-stands|no-quorum',
    seconds: 29,
  },
  {
    name: 'BatonVoteLost',
    summary: 'a member or validator does not vote',
    rules: 'MasterSilent|MasterUnheard|NodeStalled|Recovering|ValidatorUnknown',
    codes:
      'engine-stalled|former-member|no-master|not-voting|out-of-set|recovering|recovery-stuck|returning|signs-nothing|stalled',
    seconds: 30,
  },
  {
    name: 'BatonArbiterLost',
    summary: 'the arbiter of a cluster is unreachable or frozen, so a failover may have to wait',
    rules: 'ClusterFrozen',
    codes: 'authority-down|cluster-frozen|no-majority',
    seconds: 55,
  },
  {
    name: 'BatonNotMonitored',
    summary: 'Prometheus does not get the metrics: the nodes are down, or their alerts are not seen',
    rules: 'ClusterNotScraped|NoNodeScraped',
    seconds: 57,
  },
  {
    name: REST,
    summary: 'a node is unhealthy, so the next fault may cost a vote',
    rules: 'CannotFailOver|OrderWaits',
    seconds: 112,
  },
  {
    name: HARMLESS,
    summary:
      'a node will stop unless somebody acts: its disk, certificate, clock, program or module, or its backup is old',
    codes: 'application-missing|backup-old|certificate-expires|clock-off|date-wrong|disk-fills|last-copy|program-old',
    seconds: 114,
  },
]

/** @param warnings the codes that do not page */
export function pageRules(warnings: string): string {
  return [...CAUSES.map((cause) => record(cause, warnings)), AGAIN, ...CAUSES.map(page)].join('')
}

const due = (name: string) => `baton:page_due{cause="${name}"}`

/** The time at which a cause has last paged again: for the first sign that is too late to belong to the incident before. */
const AGAIN = `\
      - record: baton:page_again
        expr: (min by (cause) (baton:sign_due <= time() > on (cause) group_left () ((baton:page_again or baton:page_due) + ${INCIDENT_SECONDS})) or baton:page_again) and baton:page_due
`

/** The time at which the cause pages, and the same for each of its signs. Each keeps its value while it lasts, and a sign also through failed scrapes. */
function record({ name, rules, codes, seconds }: Cause, warnings: string): string {
  const firing = (filter: string) => `ALERTS{alertstate="firing",${filter}}`
  const ofCodes =
    name === REST
      ? `code!~"${CAUSES.flatMap((one) => one.codes ?? []).join('|')}|${warnings}"`
      : codes && `code=~"${codes}"`
  const signs = [
    rules && firing(`alertname=~"Baton(${rules})"`),
    ofCodes && firing(`alertname="BatonNodeAlert",${ofCodes}`),
  ]
    .filter(Boolean)
    .join(' or ')
  const ofCause = `\
      - record: baton:page_due
        expr: (max(${due(name)}) or vector(time() + ${seconds})) and on () (${signs})
        labels: { cause: ${name} }
`
  if (name === HARMLESS) return ofCause
  // In the other causes, the codes of one node are stages of one fault.
  const each = `max by (instance, cluster${name === ALWAYS || name === REST ? ', code' : ''})`
  return `${ofCause}\
      - record: baton:sign_due
        expr: (${each} (last_over_time(baton:sign_due{cause="${name}"}[2m])) or ${each} (${signs}) * time() + ${seconds}) and ${each} (${signs})
        labels: { cause: ${name} }
`
}

function page({ name, summary, seconds, codes }: Cause): string {
  const lead = (at: string) =>
    `scalar(${at}) - last_over_time(baton:page_due{cause!~"${[...new Set([name, REST, HARMLESS])].join('|')}"}[2m])`
  // A deadline can page for weeks, so each has a page of its own.
  const each =
    name === HARMLESS
      ? `max by (code) (ALERTS{alertstate="firing",alertname="BatonNodeAlert",code=~"${codes}"}) and on () `
      : ''
  const unless = (at: string) =>
    name === ALWAYS ? '' : ` unless on () (${lead(at)} > 0 < ${INCIDENT_SECONDS + seconds})`
  const last = `baton:page_again{cause="${name}"}`
  const again =
    name === HARMLESS
      ? ''
      : ` or (count_values("again", ${last}) and on () baton:sign_due{cause="${name}"} >= scalar(${last}) <= time()${unless(last)})`
  return `\
      - alert: ${name}
        expr: ${each}max(${due(name)}) <= time()${unless(due(name))}${again}
        labels: { severity: page }
        annotations:
          summary: "${summary}"
          remedy: "run baton status, and follow its line To do. The alerts with the severity warn name the nodes"
`
}
