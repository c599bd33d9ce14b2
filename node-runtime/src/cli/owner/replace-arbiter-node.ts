/** `baton node replace` for an arbiter node (MJ1, ID8): the owner announces a new key, and writes the new host's folder into a ticket. */

import { randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws, NodeId, PublicKey, UnixMs } from '@baton/shared/base/ids'
import { keysOfArbiterNode } from '@baton/shared/trust/arbiter-keys'
import { programOf } from '../../daemon/engines/cometbft/engine.ts'
import { homeAt } from '../../daemon/engines/cometbft/home.ts'
import { ENGINE_FILES, isCometbft } from '../../daemon/engines/cometbft/kind.ts'
import { CONFIG_PATH, homeInPlaceOf } from '../../daemon/engines/cometbft/new-home.ts'
import { refusal } from '../../daemon/engines/cometbft/refusal.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { TOKENS_FILE } from '../../operator/network/config-text.ts'
import { ticketText } from '../../operator/network/host-ticket.ts'
import { CERTIFICATE_FILE, CONFIG_FILE, firstCertificate, KEY_FILE } from '../../operator/network/node-folder.ts'
import { siblingConfigText } from '../../operator/network/sibling-config.ts'
import { type NewFile, writeNewFile } from '../../platform/files/write-files.ts'
import { systemdUnit } from '../../platform/program/systemd-unit.ts'
import { type Address, formatAddress, parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { noticesIn, verifiedNotices } from '../../setup/identity/known-notices.ts'
import { ownerSigner, signAsOwner } from '../../setup/identity/owner-signer.ts'
import { daemonBeside, hostsOf, nodeAddressesOn, PORTS, wayTo } from '../run/cluster-hosts.ts'
import type { Options } from './commands.ts'
import { withSource } from './policy/source.ts'
import { mayReplace, type Replaced, stillRuns } from './replacing.ts'

type ReplaceOptions = Options['node']['replace']
/** The configuration of a node that remains. */
type Sibling = NodeConfig

interface NewEngine {
  /** Keys of `[engine]`. */
  readonly settings: Readonly<Record<string, string>>
  readonly files: readonly NewFile[]
  /** Null: the node starts no CometBFT daemon. */
  readonly daemon: { readonly id: string; readonly address: string; readonly lostId: string | null } | null
}

/** Null after a dry run. @throws BatonError BAD_REQUEST, CONFIG_INVALID, IDENTITY_INVALID, UNREACHABLE, STORAGE_FAILED */
export async function replaceArbiterNode(node: NodeId, options: ReplaceOptions): Promise<Replaced | null> {
  if (options.config === undefined || options.host === undefined)
    throw refusal(
      `${node} is an arbiter node, so its new host cannot ask a control plane for its settings`,
      'add --host with the new host, and --config with the baton.toml of a node that remains, or a copy of it',
    )
  const loaded = loadConfig(options.config, 'to-come')
  if (!loaded.ok) throw loaded.error
  const sibling = loaded.value
  const { genesis, cluster } = sibling
  const names = arbiterNodesBeside(sibling, node)
  const hasDaemon = isCometbft(sibling.engine) && sibling.engine.remote === null
  const host = hostsOf('--host', [options.host], hasDaemon ? PORTS.withDaemon : PORTS.signer)[0]!
  const engine = newEngine(sibling, node, host, options.daemon)

  const { urls, notices } = await askRemaining(sibling, node, names.length, options.url)
  const seen = await Promise.all(urls.map((url) => withSource(genesis, { url: [url] }, (one) => one.cluster(cluster))))
  const lost = seen.flatMap((facts) => facts?.nodes.filter((one) => one.node === node) ?? [])
  if (options.force !== true && lost.some(({ up }) => up)) throw stillRuns(node)
  const site = options.site ?? lost.find((one) => one.site)?.site ?? node
  const known = await verifiedNotices(genesis, [
    ...new Set([...(await noticesIn(genesis, options.ownerChanges)).statements, ...notices]),
  ])
  const lostKeys = keysOfArbiterNode(known.trust, cluster, node)
  if (!(await mayReplace(cluster, node, options))) return null

  const keys = await generateKeyPair()
  const { certificate, announcements } = await signChange(
    sibling,
    { node, site, key: keys.publicKey },
    lostKeys,
    options,
  )
  const addresses = nodeAddressesOn(host)
  const priority = names.length - names.indexOf(node)
  const config = siblingConfigText(sibling, { node, site, priority, addresses, engine: engine.settings })
  const { tokens } = sibling.api.files
  const files = [
    { path: 'baton.service', content: systemdUnit(genesis.network, node) },
    { path: 'genesis.json', content: readText(sibling.genesisFile) },
    { path: KEY_FILE, content: await exportPrivateJwk(keys), secret: true },
    { path: CERTIFICATE_FILE, content: certificate },
    ...(tokens === undefined ? [] : [{ ...TOKENS_FILE, content: readText(tokens) }]),
    ...engine.files.map((file) => ({
      ...('copyOf' in file ? { content: readFileSync(file.copyOf, 'utf8') } : file),
      path: join(ENGINE_FILES.home, file.path),
    })),
    { path: CONFIG_FILE, content: config },
  ]
  const steps = stepsOnHost(sibling, engine)
  const ticket = { node, cluster, host: host.host, files, notices: [...known.statements, ...announcements], steps }
  writeNewFile(options.out, `${ticketText(ticket)}\n`, true)
  await announce(sibling, urls, announcements, options.out)
  const remaining = names.filter((other) => other !== node).join(' and ')
  const { daemon } = engine
  return {
    site,
    host: host.host,
    afterwards: stepsElsewhere(node, engine, remaining, addresses.advertise.peer),
    ...(daemon && { engineId: daemon.id, lostEngineId: daemon.lostId }),
  }
}

/** The names of all arbiter nodes. */
function arbiterNodesBeside({ genesis, cluster, node: own, file }: Sibling, lost: NodeId): readonly NodeId[] {
  const names = genesis.clusters.find((one) => one.cluster === cluster)?.arbiter?.members.map(({ node }) => node) ?? []
  if (!names.includes(lost))
    throw refusal(
      `${cluster} has no arbiter node ${lost}`,
      `give --config of a node of its cluster, and name one of ${names.join(', ')}`,
    )
  if (lost === own) throw refusal(`${file} is that of ${lost}`, 'give --config of a node that remains')
  return names
}

function newEngine({ engine, peers, advertise }: Sibling, node: NodeId, host: Address, typed?: string): NewEngine {
  if (!isCometbft(engine)) return { settings: {}, files: [], daemon: null }
  const home = homeAt(engine.home)
  const paths = engine.hsm === undefined ? ENGINE_FILES : { home: ENGINE_FILES.home }
  if (engine.remote !== null) {
    if (typed === undefined) throw refusal('the daemons run apart from the signers', `name that of ${node} as --daemon`)
    const { signer, rpc } = wayTo(hostsOf('--daemon', [typed], PORTS.daemon)[0]!)
    const files = existsSync(home.configFile)
      ? [{ path: CONFIG_PATH, content: readText(home.configFile), secret: true }]
      : []
    return { settings: { ...paths, signer, rpc }, files, daemon: null }
  }
  if (typed !== undefined) throw refusal('each node starts its own daemon', 'leave out --daemon')
  const missing = [home.configFile, home.genesisFile].find((file) => !existsSync(file))
  if (missing !== undefined) throw refusal(`there is no ${missing}`, 'copy the folder config of that daemon too')
  const before = parseAddress(peers.find((peer) => peer.node === node)?.address ?? '')
  const next = daemonBeside(node, host)
  const lost = before && daemonBeside(node, before).peer
  const { id, files, lostId } = homeInPlaceOf(lost, home, parseAddress(advertise.peer)!.host, next)
  return { settings: paths, files, daemon: { id, lostId, address: formatAddress(next.peer) } }
}

/** Without a majority beside the named node, a mistyped name would take the key of a node that the cluster still needs. */
async function askRemaining(
  { genesis, cluster, peers, advertise, api }: Sibling,
  lost: NodeId,
  size: number,
  typed?: readonly string[],
) {
  const others = peers.filter((peer) => peer.cluster === cluster && peer.node !== lost)
  const asked = [
    ...new Set(
      typed ??
        [advertise.api, ...others.map(({ address }) => nodeAddressesOn(parseAddress(address)!).advertise.api)].map(
          (address) => (api.files.certificate === undefined ? address : `https://${address}`),
        ),
    ),
  ]
  const answers = await Promise.allSettled(
    asked.map((url) => withSource(genesis, { url: [url] }, (node) => node.notices())),
  )
  const urls = asked.filter((_, at) => answers[at]!.status === 'fulfilled')
  if (urls.length > size / 2)
    return { urls, notices: answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : [])) }
  const failures = answers.flatMap((one) => (one.status === 'rejected' ? ` (${(one.reason as Error).message})` : []))
  throw new BatonError(
    'UNREACHABLE',
    `beside ${lost}, only ${urls.length} of the ${size} nodes answer${failures.join('')}: nothing was changed`,
    { remedy: `check that ${lost} is the lost node. Start the others, or give the address of each API with --url` },
  )
}

