/** RT10: the inventory of a running network: how far each node, log and folder reaches. */

import { type Copy, describeCopy, reachable } from '@baton/shared/core/chain/retention/inventory'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { apiCredentials } from '../../client/api-credentials.ts'
import { ApiToken } from '../../client/api-token.ts'
import type { AuthorityClient } from '../../client/authority-client.ts'
import { overviewSchema } from '../../operator/console/local/overview-schema.ts'
import { askNode } from '../../operator/status/ask-node.ts'
import { problemsOf } from '../../operator/status/render.ts'
import { type Surveyed, surveyOnce } from '../../operator/status/survey.ts'
import { oneLine } from '../../platform/text/inert.ts'
import { namedUrls } from '../source-options.ts'

/** A running node, and its last block. */
export interface Tip {
  readonly cluster: string
  readonly node: string
  readonly height: number
}

export interface Inventory {
  /** Without the nodes whose chain differs from the network's. */
  readonly tips: readonly Tip[]
  readonly copies: readonly (Copy & { readonly node: string })[]
  /** The nodes that do not answer. A recovery is the operator's word that they are lost. */
  readonly silent: readonly string[]
  /** WL4: the cluster keeps the write-ahead log of an engine. */
  readonly keepsRecords?: boolean
}

async function survey(client: AuthorityClient, cluster: string): Promise<readonly Surveyed[]> {
  const { state } = await client.status(cluster)
  const urls = state?.members.map(({ apiAddress }) => apiAddress) ?? []
  // The arbiter has named these addresses, so only those that the operator has given get a token.
  return surveyOnce({ urls: namedUrls(), network: state?.network }, urls).then(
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

/** As the nodes say, or else the control plane, or else their peers. */
export async function inventoryOf(client: AuthorityClient, own: string): Promise<Inventory> {
  const [nodes, overview] = await Promise.all([survey(client, own), client.overview(overviewSchema).catch(() => null)])
  const tips = new Map<string, Tip>()
  for (const { cluster, nodes } of overview?.clusters ?? []) {
    for (const { node, up, height } of nodes) if (up && height !== null) tips.set(node, { cluster, node, height })
  }
  for (const { cluster, node, answer, linked } of nodes) {
    if (linked?.height != null && !tips.has(node)) tips.set(node, { cluster, node, height: linked.height })
    if (answer === null) continue
    if (differs({ answer })) tips.delete(node)
    else tips.set(node, { cluster, node, height: answer.status.height })
  }
  const answers = (name: string) => nodes.some(({ node, answer }) => node === name && answer !== null)
  // The API of another member is closed as a rule, and its own operator is asked about its folders.
  const unasked = [...tips.values()].filter(({ cluster, node }) => cluster === own && !answers(node))
  const why =
    'its node runs, and its API does not answer this machine. If it needs a token, name a context in BATON_CONTEXT, or its address in BATON_URL'
  const copies = [
    ...[...tips.values()].map(
      ({ node, height }) => ({ node, kind: 'database', heights: { from: 1, to: height } }) as const,
    ),
    ...nodes.flatMap(({ node, answer }) => (answer?.status?.laterCopies ?? []).map((copy) => ({ ...copy, node }))),
    ...unasked.map(({ node }) => ({ node, kind: 'archive', heights: null, why }) as const),
  ]
  return {
    keepsRecords: [
      ...nodes.map(({ cluster, answer }) => cluster === own && answer?.status.engine?.kind),
      ...(overview?.clusters.find(({ cluster }) => cluster === own)?.nodes.map(({ engine }) => engine?.kind) ?? []),
    ].includes('guarded'),
    tips: [...tips.values()],
    copies,
    silent: nodes.flatMap(({ node, answer }) => (answer === null ? node : [])),
  }
}

export function copyLine(copy: Inventory['copies'][number]): string {
  const { node, kind, heights } = copy
  return oneLine(kind === 'database' ? `${node} has the blocks up to ${heights?.to}` : `${node}: ${describeCopy(copy)}`)
}

export function inventoryLines({ copies, silent }: Inventory): string {
  if (copies.length === 0)
    return 'No node answers this machine, so it is unknown which blocks they and their archives have: see baton status.'
  return [
    ...copies.map((copy) => `${copyLine(copy)}.`),
    ...silent.map((node) => oneLine(`${node} does not answer, and may have later blocks.`)),
    `If the chain has stalled, whatever was acknowledged after block ${reachable(0, copies)} is rolled back.`,
  ].join('\n')
}
