/** `baton cometbft init`: writes a cluster for a validator that runs already, and changes nothing in that validator's folder. */

import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { checkProgram } from '../../daemon/engines/cometbft/check-setup.ts'
import { homeAt } from '../../daemon/engines/cometbft/home.ts'
import { ENGINE_FILES } from '../../daemon/engines/cometbft/kind.ts'
import { type NewHome, newHomes } from '../../daemon/engines/cometbft/new-home.ts'
import { ownKeyIn } from '../../daemon/engines/cometbft/own-signer.ts'
import { bundledWorker } from '../../operator/control-plane/bundled-worker.ts'
import { hostOption } from '../../operator/network/host-option.ts'
import { createNetwork, type NetworkFiles } from '../../operator/network/init.ts'
import { type NewFile, writeNewFiles } from '../../platform/files/write-files.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { outOfReach } from '../../platform/program/unit-reach.ts'
import type { Address } from '../../platform/sockets/address.ts'
import { formatAddress, isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { formatTable } from '../../platform/text/table.ts'
import { signOperatorToken } from '../../setup/identity/operator-token.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import type { Options } from './commands.ts'

export type CometbftInitOptions = Options['cometbft']['init']

const CLUSTER = 'validator'
const TOKEN = 'operator.token'
const FIRST_PORT = 7100
/** Baton's peers and API, then the peers, RPC and application of CometBFT. */
const PORTS = 5
/** MJ1 */
const OWN_ARBITER_FROM = 3

/** @param named folder of the validator @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function cometbftInit(named: string, options: CometbftInitOptions): Promise<void> {
  const hosts = hostsOf(options.hosts)
  const authorityUrl = options.authorityUrl === undefined ? null : authorityUrlOf(options.authorityUrl)
  if (authorityUrl === null && hosts.length < OWN_ARBITER_FROM) {
    throw new BatonError('BAD_REQUEST', `${hosts.length} hosts cannot decide by a majority which of them votes`, {
      remedy: 'name a third host, or a control plane with --authority-url',
    })
  }
  const old = homeAt(resolve(named))
  const key = ownKeyIn(old)
  const missing = [old.configFile, old.genesisFile].find((file) => !existsSync(file))
  if (missing !== undefined)
    throw new BatonError('BAD_REQUEST', `there is no ${missing}`, {
      remedy: 'name the folder in which the validator runs',
    })
  const program = options.program.includes('/') ? resolve(options.program) : options.program
  checkProgram(program)

  const nodes = hosts.map(({ host, port }, at) => {
    const listenHost = isLoopback(host) ? host : host.includes(':') ? '::' : '0.0.0.0'
    return { name: `n${at + 1}`, host, port, listenHost, peer: { host, port: port + 2 } }
  })
  const homes = newHomes(old, hosts[0]!.host, nodes)
  const inNode = (at: number, file: NewFile, folder = '') => ({
    ...file,
    path: join('nodes', nodes[at]!.name, folder, file.path),
  })
  const files = await createNetwork({
    network: CLUSTER,
    out: options.out,
    clusters: [
      {
        cluster: CLUSTER,
        nodes: nodes.map(({ name }, at) => ({ node: name, site: name, priority: nodes.length - at })),
        arbiter: hosts.length < OWN_ARBITER_FROM ? 'edge' : 'majority',
      },
    ],
    addressOf(_, at) {
      const { host, listenHost, port } = nodes[at]!
      const on = (name: string) => ({
        peer: formatAddress({ host: name, port }),
        api: formatAddress({ host: name, port: port + 1 }),
      })
      return { listen: on(listenHost), advertise: on(host) }
    },
    authorityUrl,
    ...(authorityUrl === null ? {} : { worker: await bundledWorker() }),
    preset: options.preset,
    // SG9. Two hosts would stop voting with either of them.
    policy: { durability: hosts.length < OWN_ARBITER_FROM ? 'preferred' : 'required' },
    settings: { engine: { kind: 'cometbft', program, ...ENGINE_FILES } },
    moreFiles: [
      ...homes.flatMap((home, at) => home.files.map((file) => inNode(at, file, ENGINE_FILES.home))),
      inNode(0, { path: ENGINE_FILES.key, content: key, secret: true }),
    ],
  })
  await writeToken(files)
  const { folder } = files.nodes[0]!
  const warnings = outOfReach(folder, { program, folder: join(folder, ENGINE_FILES.home) })
  if (options.json !== true) return print(nextSteps(files, homes, old.folder, program, authorityUrl, warnings))
  printJson({
    folder: files.folder,
    token: join(files.folder, 'owners', TOKEN),
    nodes: files.nodes.map(({ node, configFile, peerAddress, apiAddress }, at) => {
      return { node, config: configFile, peer: peerAddress, api: apiAddress, engineId: homes[at]!.id }
    }),
    warnings,
  })
}

function hostsOf(typed: readonly string[]): readonly Address[] {
  const refuse = (why: string) =>
    new BatonError('BAD_REQUEST', `--hosts ${why}`, {
      remedy: `name the validator's host first. Each node needs ${PORTS} ports, from ${FIRST_PORT} on, or from that of HOST:PORT`,
    })
  if (typed.length < 2) throw refuse('needs at least two hosts')
  const hosts = typed.map((text) => {
    const { host, port } = parseAddress(text) ?? { host: text, port: FIRST_PORT }
    if (port < 1 || port + PORTS > 65_536) throw refuse(`has the port ${port}`)
    return { host: hostOption(host), port }
  })
  for (const [at, { host, port }] of hosts.entries()) {
    const overlaps = hosts.slice(0, at).some((other) => other.host === host && Math.abs(other.port - port) < PORTS)
    if (overlaps) throw refuse(`names the same ports of ${host} twice`)
  }
  return hosts
}

async function writeToken({ folder, genesis, owners }: NetworkFiles): Promise<void> {
  const issuedAt = Date.now()
  const asked = {
    cluster: CLUSTER,
    name: 'operator',
    role: 'operator',
    issuedAt,
    expiresAt: issuedAt + LIMITS.certificateMs,
  } as const
  const { token } = await signOperatorToken(
    genesis,
    asked,
    await ownerSigner({ ownerKey: owners[0]!.keyFile }),
    undefined,
  )
  writeNewFiles(join(folder, 'owners'), [{ path: TOKEN, content: `${token}\n`, secret: true }])
}

function nextSteps(
  { folder: absolute, nodes }: NetworkFiles,
  homes: readonly NewHome[],
  old: string,
  program: string,
  authorityUrl: string | null,
  warnings: readonly string[],
): string {
  const folder = relative(process.cwd(), absolute) || '.'
  const inFolder = (path: string) => shellWord(`${folder}/${path}`)
  const first = nodes[0]!
  const applications = homes.flatMap(({ application }, at) =>
    application === null ? [] : `${nodes[at]!.node} at ${application}`,
  )
  const steps = [
    authorityUrl !== null &&
      `Start the control plane, here or at Cloudflare:\n  baton control-plane run ${inFolder('control-plane')} --authority-key ${inFolder('authority/authority.key.json')}`,
    `Install ${program} on every host.${warnings.map((warning) => `\n  warning: ${warning}`).join('')}`,
    applications.length > 0 && `Run an application of its own beside each node: ${applications.join(', ')}.`,
    'If the validator has sentries, add the ids above to their private_peer_ids and unconditional_peer_ids, and set allow_duplicate_ip.',
    `Copy each folder of ${folder}/nodes/ to its host, and start it as its baton.service says. That of ${first.node} has the validator's key.\nOn a long chain, first unpack a snapshot into its ${ENGINE_FILES.home}/data.`,
    `Wait until this reports no engine-behind. It reports signs-nothing as long as the old validator votes.\n  baton status --url ${first.apiAddress}`,
    `On the host of ${first.node}, as root:\n  baton cometbft adopt ${shellWord(old)} --config /var/lib/baton/${first.node}/baton.toml\nIf another node is master, first:\n  baton switchover ${CLUSTER} --to ${first.node} --authority-url ${shellWord(authorityUrl ?? `http://${first.apiAddress}`)} --token ${inFolder(`owners/${TOKEN}`)}`,
    `Disable the service of the old validator. Keep ${folder}/owners/ offline, and delete ${folder}/nodes/.`,
  ].filter((step) => step !== false)
  const rows = nodes.map(({ node, peerAddress }, at) => [node, peerAddress, homes[at]!.id])
  return [
    `A cluster for the validator of ${old} is written to ${folder}/. The validator is unchanged.`,
    '',
    formatTable([['NODE', 'ADDRESS', 'COMETBFT ID'], ...rows]),
    '',
    'Next:',
    ...steps.map((step, at) => `  ${at + 1}. ${step.replaceAll('\n', '\n     ')}`),
  ].join('\n')
}
