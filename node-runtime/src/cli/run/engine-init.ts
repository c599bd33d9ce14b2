/** `baton engine init`: writes the folders of a cluster that runs one member of any consensus, with its write-ahead log (WL1). */

import { relative, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { CONTEXT_FILE } from '../../operator/network/new-context.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { isLoopback } from '../../platform/sockets/address.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { formatTable } from '../../platform/text/table.ts'
import { resolveProgram } from '../../setup/config/engine-table.ts'
import { hostsOf, PORTS } from './cluster-hosts.ts'
import type { Options } from './commands.ts'
import { controlPlaneFor, writeEngineCluster } from './engine-cluster.ts'

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function engineInit([named, ...args]: string[], options: Options['engine']['init']): Promise<void> {
  const { name, preset, out = name } = options
  if (options.hosts.length < 2) throw new BatonError('BAD_REQUEST', '--hosts needs at least two hosts')
  const hosts = hostsOf('--hosts', options.hosts, PORTS.signer)
  const authorityUrl = controlPlaneFor(hosts, options.authorityUrl)
  const program = resolveProgram(resolve(), named!)
  const probe = options.probe === undefined ? {} : { probe: ['/bin/sh', '-c', options.probe] }
  const engineOf = () => ({ kind: 'guarded', run: [program, ...args], ...probe })
  const files = await writeEngineCluster({ name, hosts, out, authorityUrl, preset, engineOf, now: Date.now() })
  if (options.json === true) {
    const nodes = files.nodes.map(({ node, configFile, peerAddress, apiAddress }) => {
      return { node, config: configFile, peer: peerAddress, api: apiAddress }
    })
    return printJson({ folder: files.folder, context: files.contextFile, nodes })
  }
  const folder = relative(process.cwd(), files.folder) || '.'
  const inFolder = (path: string) => shellWord(`${folder}/${path}`)
  const steps = hosts.every(({ host }) => isLoopback(host))
    ? [`Start the cluster on this machine:\n  baton network run ${shellWord(folder)}`]
    : [
        authorityUrl !== null &&
          `Start the control plane, here or at Cloudflare:\n  baton control-plane run ${inFolder('control-plane')} --authority-key ${inFolder('authority/authority.key.json')}`,
        `Install ${program} on every host. It runs in the folder of its node, as the user baton.`,
        `Copy each folder of ${folder}/nodes/ into /var/lib/baton/ on its host, and start the node as its baton.service says.`,
        `Give ${folder}/${CONTEXT_FILE} to those on call. Keep ${folder}/owners/ and ${folder}/authority/ offline, and delete ${folder}/nodes/.`,
      ].filter((step) => step !== false)
  const check = `Check that the member takes part:\n  BATON_CONTEXT=${inFolder(CONTEXT_FILE)} baton status`
  print(
    [
      `The cluster ${name} is written to ${folder}/. Its master runs ${program}, with the socket of its log in BATON_LOG.`,
      '',
      formatTable([['NODE', 'ADDRESS'], ...files.nodes.map(({ node, peerAddress }) => [node, peerAddress])]),
      '',
      'Next:',
      ...[...steps, check].map((step, at) => `  ${at + 1}. ${step.replaceAll('\n', '\n     ')}`),
    ].join('\n'),
  )
}
