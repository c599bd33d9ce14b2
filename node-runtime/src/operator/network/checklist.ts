/** ID14: the items of "going live" that a program can decide, for a running network on real hosts. */

import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { GAP_CODES } from '@baton/shared/insight/going-live'
import { normalizeUrl } from '../../client/node-url.ts'
import { VERSION } from '../../platform/program/version.ts'
import { isLoopback } from '../../platform/sockets/address.ts'
import type { Sources, SourcesOptions } from '../console/local/sources.ts'
import { checkDeployed } from '../control-plane/check-deployed.ts'
import type { Finding } from '../control-plane/finding.ts'
import { statusesOf } from '../status/ask-node.ts'
import { gapsIn } from '../status/gap-lines.ts'
import { problemsOf } from '../status/render.ts'
import type { Surveyed } from '../status/survey.ts'

/** What holds when a gap is closed. */
const CLOSED: Readonly<Record<(typeof GAP_CODES)[number], string>> = {
  'api-open': 'each API has TLS, and asks for a token or a certificate',
  'control-plane-plain': 'no node reaches a control plane in plain text',
  'unknown-keys': 'only admitted keys write, or genesis has chosen otherwise',
  'format-1': 'transactions name this genesis, or genesis has chosen otherwise',
  'one-disk': 'an acknowledged write is on two disks, where the layout allows it',
  'whole-key': "no node signs with a validator's whole key, where shares are possible",
  'no-backup': 'a node of each cluster expects backups',
  'no-paging': 'a node of each cluster has a webhook, or its metrics are read',
}

/** Of the clusters whose nodes answer. Empty for a network on one machine, which does not go live. */
export async function checklist(sources: Sources, { authorityUrl }: SourcesOptions): Promise<readonly Finding[]> {
  const { nodes } = sources
  const isHere = ({ url }: Surveyed) => url === null || isLoopback(new URL(normalizeUrl(url)).hostname)
  const statuses = statusesOf(nodes)
  if (nodes.every(isHere) && statuses.every(({ gaps }) => gaps === undefined)) return []
  if (statuses.length === 0)
    return [
      {
        what: 'nodes',
        ok: false,
        detail: 'none answers this host, so nothing else is known: name a context in BATON_CONTEXT',
      },
    ]
  const own = nodes.filter(({ cluster }) => statuses.some((status) => status.cluster === cluster))
  const faults = own.flatMap(({ node, answer, why }) => {
    if (answer === null) return `${node}: ${why}`
    return answer.status.version === VERSION || answer.status.gaps !== undefined
      ? problemsOf(answer.health).map(({ code }) => `${node}: ${code}`)
      : `${node} runs ${answer.status.version}, which cannot tell what is open`
  })
  const unreached = statuses.flatMap(({ peers }) => peers.unreached).map(({ node }) => node)
  for (const name of new Set(unreached))
    if (!nodes.some(({ node }) => node === name))
      faults.push(`${name}: its peers do not reach it, and it was not asked`)
  const gaps = gapsIn(statuses)
  const open = gaps.map(({ code, why, fix, nodes }) => ({
    what: code,
    ok: false,
    detail: `${why} (${nodes.join(', ')}). To close it: ${fix}`,
  }))
  const closed = GAP_CODES.filter((code) => gaps.every((gap) => gap.code !== code))
  return [
    { what: 'nodes', ok: faults.length === 0, detail: faults.join('; ') || `${own.length} answer, and have no alert` },
    ...(await controlPlane(sources, authorityUrl)),
    ...open,
    ...closed.map((code) => ({ what: code, ok: true, detail: CLOSED[code] })),
  ]
}

async function controlPlane(sources: Sources, url: string | null): Promise<readonly Finding[]> {
  const what = 'control plane'
  if (sources.nodes.some((node) => node.url !== null && normalizeUrl(node.url) === url)) return []
  if (url === null) return [{ what, ok: false, detail: "not asked: name an operator's context in BATON_CONTEXT" }]
  const genesis = parseGenesis(JSON.stringify(await sources.read('/v1/genesis')))
  const wrong = genesis.ok
    ? (await checkDeployed(url, genesis.value, VERSION)).filter(({ ok }) => !ok)
    : [{ what: 'genesis', detail: genesis.why }]
  const detail = wrong.map((finding) => `${finding.what}: ${finding.detail}`).join('; ')
  return [{ what, ok: wrong.length === 0, detail: detail || 'it has the genesis of the nodes, and passes its check' }]
}
