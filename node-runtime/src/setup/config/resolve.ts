import { dirname, resolve } from 'node:path'
import type { ClusterId, Ms, NodeId, SiteId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Home } from '@baton/shared/core/mastership/home'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { placeOf } from '../../platform/files/writable.ts'
import type { Address } from '../../platform/sockets/address.ts'
import { formatAddress, parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { consensusDefaults } from './consensus-defaults.ts'
import type { KnownMembers } from './known-members.ts'
import { APPLICATION_FILE, type RawConfig } from './schema.ts'
import { timingOf } from './timing.ts'
import type { ApiConfig, EngineConfig, NodeConfig } from './types.ts'

/** Fills in every default. The input has passed the schema and all relations. */
export function resolveConfig(raw: RawConfig, file: string, genesis: Genesis, members: KnownMembers): NodeConfig {
  const folder = dirname(file)
  const own = members.clusters.find(({ cluster }) => cluster === raw.cluster)
  const { cluster, policy, founder } = own ?? members.founders[0]!
  const timing = timingOf({ ...raw, cluster }, members).value
  const peer = parseAddress(raw.listen.peer) as Address
  const api = parseAddress(raw.listen.api) as Address
  const dataFolder = resolve(folder, raw.data)
  return {
    file,
    node: raw.node as NodeId,
    cluster: raw.cluster as ClusterId,
    site: raw.site as SiteId,
    dataFolder,
    genesisFile: resolve(folder, raw.genesis),
    genesis,
    ...(own === undefined && { awaitsAdmission: true }),
    keyFile: resolve(folder, raw.key),
    certificateFile: resolve(folder, raw.certificate),
    listen: { peer, api },
    advertise: {
      peer: raw.advertise?.peer ?? formatAddress(peer),
      api: raw.advertise?.api ?? formatAddress(api),
    },
    links: {
      dialOnly: raw.links?.dialOnly ?? false,
      relays: raw.links?.relays ?? [],
      proxy: raw.links?.proxy ?? false,
    },
    api: { names: raw.api?.names ?? null, files: filesOf(raw.api, folder) },
    authorityUrl: raw.authority?.url.replace(/\/+$/, '') ?? null,
    peers: (raw.peers ?? [])
      .filter(({ node }) => node !== raw.node)
      .map(({ node, cluster, address, dialOnly }) => ({
        node: node as NodeId,
        cluster: cluster as ClusterId,
        address,
        ...(dialOnly ? { dialOnly } : {}),
      })),
    timing: {
      preset: raw.timing?.preset ?? 'genesis',
      heartbeatMs: timing.heartbeatMs as Ms,
      suspectAfterMs: timing.suspectAfterMs as Ms,
      masterTtlMs: timing.masterTtlMs as Ms,
    },
    durability: raw.replication?.durability ?? policy.durability,
    syncReplicas: raw.replication?.syncReplicas ?? policy.syncReplicas,
    priority: raw.election?.priority ?? 100,
    noFailover: raw.election?.noFailover ?? false,
    home: homeOf(raw.election?.home ?? true, founder),
    homeAfterMs: (raw.debug?.homeAfterMs ?? LIMITS.homeAfterMs) as Ms,
    consensus: consensusDefaults(timing.heartbeatMs!, raw.consensus ?? {}),
    consensusSet: raw.consensus ?? {},
    gatherMs: (raw.consensus?.gatherMs ?? LIMITS.gatherMs) as Ms,
    application: genesis.application,
    applicationFile: APPLICATION_FILE.test(raw.application ?? '') ? resolve(folder, raw.application!) : null,
    indexTransactions: raw.index?.transactions ?? 'on-demand',
    fetchHistory: raw.history?.fetch ?? true,
    voteJournal: raw.debug?.voteJournal ?? false,
    injectFsyncMs: (raw.debug?.injectFsyncMs ?? 0) as Ms,
    log: { level: raw.log?.level ?? 'info' },
    alerts:
      raw.alerts === undefined
        ? null
        : { url: raw.alerts.webhook, secret: readText(resolve(folder, raw.alerts.secret)).trim() },
    engine: engineOf(raw.engine, folder, dataFolder),
  }
}

/** The relations have checked that everything which the kind needs is there. */
function engineOf(engine: RawConfig['engine'], folder: string, dataFolder: string): EngineConfig | null {
  if (engine === undefined) return null
  if (engine.kind === 'exec') {
    const { fence, promote, demote, probe, commandMs = 30_000 } = engine
    const commands = { fence: fence!, promote: promote!, demote: demote!, probe: probe! }
    const resolved = Object.entries(commands).map(([name, [program, ...rest]]) => [
      name,
      [programIn(folder, program!), ...rest],
    ])
    return { kind: 'exec', ...(Object.fromEntries(resolved) as typeof commands), commandMs: commandMs as Ms }
  }
  const [program, ...args] = [engine.program ?? 'cometbft'].flat()
  return {
    kind: 'cometbft',
    home: resolve(folder, engine.home!),
    keyFile: placeOf(resolve(folder, engine.key!), resolve(dataFolder, 'validator.key.json')),
    passphraseFile: engine.passphrase === undefined ? null : resolve(folder, engine.passphrase),
    program: programIn(folder, program!),
    ...(args.length === 0 ? {} : { args }),
    remote:
      engine.signer === undefined
        ? null
        : { signer: parseAddress(engine.signer)!, rpc: engine.rpc!.replace(/\/+$/, ''), chain: engine.chain! },
  }
}

/** A name without a folder is looked up in the path of the process. */
function programIn(folder: string, program: string): string {
  return /[/\\]/.test(program) ? resolve(folder, program) : program
}

function filesOf(api: RawConfig['api'], folder: string): ApiConfig['files'] {
  const { names: _, ...files } = api ?? {}
  return Object.fromEntries(Object.entries(files).map(([key, path]) => [key, resolve(folder, path as string)]))
}

function homeOf(said: string | boolean, founder: NodeId): Home | null {
  if (typeof said === 'string') return { site: said as SiteId }
  return said ? { founder } : null
}
