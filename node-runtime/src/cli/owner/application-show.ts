/** `baton application` (LE38): which module is in force, what the members have voted for, and which nodes have it. */

import type { Hash } from '@baton/shared/base/ids'
import type { Surveyed } from '../../operator/status/survey.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { Options } from './commands.ts'
import { askIdleMs, comingLines } from './module-plan.ts'
import { surveyNodes } from './rules/survey-nodes.ts'

/** @throws BatonError UNREACHABLE */
export async function applicationShow({ url, json = false }: Options['application']['show']): Promise<void> {
  const { urls, status, nodes } = await surveyNodes(url)
  const { height } = status
  const { agreed, votes, first } = status.application
  const inForce = agreed.findLast(({ from }) => from <= height + 1)
  const named = [...agreed.filter(({ from }) => from >= (inForce?.from ?? 0)), ...Object.values(votes)]
  const modules = [...new Set(named.map(({ module }) => module))].map((module) => ({
    module,
    ...holdersOf(module, nodes),
  }))
  const firsts = Map.groupBy(
    nodes.filter(({ answer }) => answer?.status.application),
    ({ answer }) => answer!.status.application.first,
  )
  if (json) return printJson({ height, inForce: inForce?.module ?? first, agreed, votes, modules })
  if (inForce !== undefined) print(`The module ${inForce.module} is in force since height ${inForce.from}.`)
  else print('No agreed module is in force: each node runs what its configuration names.')
  if (inForce === undefined || firsts.size > 1) {
    for (const [module, of] of firsts)
      print(
        `  The first blocks have ${module ?? 'the built-in application'} on ${of.map(({ node }) => node).join(', ')}.`,
      )
  }
  for (const { module, from } of agreed) {
    if (from < (inForce?.from ?? 0)) print(`${module} was in force from height ${from} on.`)
  }
  for (const line of comingLines(agreed, height, await askIdleMs(urls))) print(line)
  for (const [member, { module, from }] of Object.entries(votes))
    print(`${member} has voted for ${module} from height ${from} on.`)
  if (modules.length === 0) return
  const rows = modules.map(({ module, have, lack, unknown }) => [
    module.slice(0, 12),
    ...[have, lack, unknown].map((some) => some.join(', ') || '-'),
  ])
  print(`\n${formatTable([['MODULE', 'HAVE IT', 'LACK IT', 'UNKNOWN'], ...rows])}`)
}

export function holdersOf(module: Hash, nodes: readonly Surveyed[]) {
  const that = (has: boolean | null) =>
    nodes
      .filter(({ answer }) => (answer && (answer.status.application.installed.includes(module) ?? false)) === has)
      .map(({ node }) => node)
  return { have: that(true), lack: that(false), unknown: that(null) }
}
