/**
 * SG7: a node that joins gets the table `[engine]` from a node of its cluster. The table names programs that the new host will run, so it never passes the
 * control plane: both nodes prove themselves as for a link (ID5).
 */
import { dirname, sep } from 'node:path'
import { z } from 'zod'
import { formatAddress, isLoopback } from '../../platform/sockets/address.ts'
import type { TlsIdentity } from '../../platform/sockets/tls-options.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { configSchema } from '../../setup/config/schema.ts'
import type { CometbftConfig, EngineConfig, NodeConfig } from '../../setup/config/types.ts'
import type { ListedNode } from '../../setup/identity/identity-client.ts'
import type { Admission } from '../links/transport/admission.ts'
import { askPeer } from '../links/transport/outbound.ts'

export type EngineTable = NonNullable<z.infer<typeof configSchema>['engine']>

/** Where `baton cometbft init` and `baton join` put the folder and the key, in the folder of a node. */
export const ENGINE_FILES = { home: 'engine', key: 'validator.key.json' } as const
const PATH = '/engine-settings'
const LOOPBACK = '127.0.0.1'
/** Stands for the folder of the node in an argument. */
const FOLDER = '{folder of the node}'
const answerSchema = z.object({ engine: configSchema.shape.engine })

/** What a running node answers, and only within its cluster. */
export function engineSettingsAnswer(config: Pick<NodeConfig, 'file' | 'cluster' | 'engine'>) {
  return (path: string, from: { readonly cluster: string }): string | null => {
    if (path !== PATH || from.cluster !== config.cluster) return null
    return JSON.stringify({
      engine: config.engine === null ? undefined : tableFor(config.engine, dirname(config.file)),
    })
  }
}

/** The settings without what belongs to this node alone. */
function tableFor(engine: EngineConfig, folder: string): EngineTable {
  const file = (path: string) => (path.startsWith(folder + sep) ? `.${path.slice(folder.length)}` : path)
  const argument = (text: string) => {
    const moved = engine.kind === 'cometbft' ? withFolder(text, engine.home, `${FOLDER}/${ENGINE_FILES.home}`) : text
    return withFolder(moved, folder, FOLDER)
  }
  const command = ([program, ...args]: readonly string[]) => [file(program!), ...args.map(argument)]
  if (engine.kind === 'exec') {
    const { kind, fence, promote, demote, probe, commandMs } = engine
    return {
      kind,
      fence: command(fence),
      promote: command(promote),
      demote: command(demote),
      probe: command(probe),
      commandMs,
    }
  }
  const { kind, passphraseFile, program, args = [], remote } = engine
  return {
    kind,
    ...ENGINE_FILES,
    ...(passphraseFile === null ? {} : { passphrase: file(passphraseFile) }),
    ...(remote === null ? { program: command([program, ...args]) } : onOwnHost(remote)),
  }
}

/** Each node needs a process of its own, so the address of one on another host must not be copied. */
function onOwnHost({ signer, rpc, chain }: NonNullable<CometbftConfig['remote']>) {
  const url = new URL(rpc)
  if (!isLoopback(url.hostname)) url.hostname = LOOPBACK
  const host = isLoopback(signer.host) ? signer.host : LOOPBACK
  return { signer: formatAddress({ ...signer, host }), rpc: url.href.replace(/\/$/, ''), chain }
}

/** Replaces whole names only: `/baton/n1` is not in `/baton/n10`. */
function withFolder(text: string, folder: string, other: string): string {
  return text === folder || text.endsWith(`=${folder}`)
    ? text.slice(0, -folder.length) + other
    : text.replaceAll(folder + sep, other + sep)
}

/**
 * @param nodes of the cluster
 * @param folder of the new node
 * @returns null when the nodes that answer have no engine; undefined when none answers
 */
export async function askEngineSettings(
  nodes: readonly ListedNode[],
  folder: string,
  own: { readonly tls: TlsIdentity; readonly admission: Admission },
): Promise<EngineTable | null | undefined> {
  const running = nodes.filter(({ session }) => session === 'open')
  const mastersFirst = running.toSorted((a, b) => Number(b.role === 'master') - Number(a.role === 'master'))
  const signal = new AbortController().signal
  const texts = await Promise.all(
    mastersFirst.map(({ node, cluster, peerAddress }) =>
      askPeer({ ...own, node, peer: { address: peerAddress, cluster }, signal }, PATH),
    ),
  )
  const answers = texts.flatMap((text) => (text === null ? [] : answerIn(text, folder)))
  return answers.length === 0 ? undefined : (answers.find(({ engine }) => engine !== undefined)?.engine ?? null)
}

/** Empty for settings that this version does not know. */
function answerIn(text: string, folder: string): readonly z.infer<typeof answerSchema>[] {
  try {
    const placed = (_: string, value: unknown) =>
      typeof value === 'string' ? value.replaceAll(FOLDER, () => folder) : value
    return [answerSchema.parse(JSON.parse(text, placed))]
  } catch {
    return []
  }
}

/** What the operator must still put on the host, with paths from the folder of the node. */
export function engineSteps(engine: EngineTable): readonly string[] {
  const programsOf = (commands: readonly (string | readonly string[] | undefined)[]) =>
    [...new Set(commands.flatMap((command) => [command ?? []].flat().slice(0, 1)))]
      .map((one) => shellWord(one))
      .join(', ')
  if (engine.kind === 'exec') {
    return [
      `Install ${programsOf([engine.fence, engine.promote, engine.demote, engine.probe])}, with the files that the commands read and the program of the chain.`,
      'Check the commands for names and addresses of the other node.',
    ]
  }
  const words = [engine.program ?? []].flat().map((word) => shellWord(word))
  return [
    engine.signer === undefined
      ? `Install the daemon of the chain, so that this runs: ${words.join(' ')}`
      : `Run a CometBFT process for this node alone, with priv_validator_laddr = "tcp://${engine.signer}", its RPC at ${engine.rpc}, and double_sign_check_height = 0.`,
    `Make ${engine.home}/ the folder of a new node of the chain: with its genesis, its peers and a node key of its own. On a long chain, unpack a snapshot there.`,
    ...(engine.passphrase === undefined
      ? []
      : [`Write a passphrase of at least 16 characters to ${engine.passphrase}, with mode 0600.`]),
    'Do not copy the key of the validator: the node gets it from its cluster.',
  ]
}
