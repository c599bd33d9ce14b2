/**
 * ID3: a new host becomes a node of a running network. Every step first checks what exists, so that joining can be repeated after a crash at any
 * point: the key is made once, its certificate is made once, and the authority counts one use of the join token.
 */

import { existsSync, readFileSync } from 'node:fs'
import { isIPv6 } from 'node:net'
import { join as joinPath, resolve } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk, exportPrivatePem, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import { isName, type Jws, type NodeId, type SiteId, type UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { presentClusters } from '@baton/shared/core/membership/standing'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { certificateExpired, peekCertificate, verifyChain } from '@baton/shared/trust/certificate-chain'
import { type OpenedJoinToken, readJoinToken } from '@baton/shared/trust/join-token-text'
import { signStatement } from '@baton/shared/trust/statements'
import { askEngineSettings } from '../../daemon/engines/engine-settings.ts'
import { systemClock } from '../../platform/clock.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import type { FileToWrite } from '../../platform/files/write-files.ts'
import { systemdUnit } from '../../platform/program/systemd-unit.ts'
import { formatAddress, isLoopback } from '../../platform/sockets/address.ts'
import type { EngineTable } from '../../setup/config/engine-table.ts'
import { readGenesis } from '../../setup/config/genesis-file.ts'
import { signAsNode } from '../../setup/identity/access-token.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import { IdentityClient, type ListedNode } from '../../setup/identity/identity-client.ts'
import { readKeyFile } from '../../setup/identity/key-file.ts'
import { askNotices, keepNotices } from '../../setup/identity/known-notices.ts'
import { ensureX509File } from '../../setup/identity/x509-file.ts'
import type { NodeAddresses } from './addresses.ts'
import { configText, isApiClosed, type NodeSettings, TOKENS_FILE, VALIDATOR_HISTORY } from './config-text.ts'
import { checkMayJoin } from './fixed-arbiter-nodes.ts'
import { hostOption } from './host-option.ts'
import { listedPeers } from './listed-peers.ts'

export interface JoinOptions {
  readonly token: string
  /** Folder of the node. */
  readonly folder: string
  readonly node?: string
  readonly site?: string
  readonly addresses: NodeAddresses
  readonly priority: number
  readonly settings?: NodeSettings
  /** Wall clock; default `Date.now`. */
  readonly now?: () => number
}

export interface Joined {
  readonly node: NodeId
  readonly cluster: string
  readonly site: SiteId
  readonly folder: string
  readonly configFile: string
  readonly expiresAt: UnixMs
  readonly usesLeft: number | null
  /** How many names of nodes its cluster has used, with this one. */
  readonly namesUsed: number
  /** The engine of the cluster, as a new configuration has it. Null: there is none. Undefined: no node of the cluster has told. */
  readonly engine: EngineTable | null | undefined
}

const VALID_MS = 365 * 24 * 3_600_000

/**
 * Writes a folder that `baton run` can start from.
 * @throws BatonError TOKEN_INVALID, TOKEN_EXPIRED, TOKEN_USED_UP, NODE_EXISTS, GENESIS_INVALID, BAD_REQUEST, IDENTITY_INVALID, UNREACHABLE,
 *   STORAGE_FAILED
 */
export async function joinNetwork(options: JoinOptions): Promise<Joined> {
  const opened = await readJoinToken(options.token)
  if (!opened.ok) throw new BatonError(opened.code, opened.why)
  const token = opened.value
  const folder = resolve(options.folder)
  const { node, site } = namesOf(options, token)
  const client = new IdentityClient(token.authority, token.token.network)
  const genesis = await fetchGenesis(client, token)
  const { trust, statements } = await askNotices(client, genesis)
  checkMayJoin(trust, token.token.cluster)
  createFolder(folder)
  keepGenesis(joinPath(folder, 'genesis.json'), genesis)
  const keys = await ensureKey(joinPath(folder, 'node.key.json'))
  const certificateFile = joinPath(folder, 'node.certificate.jws')
  const certificate = await ensureCertificate(certificateFile, { genesis: trust, token, keys, node, site }, options.now)
  const { cluster, network } = token.token
  const request = await signStatement(
    'joinRequest',
    { network, cluster, node, certificate, at: (options.now ?? Date.now)() as UnixMs },
    keys.privateKey,
  )
  const { usesLeft } = await client.join(cluster, request)
  const tls = { key: await exportPrivatePem(keys), cert: await ensureX509File(certificateFile, certificate, keys) }
  const present = presentClusters(trust).map((each) => each.cluster)
  const sign = () => signAsNode(genesis, { keys, certificateJws: certificate })
  const reader = new IdentityClient(token.authority, network, { sign })
  const known = (await Promise.all(present.map((each) => reader.nodes(each)))).flat()
  await keepNotices(genesis, joinPath(folder, 'data'), statements)
  const admission = {
    genesis: trust,
    self: node,
    clock: systemClock,
    objection: () => null,
    clusterOf: () => undefined,
  }
  const ofCluster = known.filter((each) => each.cluster === cluster && each.node !== node && !each.revoked)
  const engine = await askEngineSettings(ofCluster, folder, { tls, admission })
  const isOfValidator = engine?.kind === 'cometbft' && present.length === 1
  writeConfig(
    folder,
    {
      ...options,
      settings: {
        ...(engine ? { engine } : {}),
        ...(isOfValidator && { history: VALIDATOR_HISTORY }),
        ...options.settings,
      },
    },
    { genesis, token, node, site, known, present },
  )
  const read = peekCertificate(certificate)
  if (!read.ok) throw new BatonError(read.code, read.why)
  const configFile = joinPath(folder, 'baton.toml')
  const namesUsed = 1 + known.filter((each) => each.cluster === cluster && each.node !== node).length
  return { node, cluster, site, folder, configFile, expiresAt: read.value.expiresAt, usesLeft, namesUsed, engine }
}

function namesOf({ node, site }: JoinOptions, { token }: OpenedJoinToken): { node: NodeId; site: SiteId } {
  const named = pick('node', node, token.node)
  const placed = pick('site', site, token.site)
  return { node: named as NodeId, site: placed as SiteId }
}

function pick(what: 'node' | 'site', given: string | undefined, allowed: string | undefined): string {
  const name = given ?? allowed
  if (name === undefined) throw new BatonError('BAD_REQUEST', `the join token does not name the ${what}: add --${what}`)
  if (!isName(name)) {
    throw new BatonError('BAD_REQUEST', `"${name}" is not a name: 1 to 63 lower-case letters, digits and inner hyphens`)
  }
  if (allowed === undefined || allowed === name) return name
  throw new BatonError('TOKEN_INVALID', `the join token is for ${what} ${allowed}, not ${name}`)
}

/** Accepts the authority's genesis document only if it has the hash in the join token, which the owner computed from its own file. */
async function fetchGenesis(client: IdentityClient, token: OpenedJoinToken): Promise<Genesis> {
  const genesis = await client.genesis()
  if (genesisHash(sha256, genesis) === token.genesis && genesis.network === token.token.network) return genesis
  throw new BatonError(
    'GENESIS_INVALID',
    `the genesis document of ${token.authority} is not the one that the join token names`,
    {
      remedy:
        'let the owner make a join token with the genesis.json of this network and the address of its control plane',
    },
  )
}

function createFolder(folder: string): void {
  try {
    makeFolder(folder, 0o755)
  } catch (error) {
    throw new BatonError('STORAGE_FAILED', `${folder} cannot be created: ${reasonOf(error)}`, { cause: error })
  }
}

function keepGenesis(file: string, genesis: Genesis): void {
  if (!existsSync(file)) {
    replaceFile(file, `${JSON.stringify(genesis, null, 2)}\n`)
    return
  }
  // An editor may have saved it with other line ends.
  const kept = readGenesis(file)
  if (!kept.ok) throw kept.error
  if (genesisHash(sha256, kept.value) === genesisHash(sha256, genesis)) return
  throw new BatonError('GENESIS_INVALID', `${file} belongs to another network: this is the folder of another node`, {
    remedy: 'choose another folder with --data',
  })
}

/** Creates the private key once, with mode 0600, and syncs it to disk before its public key is sent (ID2). */
async function ensureKey(file: string): Promise<KeyPair> {
  if (existsSync(file)) return readKeyFile(file)
  const pair = await generateKeyPair()
  replaceFile(file, await exportPrivateJwk(pair), true)
  return pair
}

interface Wanted {
  /** With the current owner keys. */
  readonly genesis: Trust
  readonly token: OpenedJoinToken
  readonly keys: KeyPair
  readonly node: NodeId
  readonly site: SiteId
}

/** Returns the stored certificate if it fits; otherwise signs a new one with the key of the join token. */
async function ensureCertificate(file: string, wanted: Wanted, now: () => number = Date.now): Promise<Jws> {
  const { genesis, token, keys, node, site } = wanted
  const at = Math.max(now(), token.token.issuedAt) as UnixMs
  const stored = existsSync(file) ? (readFileSync(file, 'utf8').trim() as Jws) : null
  if (stored !== null) {
    const chain = await verifyChain(genesis, stored)
    if (chain.ok && !certificateExpired(chain.value.certificate, at)) {
      const { certificate, token: under } = chain.value
      const same = certificate.node === node && certificate.site === site && certificate.key === keys.publicKey
      // Signed by the owner, or under this join token: an earlier join token may be used up.
      if (same && (under === null || under.id === token.token.id)) return stored
    }
  }
  if (at >= token.token.expiresAt) {
    throw new BatonError('TOKEN_EXPIRED', `the join token expired at ${isoDate(token.token.expiresAt)}`)
  }
  const { network, cluster } = token.token
  const payload = { network, cluster, node, key: keys.publicKey, site, issuedAt: at, token: token.statement }
  const expiresAt = (at + VALID_MS) as UnixMs
  const certificate = await signStatement('certificate', { ...payload, expiresAt }, token.keys.privateKey)
  const chain = await verifyChain(genesis, certificate)
  if (!chain.ok) throw new BatonError(chain.code, chain.why)
  replaceFile(file, certificate)
  return certificate
}

/** Writes only files that do not exist, to keep an operator's changes. */
function writeConfig(
  folder: string,
  { addresses, priority, settings = {} }: JoinOptions,
  {
    genesis,
    token,
    node,
    site,
    known,
    present,
  }: Pick<Wanted, 'genesis' | 'token' | 'node' | 'site'> & { known: readonly ListedNode[]; present: readonly string[] },
): void {
  const { cluster } = token.token
  const others = known.filter((each) => each.node !== node && !each.revoked)
  const listed = others.map((each) => ({ node: each.node, cluster: each.cluster, address: each.peerAddress }))
  const own = [
    ...listed.filter((each) => each.cluster === cluster),
    { node, cluster, address: addresses.advertise.peer },
  ]
  const founders = genesis.clusters.filter((one) => one.cluster !== cluster && present.includes(one.cluster))
  const peers = [
    ...own,
    ...listedPeers(
      listed.filter((each) => each.cluster !== cluster),
      own,
      founders,
    ),
  ]
  const authorityUrl = token.authority
  const config = configText({
    network: genesis.network,
    node,
    cluster,
    site,
    priority,
    addresses,
    authorityUrl,
    peers,
    settings,
  })
  const files: readonly FileToWrite[] = [
    { path: 'baton.service', content: systemdUnit(genesis.network, node) },
    ...(isApiClosed({ addresses, settings }) ? [TOKENS_FILE] : []),
    // Written last: a folder with a configuration is complete.
    { path: 'baton.toml', content: config },
  ]
  for (const { path, content, secret } of files) {
    const file = joinPath(folder, path)
    if (!existsSync(file)) replaceFile(file, content, secret)
  }
}

/**
 * Addresses on one host name: peers on `basePort`, clients on the next port. The node listens on every interface, but only on loopback if the host is a
 * loopback address.
 * @throws BatonError BAD_REQUEST
 */
export function joinAddresses(typed: string, basePort: number): NodeAddresses {
  const host = hostOption(typed)
  if (basePort > 65_534) throw new BatonError('BAD_REQUEST', `--base-port ${basePort} must be at most 65534`)
  const everywhere = isIPv6(host) ? '::' : '0.0.0.0'
  const listenHost = isLoopback(host) ? host : everywhere
  const at = (name: string) => ({
    peer: formatAddress({ host: name, port: basePort }),
    api: formatAddress({ host: name, port: basePort + 1 }),
  })
  return { listen: at(listenHost), advertise: at(host) }
}
