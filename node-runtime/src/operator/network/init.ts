import { join, resolve } from 'node:path'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { exportPrivateJwk, exportPrivatePem, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, NodeId, PublicKey, SiteId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Genesis, GenesisCluster } from '@baton/shared/formats/genesis/genesis'
import { signStatement } from '@baton/shared/trust/statements'
import { type FileToWrite, type NewFile, writeNewFiles } from '../../platform/files/write-files.ts'
import { isWildcard, parseAddress, whyNoAddress } from '../../platform/sockets/address.ts'
import { type Context, contextText } from '../../setup/config/context.ts'
import { createX509 } from '../../setup/identity/x509-create.ts'
import { x509FileOf } from '../../setup/identity/x509-file.ts'
import { controlPlaneFiles } from '../control-plane/folder.ts'
import { localAddressOf, SECRETS_FILE, secretsText, type Whereabouts } from '../control-plane/wrangler-config.ts'
import type { AddressOf } from './addresses.ts'
import { isApiClosed, type NodeSettings } from './config-text.ts'
import { apiUrlOf, CONTEXT_FILE, signAccess } from './new-context.ts'
import {
  type ClusterTerms,
  genesisCluster,
  genesisText,
  type KeyedCluster,
  type NetworkTerms,
  newGenesis,
  policyOf,
} from './new-genesis.ts'
import { CERTIFICATE_FILE, CONFIG_FILE, firstCertificate, KEY_FILE, publicNodeFiles, YEAR_MS } from './node-folder.ts'
import { type ClusterPlan, checkPlan, type NodePlan } from './plan.ts'

export interface NetworkOptions extends NetworkTerms, ClusterTerms, Whereabouts {
  readonly network: string
  /** Folder to write into; must not hold any of the files yet. */
  readonly out: string
  readonly clusters: readonly ClusterPlan[]
  readonly addressOf: AddressOf
  /** Null: the network has no control plane. */
  readonly authorityUrl: string | null
  readonly links?: LinksPlan
  /** For all nodes, or by the name of each. */
  readonly settings?: NodeSettings | ((node: string) => NodeSettings)
  /** Text of the bundled Worker: also writes the folder that `wrangler deploy` takes. */
  readonly worker?: string
  /** Written with the others, or not at all. */
  readonly moreFiles?: readonly NewFile[]
  /** How long the tokens of the context are valid. Default: a year. */
  readonly tokensMs?: number
  readonly now?: number
}

/** Absolute paths of everything that was written. */
export interface NetworkFiles {
  readonly folder: string
  readonly genesis: Genesis
  readonly genesisFile: string
  /** Secret: it has the tokens of an operator of all clusters. */
  readonly context: Context
  readonly contextFile: string
  /** JWK, secret: for the control plane. */
  readonly authorityKeyFile: string
  /** PKCS#8 PEM, secret: each is for one member. */
  readonly owners: readonly { readonly cluster: ClusterId; readonly keyFile: string }[]
  readonly nodes: readonly NodeFiles[]
}

export interface NodeFiles {
  readonly node: NodeId
  readonly cluster: ClusterId
  readonly site: SiteId
  readonly founder: boolean
  readonly folder: string
  readonly configFile: string
  readonly keyFile: string
  readonly certificateFile: string
  readonly dataFolder: string
  /** Advertised `host:port`. */
  readonly peerAddress: string
  readonly apiAddress: string
}

/**
 * Creates a network: genesis, authority key, one owner key per cluster, and for every node a folder with key, certificate, configuration
 * and systemd unit that can be copied to its host. Private keys have mode 0600.
 * @throws BatonError BAD_REQUEST for an invalid plan, GENESIS_INVALID for invalid timings, CONFIG_INVALID when a file exists, STORAGE_FAILED
 */
