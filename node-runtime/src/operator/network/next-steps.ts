import { describePlace } from '@baton/shared/insight/control-plane-site'
import { isLoopback } from '../../platform/sockets/address.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { formatTable } from '../../platform/text/table.ts'
import { SECRETS_FILE, WRANGLER } from '../control-plane/wrangler-config.ts'
import type { NetworkFiles } from './init.ts'
import { CONTEXT_FILE } from './new-context.ts'

export interface Place {
  /** As the user would type it. */
  readonly folder: string
  /** Null: the network has no control plane. */
  readonly authorityUrl: string | null
  readonly controlPlaneSite?: string | undefined
  readonly location?: string | undefined
}

export const NO_LOCATION =
  'For Cloudflare, first set LOCATION_HINT in wrangler.toml to the region of most masters, as --location does: the registries stay where they are made.'

const NO_CONTROL_PLANE =
  'The network has no control plane, so nothing renews the certificates. They expire after five years: see docs/network/own-arbiter.md.'

/** Lists what was written and what to do next. */
export function nextSteps({ genesis, nodes, contextFile }: NetworkFiles, place: Place): string {
  const { folder, authorityUrl } = place
  const rows = nodes.map(({ cluster, node, site, founder, peerAddress, apiAddress }) => [
    cluster,
    node,
    site,
    founder ? 'founder' : '',
    peerAddress,
    apiAddress,
  ])
  const first = nodes[0]!
  const inFolder = (path: string) => shellWord(`${folder}/${path}`)
  const isOptional = genesis.clusters.every(({ arbiter }) => arbiter !== undefined)
  const controlPlane = (url: string) => [
    `Start the control plane. ${isOptional ? 'The network also runs without it, because every cluster is its own arbiter. ' : ''}Either at Cloudflare:`,
    `       cd ${inFolder('control-plane')}`,
    `       npx ${WRANGLER} deploy --secrets-file ../authority/${SECRETS_FILE}`,
    '     or on a host of your own:',
    `       baton control-plane run ${inFolder('control-plane')} --authority-key ${inFolder('authority/authority.key.json')}`,
    ...(isOnThisHost(url) ? [] : ['     with its TLS certificate in that folder, as tls.pem and tls.key.']),
    '     Then check it:',
    `       baton control-plane check ${shellWord(url)} --genesis ${inFolder('genesis.json')}`,
  ]
  const steps = [
    ...(authorityUrl === null ? [] : [controlPlane(authorityUrl)]),
    [
      `Move each owner key (${folder}/owners/*.key.pem) to its member, offline: it can admit nodes to the cluster.`,
      authorityUrl === null
        ? `     Keep ${folder}/authority/ offline too.`
        : `     Keep ${folder}/authority/ offline too. A lost control plane needs that key, and its backups lack it.`,
    ],
    [
      `Copy each folder of ${folder}/nodes/ to its host, private key included, and start the node there:`,
      `       baton run --config ${inFolder(`nodes/${first.node}/baton.toml`)}`,
      `     ${folder}/nodes/${first.node}/baton.service is a systemd unit for it.`,
    ],
    [
      `Check the network. ${folder}/${CONTEXT_FILE} has its addresses, and an operator's tokens for a year: keep it secret.`,
      `       export BATON_CONTEXT=${shellWord(contextFile)}`,
      '       baton status',
    ],
  ]
  return [
    `Network ${genesis.network}: ${genesis.clusters.length} clusters, ${nodes.length} nodes, written to ${folder}/`,
    '',
    formatTable([['CLUSTER', 'NODE', 'SITE', '', 'PEERS', 'API'], ...rows]),
    '',
    'All private keys were made on this machine. That suits a trial, or one operator of all clusters. Members that do not',
    'trust each other make their own keys instead: see `baton member create` and docs/network/founding.md.',
    '',
    ...(authorityUrl === null ? [NO_CONTROL_PLANE] : placeLines(place)),
    '',
    ...(isOnThisHost(authorityUrl ?? `http://${first.apiAddress}`)
      ? ['Try it on this machine:', `       baton network run ${shellWord(folder)}`, '']
      : []),
    ...(authorityUrl?.startsWith('https:') && place.location === undefined ? [NO_LOCATION, ''] : []),
    isOnThisHost(`http://${first.apiAddress}`)
      ? `On real hosts, which need --host${authorityUrl === null ? '' : ' and their own --authority-url'}, the steps would be:`
      : 'Next:',
    ...steps.flatMap(([title, ...lines], at) => [`  ${at + 1}. ${title}`, ...lines]),
  ].join('\n')
}

function placeLines({ folder, controlPlaneSite }: Place): readonly string[] {
  if (controlPlaneSite !== undefined) return [`The control plane is to run ${describePlace(controlPlaneSite)}.`]
  return [
    'It is unknown where the control plane runs, and so what the loss of a site does. Name its site, or outside:',
    `       baton control-plane write ${shellWord(`${folder}/control-plane`)} --site SITE`,
  ]
}

export function isOnThisHost(url: string): boolean {
  return isLoopback(new URL(url).hostname)
}
