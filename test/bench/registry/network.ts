/** Creates networks with real keys and certificates before anything is measured. Each has its own control plane. */
import { readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportPrivateJwk, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Jws, NetworkId, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import {
  type Genesis,
  type GenesisCluster,
  POLICY_DEFAULTS,
  TIMING_PRESETS,
} from '@baton/shared/formats/genesis/genesis'
import { signStatement } from '@baton/shared/trust/statements'
import { bundledWorker } from '../../../node-runtime/src/operator/control-plane/bundled-worker.ts'
import {
  type LocalAuthority,
  startLocalAuthority,
} from '../../../node-runtime/src/operator/control-plane/local-authority.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'

export const NODES_PER_CLUSTER = 4

export interface Identity {
  readonly network: NetworkId
  readonly cluster: ClusterId
  readonly node: NodeId
  readonly keys: KeyPair
  readonly certificate: Jws
}

export interface Member {
  readonly cluster: GenesisCluster
  /** The founder is first. */
  readonly nodes: readonly Identity[]
  /** The operator token of a viewer, which reads the counters. */
  readonly viewer: Jws
}

export interface MeasuredNetwork {
  readonly genesis: Genesis
  readonly members: readonly Member[]
  readonly authority: LocalAuthority
  readonly databases: string
  /** Starts an empty control plane at the same address. */
  readonly startEmpty: () => Promise<LocalAuthority>
}

const HOUR_MS = 3_600_000

/**
 * A genesis has at most `LIMITS.clusters` clusters, so many nodes need several networks. Each control plane is a
 * separate workerd, because each network has its own deployment.
 */
export async function startNetworks(clusters: number, folder: string): Promise<readonly MeasuredNetwork[]> {
  const count = Math.ceil(clusters / LIMITS.clusters)
  const workerScript = join(folder, 'worker.js')
  writeFileSync(workerScript, await bundledWorker())
  const ports = await freePorts(count)
  const networks: MeasuredNetwork[] = []
  for (const [at, port] of ports.entries()) {
    const size = Math.floor(clusters / count) + (at < clusters % count ? 1 : 0)
    networks.push(await startNetwork(`n${at + 1}` as NetworkId, size, { port, workerScript, folder }))
  }
  return networks
}

interface Place {
  readonly port: number
  readonly workerScript: string
  readonly folder: string
}

async function startNetwork(network: NetworkId, size: number, place: Place): Promise<MeasuredNetwork> {
  const key = await generateKeyPair()
  const members = await Promise.all(
    Array.from({ length: size }, (_, at) => makeMember(network, `c${at + 1}` as ClusterId)),
  )
  const genesis: Genesis = {
    format: 'baton-genesis/1',
    network,
    createdAt: new Date().toISOString(),
    authorityKeys: [key.publicKey],
    application: 'ledger',
    heartbeatBlockMs: 10_000,
    clusters: members.map(({ cluster }) => cluster),
  }
  const persistFolder = join(place.folder, network)
  const options = {
    port: place.port,
    persistFolder,
    genesis,
    authorityKeyJwk: await exportPrivateJwk(key),
    workerScript: place.workerScript,
  }
  const authority = await startLocalAuthority(options)
  const startEmpty = () => startLocalAuthority({ ...options, persistFolder: `${persistFolder}-empty` })
  return { genesis, members, authority, startEmpty, databases: join(persistFolder, 'databases') }
}

async function makeMember(network: NetworkId, cluster: ClusterId): Promise<Member> {
  const owner = await generateKeyPair()
  const validity = { issuedAt: Date.now() as UnixMs, expiresAt: (Date.now() + 24 * HOUR_MS) as UnixMs }
  const nodes = Array.from({ length: NODES_PER_CLUSTER }, async (_, at): Promise<Identity> => {
    const keys = await generateKeyPair()
    const named = { network, cluster, node: `${cluster}-n${at + 1}` as NodeId }
    const certified = { ...named, key: keys.publicKey, site: (at % 2 === 0 ? 'x' : 'y') as SiteId, ...validity }
    return { ...named, keys, certificate: await signStatement('certificate', certified, owner.privateKey) }
  })
  const viewer = { network, cluster, name: 'bench', role: 'viewer', id: 'bench', ...validity } as const
  const masterTtlMs = TIMING_PRESETS.lan.masterTtlMs
  return {
    cluster: {
      cluster,
      ownerKeys: [owner.publicKey],
      founder: `${cluster}-n1` as NodeId,
      policy: {
        ...TIMING_PRESETS.lan,
        ...POLICY_DEFAULTS,
        startupGraceMs: 2 * masterTtlMs,
        durability: 'preferred',
        syncReplicas: 1,
      },
    },
    nodes: await Promise.all(nodes),
    viewer: await signStatement('operatorToken', viewer, owner.privateKey),
  }
}

/** The size of all databases of a network, including write-ahead logs. */
export function storedBytes({ databases }: MeasuredNetwork): number {
  const files = readdirSync(databases, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  return files.reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).size, 0)
}