export async function createNetwork(options: NetworkOptions): Promise<NetworkFiles> {
  checkPlan(options.network, options.clusters, options)
  checkLinksPlan(options.links ?? {}, options.clusters)
  const folder = resolve(options.out)
  const now = options.now ?? Date.now()
  const authority = await generateKeyPair()
  const owners = await Promise.all(options.clusters.map(() => generateKeyPair()))
  const places = await placeNodes(options)
  const clusters = options.clusters.map((plan, at) => keyed(plan, owners[at]!, places, options))
  const createdAt = new Date(now).toISOString()
  const isOnRealHosts = places.some((place) => isClosed(options, place))
  const genesis = newGenesis(
    { network: options.network, createdAt, authorityKey: authority.publicKey, clusters, isOnRealHosts },
    options,
  )
  const text = genesisText(genesis)
  const keyText = await exportPrivateJwk(authority)

  const files: FileToWrite[] = [
    { path: 'genesis.json', content: text },
    { path: 'authority/authority.key.json', content: keyText, secret: true },
    ...IGNORED.map(([path, content]) => ({ path: `${path}/.gitignore`, content })),
    ...controlPlane(options, text, keyText),
  ]
  const nodes: NodeFiles[] = []
  const context: Context = { genesis, authorityUrl: options.authorityUrl ?? undefined, clusters: [] }
  for (const [at, { cluster }] of options.clusters.entries()) {
    const owner = owners[at]!
    files.push({ path: `owners/${cluster}.key.pem`, content: await exportPrivatePem(owner), secret: true })
    const own = places.filter((candidate) => candidate.cluster === cluster)
    const urls = own.map((place) => apiUrlOf(place.addresses.advertise.api, isClosed(options, place)))
    const expiresAt = now + (options.tokensMs ?? YEAR_MS)
    const holder = { cluster, name: 'operator', role: 'operator', issuedAt: now, expiresAt, urls } as const
    context.clusters.push(await signAccess(genesis, holder, (bytes) => signEd25519(owner.privateKey, bytes)))
    for (const place of own) {
      files.push(...(await nodeFiles(options, place, places.map(listed), { owner, genesisText: text, now })))
      nodes.push(describeNode(folder, place))
    }
  }
  files.push({ path: CONTEXT_FILE, content: contextText(context), secret: true })
  writeNewFiles(folder, [...files, ...(options.moreFiles ?? [])])
  return {
    folder,
    genesis,
    genesisFile: join(folder, 'genesis.json'),
    context,
    contextFile: join(folder, CONTEXT_FILE),
    authorityKeyFile: join(folder, 'authority/authority.key.json'),
    owners: options.clusters.map(({ cluster }) => ({
      cluster: cluster as ClusterId,
      keyFile: join(folder, `owners/${cluster}.key.pem`),
    })),
    nodes,
  }
}

/** A member that is not in genesis, with all its keys on this machine. */
export interface NewcomerFiles {
  readonly member: GenesisCluster
  readonly nodeKeys: readonly PublicKey[]
  readonly ownerKeyFile: string
  readonly nodes: readonly NodeFiles[]
}

/**
 * Adds the owner key and the node folders of a further member to the folder of a network. Its nodes know only genesis and the given peers.
 * @throws BatonError CONFIG_INVALID when a file exists, STORAGE_FAILED
 */
export async function createNewcomer(
  { folder, genesis, nodes: known }: Pick<NetworkFiles, 'folder' | 'genesis' | 'nodes'>,
  plan: ClusterPlan,
  terms: Pick<NetworkOptions, 'addressOf' | 'authorityUrl' | 'settings' | 'preset' | 'policy'>,
): Promise<NewcomerFiles> {
  const owner = await generateKeyPair()
  const places = await placeNodes({ ...terms, clusters: [plan] })
  const peers = [...known, ...places.map(listed)]
  const options = { ...terms, network: genesis.network }
  const signer = { owner, genesisText: genesisText(genesis), now: Date.now() }
  const ofNodes = await Promise.all(places.map((place) => nodeFiles(options, place, peers, signer)))
  const path = `owners/${plan.cluster}.key.pem`
  writeNewFiles(folder, [{ path, content: await exportPrivatePem(owner), secret: true }, ...ofNodes.flat()])
  return {
    member: genesisCluster(keyed(plan, owner, places, terms)),
    nodeKeys: places.map(({ keys }) => keys.publicKey),
    ownerKeyFile: join(folder, path),
    nodes: places.map((place) => describeNode(folder, place)),
  }
}

function keyed(plan: ClusterPlan, owner: KeyPair, places: readonly Place[], terms: ClusterTerms): KeyedCluster {
  const own = places.filter(({ cluster }) => cluster === plan.cluster)
  const nodes = own.map(({ node, keys }) => ({ node, key: keys.publicKey }))
  return { ...plan, ownerKey: owner.publicKey, policy: policyOf(plan.nodes.length, terms), nodes }
}

/** Keeps keys and data out of git. In the folders, because the folder above may have such a file already. */
const IGNORED = [
  ['access', '*\n'],
  ['authority', '*\n'],
  ['owners', '*\n'],
  ['nodes', '*.key.json*\napi.tokens\n*.log\n*/data/\n'],
] as const

function controlPlane(options: NetworkOptions, genesisText: string, keyText: string): FileToWrite[] {
  const { network, authorityUrl, worker, location, jurisdiction, controlPlaneSite: site } = options
  if (worker === undefined || authorityUrl === null) return []
  const files = controlPlaneFiles({ network, authorityUrl, genesisText, worker, site, location, jurisdiction })
  if (localAddressOf(authorityUrl) !== null)
    files.push({ path: '.dev.vars', content: `AUTHORITY_KEY='${keyText.trim()}'\n`, secret: true })
  const secrets = { path: `authority/${SECRETS_FILE}`, content: secretsText(keyText), secret: true }
  return [secrets, ...files.map((file) => ({ ...file, path: `control-plane/${file.path}` }))]
}

interface Place extends NodePlan {
  readonly cluster: string
  readonly founder: boolean
  readonly addresses: ReturnType<AddressOf>
  readonly keys: KeyPair
}

