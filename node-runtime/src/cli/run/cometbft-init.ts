/**
 * `baton cometbft init`: writes the folders of a cluster for an existing validator. It changes nothing in that
 * validator's own folder.
 */

import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { ADAPTIVE_SYNC, checkRequests, LIBP2P } from '../../daemon/engines/cometbft/chain-support.ts'
import { checkProgram } from '../../daemon/engines/cometbft/check-setup.ts'
import { DAEMON_UNIT, daemonUnit } from '../../daemon/engines/cometbft/daemon-unit.ts'
import { chainOf, type Home, homeAt } from '../../daemon/engines/cometbft/home.ts'
import { ENGINE_FILES } from '../../daemon/engines/cometbft/kind.ts'
import { CONFIG_PATH, type NewHome, type NewNode, newHomes } from '../../daemon/engines/cometbft/new-home.ts'
import { ADOPTED_SUFFIX } from '../../daemon/engines/cometbft/own-signer.ts'
import { statusOf } from '../../daemon/engines/cometbft/rpc.ts'
import type { NetworkFiles } from '../../operator/network/init.ts'
import { CONTEXT_FILE } from '../../operator/network/new-context.ts'
import { UNATTENDED_MS } from '../../operator/network/node-folder.ts'
import { type NewFile, writeNewFiles } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { outOfReach } from '../../platform/program/unit-reach.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { formatTable } from '../../platform/text/table.ts'
import { checkTrusted, daemonApart, daemonBeside, type Host, hostsOf, PORTS, wayTo } from './cluster-hosts.ts'
import { type InitKey, keyForInit } from './cometbft-init-key.ts'
import type { Options } from './commands.ts'
import { controlPlaneFor, nodeNameAt, writeEngineCluster } from './engine-cluster.ts'

export type CometbftInitOptions = Options['cometbft']['init']

const CLUSTER = 'validator'
const TOKEN = 'operator.token'
const DAEMONS = 'daemons'

/** What `init` has written. The instructions that it prints depend on these values. */
interface Written {
  readonly files: NetworkFiles
  readonly homes: readonly NewHome[]
  readonly old: Home
  readonly key: InitKey
  readonly program: string
  readonly authorityUrl: string | null
  readonly isApart: boolean
  readonly validUntil: number
  readonly tokenId: string
  readonly warnings: readonly string[]
}

/**
 * @param named the validator's CometBFT folder
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED
 */
export async function cometbftInit(named: string, options: CometbftInitOptions): Promise<void> {
  const { hosts, daemons } = layoutOf(options)
  const isApart = options.daemons !== undefined
  const authorityUrl = controlPlaneFor(hosts, options.authorityUrl)
  const old = homeAt(resolve(named))
  const key = await keyForInit(old, options)
  const missing = [old.configFile, old.genesisFile].find((file) => !existsSync(file))
  if (missing !== undefined)
    throw new BatonError('BAD_REQUEST', `there is no ${missing}`, {
      remedy: 'name the folder in which the validator runs',
    })
  const program = options.program.includes('/') ? resolve(options.program) : options.program
  checkProgram(program)
  await checkRequests(program)
  const chain = isApart ? await chainIdOf(old) : null

  const homes = newHomes(old, daemons[0]!.peer.host, daemons)
  const engineOf = (node: string) => {
    const { peer } = daemons.find(({ name }) => name === node)!
    const daemon = chain === null ? { program } : { ...wayTo(peer), chain }
    return { kind: 'cometbft', ...daemon, ...ENGINE_FILES, ...key.settings }
  }
  const now = Date.now()
  const files = await writeEngineCluster({
    name: CLUSTER,
    hosts,
    out: options.out,
    authorityUrl,
    preset: options.preset,
    engineOf,
    moreFiles: [
      ...homes.flatMap((home, at) => filesOfHome(home, daemons[at]!, program)),
      ...(key.text === null
        ? []
        : [{ path: join('nodes', daemons[0]!.name, ENGINE_FILES.key), content: key.text, secret: true }]),
    ],
    now,
  })
  const validUntil = now + UNATTENDED_MS
  const { tokenId = '', operatorToken } = files.context.clusters[0]!
  writeNewFiles(join(files.folder, 'owners'), [{ path: TOKEN, content: `${operatorToken}\n`, secret: true }])
  const { folder } = files.nodes[0]!
  const warnings = [
    ...key.warnings,
    ...(old.syncsAdaptively ? [`the new daemons have blocksync.adaptive_sync turned off: ${ADAPTIVE_SYNC}`] : []),
    ...(old.usesLibp2p ? [`the validator enables p2p.libp2p: ${LIBP2P}`] : []),
    ...(isApart ? [] : outOfReach(folder, { program, folder: join(folder, ENGINE_FILES.home) })),
  ]
  if (options.json !== true)
    return print(nextSteps({ files, homes, old, key, program, authorityUrl, isApart, validUntil, tokenId, warnings }))
  printJson({
    folder: files.folder,
    token: join(files.folder, 'owners', TOKEN),
    context: files.contextFile,
    tokenId,
    address: key.address,
    nodes: files.nodes.map(({ node, configFile, peerAddress, apiAddress }, at) => {
      const daemon = isApart && { daemon: join(files.folder, DAEMONS, node) }
      return { node, config: configFile, peer: peerAddress, api: apiAddress, engineId: homes[at]!.id, ...daemon }
    }),
    validUntil,
    warnings,
  })
}

