/** `baton network check`: what the chain does after each loss, for a folder or for a running network (DR7). */

import { BatonError } from '@baton/shared/base/errors'
import type { SiteId } from '@baton/shared/base/ids'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { controlPlaneSiteOf, HOW_TO_SAY_THE_SITE, OUTSIDE } from '@baton/shared/insight/control-plane-site'
import { overviewOfLayout } from '@baton/shared/insight/layout'
import { explainLoss } from '@baton/shared/insight/loss'
import { type Overview, sitesOf } from '@baton/shared/insight/overview'
import { Sources } from '../../operator/console/local/sources.ts'
import type { Finding } from '../../operator/control-plane/finding.ts'
import { countOf, describeLosses } from '../../operator/drill/check/describe.ts'
import { checkLosses, isSurvived } from '../../operator/drill/check/every-loss.ts'
import { readLayout } from '../../operator/drill/check/read-layout.ts'
import { problemLines } from '../../operator/drill/redundancy.ts'
import { checklist } from '../../operator/network/checklist.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { quoted } from '../../platform/text/invisible.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { SourceOptions } from '../options.ts'
import { sourcesOptionsOf } from '../source-options.ts'
import type { Options } from './commands.ts'

const SITE_UNKNOWN = `It is unknown where the control plane runs, and the loss of its site can stop the chain. The table assumes that it runs outside the sites. ${HOW_TO_SAY_THE_SITE}`

/** @throws BatonError LAYOUT_FRAGILE; BAD_REQUEST, CONFIG_UNREADABLE, CONFIG_INVALID, UNREACHABLE, UNAUTHENTICATED */
export async function networkCheck(folder: string | undefined, options: Options['network']['check']): Promise<void> {
  const { controlPlaneSite, json } = options
  const { overview, items } =
    folder === undefined ? await running(options) : { overview: await planned(folder, options), items: [] }
  const nodes = overview.clusters.flatMap((facts) => facts.nodes)
  const sites: readonly string[] = sitesOf(nodes)
  if (controlPlaneSite !== undefined && controlPlaneSite !== OUTSIDE && !sites.includes(controlPlaneSite)) {
    throw new BatonError('BAD_REQUEST', `--control-plane-site: no node is at site ${quoted(controlPlaneSite)}`, {
      remedy: `give one of ${sites.join(', ')}, or ${OUTSIDE}`,
    })
  }
  const known = (controlPlaneSite as SiteId | undefined) ?? controlPlaneSiteOf(overview)
  const losses = checkLosses({ ...overview, controlPlaneSite: known ?? OUTSIDE }, options)
  const isAssumed =
    known === null && sites.some((site) => explainLoss(overview, { ...NO_LOSS, sites: [site] }).needsControlPlaneSite)
  const fatal = losses.filter((loss) => !isSurvived(loss))
  const problems = [
    ...(folder === undefined ? problemLines(overview) : []),
    ...(overview.dialers === undefined ? [relaysUnknown(folder)] : []),
    ...(isAssumed ? [SITE_UNKNOWN] : []),
  ]
  if (json)
    printJson({
      network: overview.network,
      controlPlaneSite: known,
      survives: fatal.length === 0,
      isAssumed,
      problems,
      losses,
      ...(items.length > 0 && { checklist: items }),
    })
  else {
    const size = `clusters: ${overview.clusters.length}, nodes: ${nodes.length}, sites: ${sites.join(', ')}`
    print(
      [`${overview.network}, ${folder === undefined ? 'as it runs now' : 'as planned'}; ${size}`, ...problems].join(
        '\n',
      ),
    )
    print(`\n${describeLosses(losses, isAssumed)}`)
    if (items.length > 0)
      print(
        `\nGoing live:\n${formatTable(items.map(({ what, ok, detail }) => [ok ? 'ok' : 'OPEN', what, oneLine(detail)]))}`,
      )
  }
  if (fatal.every(({ kind }) => kind === 'two-hosts')) return requireClosed(items)
  throw fragile(
    fatal.some(({ chain }) => chain === 'stops'),
    `${countOf(fatal)} of ${countOf(losses)}`,
  )
}

function requireClosed(items: readonly Finding[]): void {
  const open = new Set(items.flatMap(({ what, ok }) => (ok ? [] : what)))
  if (open.size === 0) return
  throw new BatonError('CONFIG_INVALID', `the network is not ready to go live: ${[...open].join(', ')}`, {
    why: 'the layout survives each single loss, but these items are open',
    remedy: 'each line with OPEN says what closes it',
  })
}

function relaysUnknown(folder: string | undefined): string {
  return folder === undefined
    ? 'Relays are not checked: no node has reported which members only dial. Name a node with --url.'
    : 'Relays are not checked: member files do not say which members accept no connections. Check the network again when it runs.'
}

function fragile(stops: boolean, share: string): BatonError {
  if (stops) return new BatonError('LAYOUT_FRAGILE', `the chain does not survive ${share} losses`)
  return new BatonError('LAYOUT_FRAGILE', `it is unknown whether the chain survives ${share} losses`, {
    remedy: 'give --authority-url and --token: only the control plane knows the standbys of other members',
  })
}

async function planned(folder: string, { url, authorityUrl, token }: SourceOptions): Promise<Overview> {
  if ((url ?? authorityUrl ?? token) === undefined) return overviewOfLayout(await readLayout(folder))
  throw new BatonError('BAD_REQUEST', 'give either a folder, or the address of a running network')
}

async function running(options: Options['network']['check']) {
  const given = await sourcesOptionsOf(options)
  const sources = new Sources(given)
  try {
    return { overview: await sources.look(), items: await checklist(sources, given) }
  } finally {
    await sources.close()
  }
}