async function placeNodes({
  clusters,
  addressOf,
}: Pick<NetworkOptions, 'clusters' | 'addressOf'>): Promise<readonly Place[]> {
  const flat = clusters.flatMap(({ cluster, nodes }) =>
    nodes.map((plan, at) => ({ ...plan, cluster, founder: at === 0 })),
  )
  return Promise.all(
    flat.map(async (place, index) => ({ ...place, addresses: addressOf(place, index), keys: await generateKeyPair() })),
  )
}

interface ListedPeer {
  readonly node: string
  readonly cluster: string
  readonly peerAddress: string
}

function listed({ node, cluster, addresses }: Place): ListedPeer {
  return { node, cluster, peerAddress: addresses.advertise.peer }
}

async function nodeFiles(
  options: Pick<NetworkOptions, 'network' | 'authorityUrl' | 'settings' | 'links'>,
  place: Place,
  known: readonly ListedPeer[],
  { owner, genesisText, now }: { owner: KeyPair; genesisText: string; now: number },
): Promise<FileToWrite[]> {
  const { network, authorityUrl, links: plan = {} } = options
  const settings = settingsOf(options, place)
  const payload = firstCertificate({ ...place, network, key: place.keys.publicKey }, now, authorityUrl !== null)
  const certificate = await signStatement('certificate', payload, owner.privateKey)
  const peers = known.map(({ node, cluster, peerAddress }) => ({
    node,
    cluster,
    address: peerAddress,
    dialOnly: isDialOnly(plan, cluster),
  }))
  const links = { dialOnly: isDialOnly(plan, place.cluster), relays: plan.relays ?? [] }
  const files = [
    { path: KEY_FILE, content: await exportPrivateJwk(place.keys), secret: true },
    { path: x509FileOf(CERTIFICATE_FILE), content: await createX509(place.keys, certificate) },
    ...publicNodeFiles(genesisText, certificate, { ...place, network, authorityUrl, peers, links, settings }),
  ]
  return files.map((file) => ({ ...file, path: `nodes/${place.node}/${file.path}` }))
}

function settingsOf({ settings = {} }: Pick<NetworkOptions, 'settings'>, { node }: Place): NodeSettings {
  return typeof settings === 'function' ? settings(node) : settings
}

function isClosed(options: NetworkOptions, place: Place): boolean {
  return isApiClosed({ addresses: place.addresses, settings: settingsOf(options, place) })
}

function describeNode(folder: string, place: Place): NodeFiles {
  const own = join(folder, 'nodes', place.node)
  return {
    node: place.node as NodeId,
    cluster: place.cluster as ClusterId,
    site: place.site as SiteId,
    founder: place.founder,
    folder: own,
    configFile: join(own, CONFIG_FILE),
    keyFile: join(own, KEY_FILE),
    certificateFile: join(own, CERTIFICATE_FILE),
    dataFolder: join(own, 'data'),
    peerAddress: place.addresses.advertise.peer,
    apiAddress: place.addresses.advertise.api,
  }
}

export interface LinksPlan {
  /** Names of clusters, or `all`. */
  readonly dialOnly?: readonly string[] | undefined
  /** `host:port` of each. */
  readonly relays?: readonly string[] | undefined
}

/** Which members of a new network only dial, and which relays all nodes use (RL1, RL2). */
function isDialOnly({ dialOnly = [] }: LinksPlan, cluster: string): boolean {
  return dialOnly.includes(cluster) || dialOnly.join() === 'all'
}

/** @throws BatonError BAD_REQUEST */
function checkLinksPlan(plan: LinksPlan, clusters: readonly ClusterPlan[]): void {
  const why = problemOf(
    plan,
    clusters.map(({ cluster }) => cluster),
  )
  if (why !== null) throw new BatonError('BAD_REQUEST', why, { remedy: 'see `baton network init --help`' })
}

function problemOf(plan: LinksPlan, clusters: readonly string[]): string | null {
  const { dialOnly = [], relays = [] } = plan
  const unknown = dialOnly.join() === 'all' ? undefined : dialOnly.find((name) => !clusters.includes(name))
  if (unknown !== undefined) return `--dial-only names ${unknown}, which is not a cluster of this network`
  for (const relay of relays) {
    const address = parseAddress(relay)
    if (address === null) return `--relays "${relay}" ${whyNoAddress(relay)}`
    if (isWildcard(address.host)) return `--relays "${relay}" must be an address that the nodes reach, not a wildcard`
  }
  if (new Set(relays).size < relays.length) return '--relays names a relay twice'
  if (relays.length > LIMITS.relays) return `--relays names ${relays.length} relays, more than ${LIMITS.relays}`
  const closed = clusters.filter((cluster) => isDialOnly(plan, cluster))
  if (closed.length < 2 || relays.length > 0) return null
  return `${closed.join(', ')} only dial, so they need a relay to reach each other: add --relays`
}
