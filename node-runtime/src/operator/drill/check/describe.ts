/** What `baton network check` prints. */

import { withoutInvisible } from '../../../platform/text/invisible.ts'
import { formatTable } from '../../../platform/text/table.ts'
import { en } from '../../console/page/text/en.ts'
import { span } from '../span.ts'
import { type CheckedLoss, isSurvived, LOSS_KINDS } from './every-loss.ts'

const LISTED_MAX = 20

const NAMES: Readonly<Record<CheckedLoss['kind'], { readonly all: string; one(names: readonly string[]): string }>> = {
  host: { all: 'one host', one: ([host]) => `the host of ${host}` },
  'two-hosts': { all: 'two hosts', one: (hosts) => `the hosts of ${hosts.join(' and ')}` },
  site: { all: 'a site', one: ([site]) => `site ${site}` },
  link: { all: 'a link between sites', one: (sites) => `the link between ${sites.join(' and ')}` },
  relay: { all: 'a relay', one: ([relay]) => `the relay ${withoutInvisible(relay!)}` },
  'control-plane': { all: 'the control plane', one: () => 'the control plane' },
}

export function countOf(losses: readonly CheckedLoss[]): number {
  return losses.reduce((sum, { count }) => sum + count, 0)
}

/** @param isAssumed that the control plane runs outside the sites */
export function describeLosses(losses: readonly CheckedLoss[], isAssumed = false): string {
  const rows = LOSS_KINDS.map((kind) => losses.filter((loss) => loss.kind === kind))
    .filter((ofKind) => ofKind.length > 0)
    .map(rowOf)
  const table = formatTable([['LOSS OF', 'CASES', 'CONTINUES', 'STALLS', 'STOPS', 'UNKNOWN', 'LONGEST STALL'], ...rows])
  // Of many, those of whole sites say most.
  const fatal = losses.filter((loss) => !isSurvived(loss)).sort((a, b) => Number(isPair(a)) - Number(isPair(b)))
  const condition = isAssumed ? ', but only if the control plane runs outside the sites' : ''
  if (fatal.length === 0) return `${table}\n\nThe chain survives each of these ${countOf(losses)} losses${condition}.`
  const more = fatal.length > LISTED_MAX ? [`… and ${countOf(fatal.slice(LISTED_MAX))} more: use --json`] : []
  const warning = fatal.every(isPair)
    ? ['', `WARNING: the chain survives each single loss${condition}. It does not survive each loss of two hosts.`]
    : []
  return [table, '', ...fatal.slice(0, LISTED_MAX).map(fatalLine), ...more, ...warning].join('\n')
}

function isPair({ kind }: CheckedLoss): boolean {
  return kind === 'two-hosts'
}

function rowOf(losses: readonly CheckedLoss[]): readonly string[] {
  const worst = losses.reduce((a, b) => ((b.stallMs ?? 0) > (a.stallMs ?? 0) ? b : a))
  const { all, one } = NAMES[worst.kind]
  const counts = ['continues', 'stalls', 'stops', 'unknown'].map((is) => losses.filter(({ chain }) => chain === is))
  const stall = worst.stallMs ? `${span(worst.stallMs)}, without ${one(worst.names)}` : '-'
  return [all, ...[losses, ...counts].map((some) => String(countOf(some))), stall]
}

function fatalLine({ kind, names, count, chain, silent }: CheckedLoss): string {
  const what = `Without ${NAMES[kind].one(names)}${count > 1 ? ` (one of ${count} equal cases)` : ''}`
  const whys = Map.groupBy(silent, ({ reasons }) => reasons.map((one) => en.stops[one]).join(', and ') || 'unknown')
  const why = [...whys].map(([text, clusters]) => ` ${clusters.map(({ cluster }) => cluster).join(', ')}: ${text}.`)
  return `${what}, ${chain === 'stops' ? 'the chain stops' : 'it is unknown what the chain does'}.${why.join('')}`
}