/** The new key ends the old one as an arbiter. Only the revocation also closes its links, over which it could ask for the validator's key. */
async function signChange(
  { genesis, cluster, authorityUrl }: Sibling,
  next: { readonly node: NodeId; readonly site: string; readonly key: PublicKey },
  lostKeys: readonly PublicKey[],
  options: ReplaceOptions,
): Promise<{ readonly certificate: Jws; readonly announcements: readonly Jws[] }> {
  const { node, key: to } = next
  const [from, now, sign] = [lostKeys.at(-1)!, Date.now() as UnixMs, await ownerSigner(options)]
  const about = { network: genesis.network, cluster, reason: options.reason }
  const change = { ...about, node, sequence: lostKeys.length, from, to, issuedAt: now }
  const subject = { kind: 'node', node, key: from } as const
  const revocation = { ...about, id: toBase64Url(randomBytes(12)), subject, at: now }
  const certified = firstCertificate({ ...about, ...next }, now, authorityUrl !== null)
  return {
    certificate: await signAsOwner(genesis, 'certificate', certified, sign, options.ownerChanges),
    announcements: [
      await signAsOwner(genesis, 'memberKey', change, sign, options.ownerChanges),
      await signAsOwner(genesis, 'revocation', revocation, sign, options.ownerChanges),
    ],
  }
}

