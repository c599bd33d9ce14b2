import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import { newestSet, presentIn } from '@baton/shared/formats/members/member-list'
import { print, printJson } from '../../platform/program/command-io.ts'
import { formatTable } from '../../platform/text/table.ts'
import type { AdmittedNode, ListedNode } from '../../setup/identity/identity-client.ts'
import { askNotices } from '../../setup/identity/known-notices.ts'
import { namesWarning } from '../../setup/identity/names-left.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { registryReader } from './own-cluster.ts'

/** @throws BatonError GENESIS_INVALID, UNREACHABLE, and errors of the authority */
export async function nodeList(options: Options['node']['list']): Promise<void> {
  const { genesis: file, authorityUrl, cluster, json } = options
  const genesis = loadGenesis(file)
  const client = registryReader(authorityUrl, genesis, options)
  const { trust } = await askNotices(client, genesis)
  const wanted = presentIn(newestSet(trust.members)).filter((each) => cluster === undefined || each.cluster === cluster)
  const listed = await Promise.all(wanted.map((each) => client.allNodes(each.cluster)))
  for (const [at, { nodes, neverStarted }] of listed.entries()) {
    const warning = namesWarning(wanted[at]!.cluster, nodes.length + neverStarted.filter((one) => !one.revoked).length)
    if (warning !== null) process.stderr.write(`warning: ${warning}\n`)
  }
  if (json) {
    for (const { nodes, neverStarted } of listed) {
      for (const node of nodes) printJson({ ...node, state: stateOf(node, Date.now()) })
      for (const node of neverStarted) printJson({ ...UNKNOWN, ...node, state: stateOfAdmitted(node) })
    }
    return
  }
  const rows = listed.flatMap(({ nodes, neverStarted }) => [...nodes.map(row), ...neverStarted.map(rowOfAdmitted)])
  print(formatTable([HEADING, ...rows]))
}

/** What the control plane learns only when a node starts. */
const UNKNOWN = { site: null, role: null, expiresAt: null } as const

const HEADING = ['CLUSTER', 'NODE', 'SITE', 'ROLE', 'STATE', 'EXPIRES', 'KEY']

function row(node: ListedNode): string[] {
  const expires = isoDate(node.expiresAt).slice(0, 10)
  return [node.cluster, node.node, node.site, node.role, stateOf(node, Date.now()), expires, node.key]
}

function rowOfAdmitted(node: AdmittedNode): string[] {
  return [node.cluster, node.node, '-', '-', stateOfAdmitted(node), '-', node.key]
}

function stateOfAdmitted({ revoked }: AdmittedNode): string {
  return revoked ? 'revoked' : 'never started'
}

/** The first state that applies. */
function stateOf({ revoked, expiresAt, barred, session }: ListedNode, now: number): string {
  if (revoked) return 'revoked'
  if (now >= expiresAt) return 'expired'
  if (barred) return 'barred'
  if (session !== 'open') return 'absent'
  return expiresAt - now < LIMITS.expiryAlertMs ? 'expires soon' : 'present'
}
