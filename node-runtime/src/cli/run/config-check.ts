import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { lacksFirstModule, NodeApplications } from '../../daemon/chain/application/node-applications.ts'
import { chooseLibrary, whyNoSodium } from '../../daemon/chain/verifier/libraries.ts'
import { engineKind } from '../../daemon/engines/kinds.ts'
import { openSecrets } from '../../daemon/host/own-secrets.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { boundsText } from '../../operator/status/history-lines.ts'
import { systemClock } from '../../platform/clock.ts'
import { whyNotWritable } from '../../platform/files/writable.ts'
import { memoryBudget } from '../../platform/memory-budget.ts'
import { type OutputOptions, print, printJson } from '../../platform/program/command-io.ts'
import { isLoopback } from '../../platform/sockets/address.ts'
import { nodeFiles } from '../../platform/sockets/open-files.ts'
import { formatDuration } from '../../platform/text/duration.ts'
import { readText } from '../../platform/text/read-text.ts'
import { whyOutOfDate } from '../../setup/config/pem.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { checkExpiry, type ReadIdentity, readIdentity } from '../../setup/identity/load-identity.ts'
import { NodeNotices } from '../../setup/identity/node-notices.ts'

const SHORT_KEEP_MS = 3 * 3_600_000
const END_MS = 1_000

/** HO4: reads what a start reads, with the same code, and writes nothing but `data/wrong-pin*`, around a login to an HSM (SG14). @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID, IDENTITY_INVALID, APPLICATION_INVALID */
export async function configCheck(file: string, { json }: OutputOptions): Promise<void> {
  const loaded = loadConfig(file)
  if (!loaded.ok) throw loaded.error
  const { node, cluster, site, genesis, listen, peers, authorityUrl } = loaded.value
  if (loaded.value.awaitsAdmission) return tellNewcomer(loaded.value, json)
  const { trust } = new NodeNotices({ ...loaded.value, onTaken: () => undefined })
  const identity = await checkIdentity(loaded.value, trust)
  const moduleWarning = await checkApplication(loaded.value)
  const files = nodeFiles(loaded.value)
  const memory = memoryBudget(loaded.value.memory.budgetMiB)
  const { library, refusals } = chooseLibrary()
  const verifier = library?.name ?? 'OpenSSL'
  const warnings = [
    refusals.map((why) => `${why}; ${verifier} verifies signatures, which is slower`),
    identity.ignored ?? [],
    openSecrets(loaded.value.dataFolder).map(({ warning }) => warning),
    files.warning ?? [],
    memory.warning ?? [],
    moduleWarning ?? [],
    hostWarnings(loaded.value),
    await checkEngine(loaded.value),
  ].flat()
  if (json) {
    printJson({
      valid: true,
      file: loaded.value.file,
      node,
      cluster,
      network: genesis.network,
      ...(warnings.length > 0 ? { warnings } : {}),
    })
    return
  }
  print(`${loaded.value.file} is valid: node ${node} of cluster ${cluster} at site ${site}, network ${genesis.network}`)
  print(`  listens on   peers ${listen.peer.host}:${listen.peer.port}, api ${listen.api.host}:${listen.api.port}`)
  print(`  certificate  ${identity.certificateFile}, until ${isoDate(identity.certificate.expiresAt)}`)
  print(`  authority    ${authorityUrl ?? 'none: the nodes decide by a majority'}`)
  for (const line of policyLines(loaded.value, trust)) print(line)
  print(`  blocks       ${keepingText(loaded.value)}`)
  print(`  peers        ${peers.length}`)
  print(
    `  open files   ${files.limit ?? 'no limit'} in this shell: ${Math.min(files.clients, memory.connections)} connections of clients at once`,
  )
  print(`  memory       a budget of ${memory.budgetMiB} MiB (${memory.source})`)
  const noSodium = refusals.length === 0 ? whyNoSodium() : null
  print(`  verifier     ${verifier}${noSodium === null ? '' : `; no libsodium, because ${noSodium}`}`)
  for (const warning of warnings) print(`warning: ${warning}`)
}