/** One node is enough: it tells the others. */
async function announce({ genesis }: Sibling, url: readonly string[], notices: readonly Jws[], file: string) {
  try {
    await withSource(genesis, { url }, async (node) => {
      for (const notice of notices) await node.notice(notice)
    })
  } catch (error) {
    throw new BatonError('UNREACHABLE', `the key of the lost host may still count: ${(error as Error).message}`, {
      remedy: `delete ${file}, and repeat the command`,
      cause: error,
    })
  }
}

function stepsOnHost({ engine }: Sibling, { daemon }: NewEngine): string[] {
  if (engine === null) return []
  if (!isCometbft(engine)) return ['Install the programs that [engine] in baton.toml names, as on the other hosts.']
  return [
    daemon !== null &&
      `Install ${programOf(engine)}, as on the other hosts. On a long or upgraded chain, unpack a snapshot into ${ENGINE_FILES.home}/data.`,
    engine.passphraseFile !== null && 'Give this host a passphrase, in the file that engine.passphrase names.',
    ...(engine.hsm === undefined
      ? [
          'If the cluster has shares, split the key again, and add the new share on every host: baton cometbft split. That also ends the share of the lost host.',
          'With the shards of Horcrux and no backup of the key, add the shard of the lost host here instead. The share on the lost disk then stays valid.',
          "If the lost host had the validator's whole key, whoever reads its disk can still sign as the validator.",
        ]
      : [
          'Give this host the HSM and the file with the PIN that engine.key names. Change the PIN that the lost host had.',
        ]),
  ].filter((step) => step !== false)
}

function stepsElsewhere(node: NodeId, { daemon }: NewEngine, remaining: string, peer: string): readonly string[] {
  const address = `For their next start, set the address of ${node} to "${peer}" in the baton.toml of ${remaining}.`
  if (daemon === null) return [address]
  const lostId = daemon.lostId ?? 'the id of the lost daemon'
  return [
    address,
    `In their ${ENGINE_FILES.home}/${CONFIG_PATH}, put ${daemon.id}@${daemon.address} in place of ${lostId} in persistent_peers, and the id alone in private_peer_ids.`,
    `If the validator has sentries, put ${daemon.id} in place of ${lostId} in their private_peer_ids and unconditional_peer_ids, and restart one after the other.`,
  ]
}