function layoutOf(options: CometbftInitOptions): { hosts: readonly Host[]; daemons: readonly NewNode[] } {
  const refuse = (why: string, remedy: string) => new BatonError('BAD_REQUEST', why, { remedy })
  if (options.hosts.length < 2) throw refuse('--hosts needs at least two hosts', "name the validator's host first")
  if (options.daemons === undefined) {
    const hosts = hostsOf('--hosts', options.hosts, PORTS.withDaemon)
    return { hosts, daemons: hosts.map((host, at) => daemonBeside(nodeNameAt(at), host)) }
  }
  const hosts = hostsOf('--hosts', options.hosts, PORTS.signer)
  const apart = hostsOf('--daemons', options.daemons, PORTS.daemon, hosts)
  if (apart.length !== hosts.length)
    throw refuse(`--hosts names ${hosts.length}, and --daemons ${apart.length}`, 'name one daemon for each signer')
  checkTrusted(apart, options.trustNetwork)
  return { hosts, daemons: apart.map((host, at) => daemonApart(nodeNameAt(at), host)) }
}

/** Reads the chain id from the genesis, or asks the daemon if the genesis is too large to parse. */
async function chainIdOf(old: Home): Promise<string> {
  const chain = chainOf(old) ?? (old.rpc === null ? null : await statusOf(old.rpc).catch(() => null))?.chain
  if (chain !== undefined) return chain
  throw new BatonError('BAD_REQUEST', `the id of the chain cannot be read from ${old.genesisFile}`, {
    remedy: 'repeat the command while the daemon of that folder runs',
  })
}

function filesOfHome({ files }: NewHome, { name, isApart }: NewNode, program: string): readonly NewFile[] {
  const within = (folder: string) => (file: NewFile) => ({ ...file, path: join(folder, file.path) })
  const inNode = within(join('nodes', name, ENGINE_FILES.home))
  if (isApart !== true) return files.map(inNode)
  const unit = { path: DAEMON_UNIT, content: daemonUnit(program, name) }
  // The signer's host gets a copy of `config.toml`, from which Baton reads the chain's timeouts.
  const settings = files.filter(({ path }) => path === CONFIG_PATH)
  return [...[...files, unit].map(within(join(DAEMONS, name))), ...settings.map(inNode)]
}