/** MB46: its certificate and its policy can be checked only after its first start. */
function tellNewcomer({ file, node, cluster, genesis: { network } }: NodeConfig, json: boolean | undefined): void {
  const warning = `${cluster} is not in genesis, and the data folder has no proof of its admission, so the certificate and the policy are not checked. The node fetches the proof when it starts`
  if (json) printJson({ valid: true, file, node, cluster, network, warnings: [warning] })
  else print(`${file} is valid: node ${node} of cluster ${cluster}, network ${network}\nwarning: ${warning}`)
}

/** PO1: a changed policy in the data folder replaces the values of the file. */
function policyLines(config: NodeConfig, trust: Trust): readonly string[] {
  const change = trust.policyChanges?.get(config.cluster)
  const { heartbeatMs, suspectAfterMs } = change?.policy ?? config.timing
  const { durability, syncReplicas } = change?.policy ?? config
  const origin = change === undefined ? config.timing.preset : `policy ${change.sequence}`
  return [
    `  timing       heartbeat ${heartbeatMs} ms, a silent master is suspected after ${suspectAfterMs} ms (${origin})`,
    `  durability   ${durability}, ${syncReplicas} standby${syncReplicas === 1 ? '' : 's'} in the sync set`,
  ]
}

function keepingText({ retention, archive }: NodeConfig): string {
  const bounds = retention && boundsText(retention)
  return `${bounds === null ? 'all are kept' : `kept: ${bounds}`}${archive === null ? '' : `; archived in ${archive.folder}`}`
}

async function checkIdentity(config: NodeConfig, trust: Trust): Promise<ReadIdentity> {
  const identity = await readIdentity({ ...config, genesis: trust })
  checkExpiry(identity, systemClock.wallNow())
  return identity
}

/** Returns a warning. */
async function checkApplication(config: NodeConfig): Promise<string | null> {
  if (lacksFirstModule(config)) {
    return `this node lacks the module ${config.genesis.module} of genesis. It starts only if a running node of ${config.cluster} has it, or after: baton application install FILE`
  }
  try {
    await NodeApplications.open(config)
    return null
  } finally {
    // The module may have left a timer or a connection, which would keep this command running.
    if (config.applicationFile !== null) setTimeout(() => process.exit(), END_MS).unref()
  }
}

/** The node may run as another user, and starts also with a certificate that its clients refuse. */
function hostWarnings(config: NodeConfig): readonly string[] {
  const { dataFolder } = config
  const certificate = config.api.makesCertificate ? undefined : config.api.files.certificate
  const locked = whyNotWritable(dataFolder)
  const { archive, history } = config
  const keepMs = config.retention?.keepMs ?? Infinity
  const closed = archive && whyNotWritable(archive.folder)
  const late = certificate === undefined ? null : whyOutOfDate(new X509Certificate(readText(certificate)), Date.now())
  const { files } = config.api
  const isOpen = !isLoopback(config.listen.api.host) && !(files.certificate && (files.tokens ?? files.clientAuthority))
  return [
    isOpen ? 'other hosts reach the API, and it lacks TLS or tokens: run baton config secure' : null,
    keepMs < SHORT_KEEP_MS
      ? `history.keep is only ${formatDuration(keepMs)}: "m" means minutes, and six months are "180d"`
      : null,
    locked && `this user cannot write the data folder ${dataFolder}: ${locked}`,
    closed && `this user cannot write the archive folder ${archive?.folder}: ${closed}`,
    archive && !existsSync(dirname(archive.folder))
      ? `there is no ${dirname(archive.folder)}, so the node cannot archive: make that folder, or mount its disk`
      : null,
    history.from === undefined || existsSync(history.from) ? null : `there is no archive in ${history.from}`,
    late && `clients will refuse ${certificate}: ${late}`,
  ].filter((warning) => warning !== null)
}

/** Returns warnings. @throws BatonError CONFIG_INVALID */
async function checkEngine(config: NodeConfig): Promise<readonly string[]> {
  const { engine } = config
  return (engine && (await engineKind(engine).checkHost?.(engine, config))) ?? []
}
