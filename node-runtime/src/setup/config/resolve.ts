import { dirname, join, resolve } from 'node:path'
import type { Ms, NodeId, SiteId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { Home } from '@baton/shared/core/mastership/home'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { formatAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { API_CERTIFICATE_FILE, type ApiFileKey } from './api-secrets.ts'
import type { EngineSettings } from './engine-table.ts'
import type { KnownMembers } from './known-members.ts'
import { APPLICATION_FILE, type Settings } from './schema.ts'
import { consensusDefaults, resolveTiming } from './timing.ts'

/** Adds what follows from genesis, from other files and from other values. All other keys pass unchanged. The settings have passed all checks. */
export function resolveConfig(
  { data: dataFolder, key: keyFile, certificate: certificateFile, ...settings }: Settings,
  file: string,
  genesis: Genesis,
  members: KnownMembers,
  engines: readonly EngineSettings[],
) {
  const folder = dirname(file)
  const { listen, advertise, application = '', replication, election, consensus, alerts, engine, debug } = settings
  const own = members.clusters.find(({ cluster }) => cluster === settings.cluster)
  const { cluster, policy, founder } = own ?? members.founders[0]!
  const times = resolveTiming({ cluster, timing: settings.timing }, members).value
  const timing = times as Readonly<Record<keyof typeof times, Ms>>
  const { durability = policy.durability, syncReplicas = policy.syncReplicas } = replication
  return {
    ...settings,
    /** The absolute path of baton.toml. */
    file,
    dataFolder,
    keyFile,
    certificateFile,
    genesisFile: settings.genesis,
    genesis,
    ...(own === undefined && {
      /** MB46: the data folder has no proof that the cluster is admitted. What follows from its policy is a placeholder, and the node cannot start. */
      awaitsAdmission: true,
    }),
    application: genesis.application,
    /** Null: the built-in application. */
    applicationFile: APPLICATION_FILE.test(application) ? resolve(folder, application) : null,
    advertise: {
      ...advertise,
      peer: advertise.peer ?? formatAddress(listen.peer),
      api: advertise.api ?? formatAddress(listen.api),
    },
    api: resolveApi(settings.api, dataFolder),
    /** Never contains this node. */
    peers: resolvePeers(settings),
    timing: { ...settings.timing, ...timing, preset: settings.timing.preset ?? 'genesis' },
    replication: { ...replication, durability, syncReplicas },
    /** Where the master of the cluster belongs; null: it stays where it is. */
    home: resolveHome(election.home, founder),
    consensus: { ...consensus, ...consensusDefaults(timing.heartbeatMs, consensus) },
    /** The timeouts that the file sets. The others follow the heartbeat of a changed policy. */
    consensusSet: consensus,
    /** Null: the node keeps all blocks. */
    retention: resolveRetention(settings.history),
    archive: settings.archive === undefined ? null : resolveArchive(settings.archive, settings.history),
    alerts: alerts === undefined ? null : resolveAlerts(alerts),
    engine: engines.find(({ name }) => name === engine?.kind)?.resolve(engine!, { folder, dataFolder }) ?? null,

    // Short names for some keys of tables. A new key needs none.
    authorityUrl: settings.authority?.url ?? null,
    durability,
    syncReplicas,
    priority: election.priority,
    noFailover: election.noFailover,
    gatherMs: consensus.gatherMs,
    indexTransactions: settings.index.transactions,
    fetchHistory: settings.history.fetch,
    voteJournal: debug.voteJournal,
    injectFsyncMs: debug.injectFsyncMs,
    homeAfterMs: debug.homeAfterMs,
  } as const
}

function resolveApi(
  { names, tls, explainProbes, certificate, key, clientAuthority, tokens, ...others }: Settings['api'],
  dataFolder: string,
) {
  const made = tls === true && certificate === undefined ? join(dataFolder, API_CERTIFICATE_FILE) : undefined
  const set = Object.entries({ certificate: certificate ?? made, key: key ?? made, clientAuthority, tokens }).filter(
    ([, file]) => file !== undefined,
  )
  const files: { readonly [Key in ApiFileKey]?: string } = Object.fromEntries(set)
  return {
    ...others,
    names: names ?? null,
    ...(!(explainProbes ?? tls !== true) && { hidesReasons: true }),
    ...(explainProbes === true && { explainsProbes: true }),
    files,
    ...(made !== undefined && { makesCertificate: true }),
  } as const
}

function resolveRetention({ keep, keepSize }: Settings['history']) {
  return (keep ?? keepSize) === null ? null : { keepMs: keep, keepBytes: keepSize }
}

/** A block goes only after its file has ended, so a file is small beside the retention. */
function resolveArchive(
  { folder, from, fileSize, every }: NonNullable<Settings['archive']>,
  { keep, keepSize }: Settings['history'],
) {
  return {
    folder,
    from,
    fileBytes: fileSize ?? Math.min(LIMITS.archiveFileBytes, (keepSize ?? Number.POSITIVE_INFINITY) / 8),
    everyMs: every ?? Math.min(LIMITS.archiveFileMs, (keep ?? Number.POSITIVE_INFINITY) / 2),
  }
}

function resolvePeers({ peers, node: own }: Pick<Settings, 'peers' | 'node'>) {
  const others = peers.filter(({ node }) => node !== own)
  return Object.freeze(others.map(({ dialOnly, ...peer }) => ({ ...peer, ...(dialOnly && { dialOnly }) }) as const))
}

function resolveAlerts({ webhook, secret, ...others }: NonNullable<Settings['alerts']>) {
  return { ...others, url: webhook, secret: readText(secret).trim() } as const
}

function resolveHome(written: SiteId | boolean, founder: NodeId): Home | null {
  if (typeof written === 'string') return { site: written }
  return written ? { founder } : null
}