function nextSteps({
  files,
  homes,
  old,
  key,
  program,
  authorityUrl,
  isApart,
  validUntil,
  tokenId,
  warnings,
}: Written): string {
  const { folder: absolute, nodes } = files
  const folder = relative(process.cwd(), absolute) || '.'
  const inFolder = (path: string) => shellWord(`${folder}/${path}`)
  const first = nodes[0]!
  const applications = homes.flatMap(({ application }, at) =>
    application === null ? [] : `${nodes[at]!.node} at ${application}`,
  )
  const config = `--config /var/lib/baton/${first.node}/baton.toml`
  const withContext = `BATON_CONTEXT=${inFolder(CONTEXT_FILE)}`
  const switchover = `${withContext} baton switchover ${CLUSTER} --to ${first.node}`
  const adoption =
    isApart || old.signer !== ''
      ? [
          `If another node than ${first.node} is master:\n  ${switchover}`,
          `Stop ${old.signer === '' ? 'the old validator' : 'the old signer on all its hosts'}, and disable its service. Then copy each file with its sign state to the host of ${first.node}. There, as root:\n  baton cometbft adopt --sign-state FILE ${config}`,
        ]
      : [
          `On the host of ${first.node}, as root:\n  baton cometbft adopt ${shellWord(old.folder)} ${config}\nIf another node is master, first:\n  ${switchover}`,
          `Disable the service of the old validator, and move ${shellWord(old.keyFile + ADOPTED_SUFFIX)} to your backup.`,
        ]
  const steps = [
    authorityUrl !== null &&
      `Start the control plane, here or at Cloudflare:\n  baton control-plane run ${inFolder('control-plane')} --authority-key ${inFolder('authority/authority.key.json')}`,
    `Install ${program} on ${isApart ? 'the host of every daemon' : 'every host'}.`,
    applications.length > 0 && `Run an application of its own beside each daemon: ${applications.join(', ')}.`,
    'If the validator has sentries, add the ids above to their private_peer_ids and unconditional_peer_ids, and set allow_duplicate_ip.',
    `Copy each folder of ${folder}/nodes/ into /var/lib/baton/ on its host.${key.kind === 'whole' ? ` That of ${first.node} has the validator's key.` : ''}${isApart ? '' : `\nOn a long or upgraded chain, unpack a snapshot into its ${ENGINE_FILES.home}/data.`}`,
    isApart &&
      `Copy each folder of ${folder}/${DAEMONS}/ to its host, and start it as its ${DAEMON_UNIT} says.\nOn a long or upgraded chain, first unpack a snapshot into its data.`,
    key.kind === 'shares' &&
      `Split the key where its backup is:\n  baton cometbft split priv_validator_key.json --nodes ${nodes.map(({ node }) => node).join(',')}\nMove each share, or the shard of one cosigner of Horcrux, to its own host. There, as root:\n  baton cometbft add-share FILE --config /var/lib/baton/NODE/baton.toml`,
    key.kind === 'hsm' &&
      'On each host, write the PIN into the file that pin-source names, with mode 0600 and the owner baton, and test the HSM as the user baton:\n  baton config check /var/lib/baton/NODE/baton.toml',
    'Start each node as its baton.service says. With the deb or rpm:\n  systemctl enable --now baton',
    `Wait until this reports no engine-behind. It says NOT ADOPTED while the old signer votes.\n  ${withContext} baton status`,
    ...adoption,
    `Give ${folder}/${CONTEXT_FILE} to those on call. Keep ${folder}/owners/${authorityUrl === null ? ` and ${folder}/authority/` : ''} offline, and delete ${folder}/nodes/${isApart ? ` and ${folder}/${DAEMONS}/` : ''}.`,
  ].filter((step) => step !== false)
  const rows = nodes.map(({ node, peerAddress }, at) => [node, peerAddress, homes[at]!.id])
  return [
    `A cluster for the validator ${key.address} of ${old.folder} is written to ${folder}/. The validator is unchanged.`,
    `Its certificates and the operator's token (id ${tokenId}) end on ${isoDate(validUntil).slice(0, 10)}. The alert certificate-expires pages 30 days before.`,
    ...warnings.map((warning) => `warning: ${warning}`),
    '',
    formatTable([['NODE', 'ADDRESS', 'COMETBFT ID'], ...rows]),
    '',
    'Next:',
    ...steps.map((step, at) => `  ${at + 1}. ${step.replaceAll('\n', '\n     ')}`),
  ].join('\n')
}
