/** AR5: before blocks are given up, says how far each node and each of their archives reach. */

import type { RegistryView } from '@baton/shared/formats/registry-view'
import { apiCredentials } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { overviewSchema } from '../../operator/console/local/overview-schema.ts'
import { askNode } from '../../operator/status/ask-node.ts'
import { problemsOf } from '../../operator/status/render.ts'
import { type Surveyed, Surveyor } from '../../operator/status/survey.ts'
import { oneLine } from '../../platform/text/inert.ts'

/** A running node, and its last block. */
export interface Tip {
  readonly cluster: string
  readonly node: string
  readonly height: number
  /** By the registry, also if it cannot lead. */
  readonly isMaster: boolean
}

async function survey(client: AuthorityClient, cluster: string): Promise<readonly Surveyed[]> {
  const urls = (await client.status(cluster)).state?.members.map(({ apiAddress }) => apiAddress) ?? []
  // The arbiter has named these addresses, so they get no token.
  return new Surveyor().survey(urls, []).then(
    (survey) => survey.nodes,
    () => [],
  )
}

function differs({ answer }: Pick<Surveyed, 'answer'>): boolean {
  return answer !== null && problemsOf(answer.health).some(({ code }) => code === 'differs-from-network')
}

/** Whether the node says that its chain is not the network's. It cannot become master then. */
export async function hasWrongChain({ members }: RegistryView, node: string): Promise<boolean> {
  const { apiAddress } = members.find((one) => one.node === node)!
  try {
    const credentials = apiCredentials()
    // The arbiter has named this address, so it gets no token.
    const told = await askNode(apiAddress, new ApiToken(credentials, []), credentials.tls)
    return told.answer?.status.node === node && differs(told)
  } catch {
    // A recovery needs only the arbiter, so wrong credentials for the API must not end it.
    return false
  }
}

/** As the nodes say, or else the control plane, or else their peers. A node whose chain differs from the network's is left out. */
export async function tipsOf(
  client: AuthorityClient,
  cluster: string,
  surveyed = survey(client, cluster),
): Promise<readonly Tip[]> {
  const [nodes, overview] = await Promise.all([surveyed, client.overview(overviewSchema).catch(() => null)])
  const tips = new Map<string, Tip>()
  for (const { cluster, nodes } of overview?.clusters ?? []) {
    for (const { node, up, height, role } of nodes)
      if (up && height !== null) tips.set(node, { cluster, node, height, isMaster: role === 'master' })
  }
  for (const { cluster, node, answer, linked } of nodes) {
    if (linked?.height != null && !tips.has(node))
      tips.set(node, { cluster, node, height: linked.height, isMaster: linked.token !== null })
    if (answer === null) continue
    const { height, master } = answer.status
    if (differs({ answer })) tips.delete(node)
    else tips.set(node, { cluster, node, height, isMaster: master?.node === node })
  }
  return [...tips.values()]
}

/** GU5: a master fetches blocks from its own cluster, and from other clusters through their masters. Null: no such node is known. */
export function highestSource(tips: readonly Tip[], own: string): Tip | null {
  const serving = [own, ...tips.flatMap(({ cluster, isMaster }) => (isMaster ? cluster : []))]
  return tips.filter(({ cluster }) => serving.includes(cluster)).sort((a, b) => b.height - a.height)[0] ?? null
}

export async function sourceLines(client: AuthorityClient, cluster: string): Promise<string> {
  const surveyed = survey(client, cluster)
  const [nodes, tips] = await Promise.all([surveyed, tipsOf(client, cluster, surveyed)])
  const top = Math.max(0, ...nodes.map(({ answer }) => answer?.status.height ?? 0))
  if (top === 0)
    return 'No node answers this machine, so it is unknown which blocks they and their archives have: see baton status.'
  const lines = nodes.flatMap(({ node, answer }) => {
    if (answer === null) return `${node} does not answer, and may have later blocks.`
    const archives = (answer.status.history?.restoredFrom ?? []).map(({ folder, to, why }) => {
      const lost = to > top ? ` THE BLOCKS ${top + 1} TO ${to} WOULD BE LOST.` : ''
      return `  Its archive ${folder} reaches block ${to}${why === null ? '' : `, but ${why}`}.${lost}`
    })
    return [`${node} has the blocks up to ${answer.status.height}.`, ...archives]
  })
  const fetched = highestSource(tips, cluster)?.height ?? top
  const first = [...new Set(tips.flatMap((tip) => (tip.height > fetched ? tip.cluster : [])))].join(', ')
  const order = `The blocks after ${fetched} stay only if ${first} has a master before the chain goes on: run this command for ${first} first.`
  return [
    ...lines,
    ...(first === '' ? [] : [order]),
    `If the chain has stalled, whatever was acknowledged after block ${top} is given up.`,
  ]
    .map(oneLine)
    .join('\n')
}
