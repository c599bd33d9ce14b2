/** `baton rules` (LE19): which version of the ledger rules is in force, and for which height the members have voted. */

import type { RulesStatus } from '../../api/node-service.ts'
import { withNetwork } from '../../client/with-network.ts'
import { print, printJson, printLines } from '../../platform/program/command-io.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { Options } from './commands.ts'

/** @throws BatonError UNREACHABLE */
export async function rulesShow({ url, json = false }: Options['rules']['show']): Promise<void> {
  await withNetwork({ url }, async (client) => {
    const { node, height, rules } = await client.status()
    if (json) return printJson({ node, height, ...rules })
    printLines(`Version ${rules.version} of the ledger rules is in force at height ${height}.`)
    printLines(`The program of ${node} knows version ${rules.known}.`)
    const versions = versionsIn(rules)
    if (versions.length === 0) return print('No member has voted for a newer version.')
    const rows = versions.map((version) => [version, beginOf(version, rules), votesFor(version, rules)])
    print(`\n${formatTable([['VERSION', 'BEGINS', 'VOTES'], ...rows])}`)
  })
}

/** `c1 5000, c2 6000` */
function votesFor(version: string, { named }: RulesStatus): string {
  const votes = Object.entries(named).filter(([name]) => name.startsWith(`${version}/`))
  return votes.length === 0
    ? '-'
    : votes.map(([name, height]) => `${name.slice(version.length + 1)} ${height}`).join(', ')
}

function versionsIn({ named, from }: RulesStatus): readonly string[] {
  return [...new Set([...Object.keys(from), ...Object.keys(named).map((name) => name.split('/')[0]!)])].sort()
}

function beginOf(version: string, { from }: RulesStatus): string {
  return from[version] === undefined ? 'not agreed yet' : `at height ${from[version]}`
}
