/** `baton cometbft replace-host` (MJ1, ID8): a new host takes the name of a lost arbiter node, whose key then counts no more. */

import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { Jws, NodeId, PublicKey, UnixMs } from '@baton/shared/base/ids'
import { keysOfArbiterNode } from '@baton/shared/trust/arbiter-keys'
import { programOf } from '../../daemon/engines/cometbft/engine.ts'
import { homeAt } from '../../daemon/engines/cometbft/home.ts'
import { ENGINE_FILES } from '../../daemon/engines/cometbft/kind.ts'
import { CONFIG_PATH, homeInPlaceOf } from '../../daemon/engines/cometbft/new-home.ts'
import { refusal } from '../../daemon/engines/cometbft/refusal.ts'
import { TOKENS_FILE } from '../../operator/network/config-text.ts'
import { CERTIFICATE_FILE, CONFIG_FILE, firstCertificate, KEY_FILE } from '../../operator/network/node-folder.ts'
import { DATA_FOLDER, siblingConfigText } from '../../operator/network/sibling-config.ts'
import { type NewFile, writeNewFiles, writeNewFolder } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { confirm } from '../../platform/program/confirm.ts'
import { systemdUnit } from '../../platform/program/systemd-unit.ts'
import { type Address, formatAddress, parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { keepNotices, noticesIn, verifiedNotices } from '../../setup/identity/known-notices.ts'
import { ownerSigner, signAsOwner } from '../../setup/identity/owner-signer.ts'
import { withSource } from '../owner/policy/source.ts'
import { daemonBeside, hostsOf, nodeAddressesOn, PORTS, wayTo } from './cluster-hosts.ts'
import { withEngine } from './cometbft.ts'
import type { Options } from './commands.ts'

type ReplaceOptions = Options['cometbft']['replaceHost']
/** Of a node that remains. */
type Sibling = ReturnType<typeof withEngine>

interface NewEngine {
  /** Keys of `[engine]`. */
  readonly settings: Readonly<Record<string, string>>
  readonly files: readonly NewFile[]
  /** Null: the daemon runs apart, and stays. */
  readonly daemon: { readonly id: string; readonly address: string; readonly lostId: string | null } | null
}

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, IDENTITY_INVALID, UNREACHABLE, STORAGE_FAILED */
export async function replaceHost(name: string, options: ReplaceOptions): Promise<void> {
  const sibling = withEngine(options.config, 'to-come')
  const { genesis, cluster } = sibling
  const node = name as NodeId
  const names = arbiterNodesBeside(sibling, node)
  const host = hostsOf('--host', [options.host], sibling.engine.remote === null ? PORTS.withDaemon : PORTS.signer)[0]!
  const engine = newEngine(sibling, node, host, options.daemon)
  const folder = resolve(options.out ?? node)
  const site = options.site ?? node

  const { urls, notices } = await askRemaining(sibling, node, names.length, options.url)
  if (options.force !== true) await checkIsAway(sibling, node, urls)
  const known = await verifiedNotices(genesis, [
    ...new Set([...(await noticesIn(genesis, options.ownerChanges)).statements, ...notices]),
  ])
  const lostKeys = keysOfArbiterNode(known.trust, cluster, node)
  if (options.json !== true) print(`${node} moves to ${host.host}. Its present host can never take part again.`)
  await confirm(cluster, options.yes, 'repeat the command with --yes')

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
  await writeNewFolder(folder, async (path) => {
    writeNewFiles(path, [
      { path: CONFIG_FILE, content: config },
      { path: 'baton.service', content: systemdUnit(genesis.network, node) },
      { path: 'genesis.json', copyOf: sibling.genesisFile },
      { path: KEY_FILE, content: await exportPrivateJwk(keys), secret: true },
      { path: CERTIFICATE_FILE, content: certificate },
      ...(tokens === undefined ? [] : [{ ...TOKENS_FILE, content: readText(tokens) }]),
      ...engine.files.map((file) => ({ ...file, path: join(ENGINE_FILES.home, file.path) })),
    ])
    await keepNotices(genesis, join(path, DATA_FOLDER), [...known.statements, ...announcements])
  })
  await announce(sibling, urls, announcements, folder)

  const { peer, api } = addresses.advertise
  const { daemon } = engine
  if (options.json === true)
    return printJson({ node, folder, peer, api, engineId: daemon?.id ?? null, lostEngineId: daemon?.lostId ?? null })
  const remaining = names.filter((other) => other !== node).join(' and ')
  print(`The cluster refuses the key of the lost host from now on. The new ${node} is written to ${folder}/.`)
  print(
    "If the lost host had the validator's whole key, whoever reads its disk can still sign as the validator.\n\nNext:",
  )
  for (const [at, step] of nextSteps(sibling, node, engine, { remaining, peer, api }).entries())
    print(`  ${at + 1}. ${step.replaceAll('\n', '\n     ')}`)
}

/** The names of all arbiter nodes. */
function arbiterNodesBeside({ genesis, cluster, node: own, file }: Sibling, lost: NodeId): readonly NodeId[] {
  const names = genesis.clusters.find((one) => one.cluster === cluster)?.arbiter?.members.map(({ node }) => node)
  if (names === undefined) {
    const remedy = 'revoke the lost node (baton node revoke), and let a new one join (baton join)'
    throw refusal(`a control plane decides for ${cluster}, so its nodes need not keep their names`, remedy)
  }
  if (!names.includes(lost)) throw refusal(`${cluster} has no node ${lost}`, `name one of ${names.join(', ')}`)
  if (lost === own) throw refusal(`${file} is that of ${lost}`, 'give --config of a node that remains')
  return names
}

function newEngine({ engine, peers, advertise }: Sibling, node: NodeId, host: Address, typed?: string): NewEngine {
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

async function checkIsAway({ genesis, cluster }: Sibling, lost: NodeId, urls: readonly string[]): Promise<void> {
  for (const url of urls) {
    const seen = await withSource(genesis, { url: [url] }, (node) => node.cluster(cluster))
    if (seen?.nodes.some(({ node, up }) => node === lost && up) !== true) continue
    throw refusal(
      `${lost} still runs, as the node at ${url} hears it: nothing was changed`,
      'check the name, and stop that node. For a host that you cannot stop, add --force',
    )
  }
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
  const about = { network: genesis.network, cluster, reason: `the host of ${node} was replaced` }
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
async function announce({ genesis }: Sibling, url: readonly string[], notices: readonly Jws[], folder: string) {
  try {
    await withSource(genesis, { url }, async (node) => {
      for (const notice of notices) await node.notice(notice)
    })
  } catch (error) {
    throw new BatonError('UNREACHABLE', `the key of the lost host may still count: ${(error as Error).message}`, {
      remedy: `delete ${folder}, and repeat the command`,
      cause: error,
    })
  }
}

function nextSteps(
  { engine }: Sibling,
  node: NodeId,
  { daemon }: NewEngine,
  { remaining, peer, api }: Readonly<Record<'remaining' | 'peer' | 'api', string>>,
): readonly string[] {
  const lostId = daemon?.lostId ?? 'the id of the lost daemon'
  const inPeers =
    daemon === null
      ? ''
      : `\nIn their ${ENGINE_FILES.home}/${CONFIG_PATH}, put ${daemon.id}@${daemon.address} in place of ${lostId} in persistent_peers, and the id alone in private_peer_ids.`
  return [
    daemon !== null &&
      `If the validator has sentries, put ${daemon.id} in place of ${lostId} in their private_peer_ids and unconditional_peer_ids, and restart one after the other.`,
    daemon !== null &&
      `Install ${programOf(engine)} on the new host, as on the others. On a long or upgraded chain, unpack a snapshot into ${ENGINE_FILES.home}/data.`,
    engine.passphraseFile !== null && 'Give the new host a passphrase, in the file that engine.passphrase names.',
    `Move the folder to the new host. Run baton config check baton.toml there, and start it as its baton.service says.`,
    engine.hsm === undefined
      ? 'If the cluster has shares, split the key again, and add the new share on every host: baton cometbft split. That also ends the share of the lost host.\nWith the shards of Horcrux and no backup of the key, add the shard of the lost host on the new one instead. The share on the lost disk then stays valid.'
      : 'Give the new host the HSM and the file with the PIN that engine.key names. Change the PIN that the lost host had.',
    `Wait until this reports no engine-behind:\n  baton status --url ${api}`,
    `For their next start, set the address of ${node} to "${peer}" in the baton.toml of ${remaining}.${inPeers}`,
  ].filter((step) => step !== false)
}
