/**
 * SG7: a node that joins gets the table `[engine]` from a node of its cluster. The table names programs that the new host will run, so it never passes the
 * control plane: both nodes prove themselves as for a link (ID5).
 */
import { dirname, sep } from 'node:path'
import * as z from 'zod'
import type { TlsIdentity } from '../../platform/sockets/tls-options.ts'
import { type EngineConfig, type EngineTable, engineSchema } from '../../setup/config/engine-table.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import type { ListedNode } from '../../setup/identity/identity-client.ts'
import type { Admission } from '../links/transport/admission.ts'
import { askPeer } from '../links/transport/outbound.ts'
import { NODE_FOLDER, replaceFolder } from './engine-kind.ts'
import { ENGINE_KINDS, engineKind } from './kinds.ts'

const PATH = '/engine-settings'

/** What a running node answers, and only within its cluster. */
export function engineSettingsAnswer(config: Pick<NodeConfig, 'file' | 'cluster' | 'engine'>) {
  return (path: string, from: { readonly cluster: string }): string | null => {
    if (path !== PATH || from.cluster !== config.cluster) return null
    return JSON.stringify({
      engine: config.engine === null ? undefined : tableForJoiner(config.engine, dirname(config.file)),
    })
  }
}

function tableForJoiner(engine: EngineConfig, folder: string): object {
  const file = (path: string) => (path.startsWith(folder + sep) ? `.${path.slice(folder.length)}` : path)
  const command = ([program, ...args]: readonly string[]) => [
    file(program!),
    ...args.map((argument) => replaceFolder(argument, folder, NODE_FOLDER)),
  ]
  return { kind: engine.kind, ...engineKind(engine).tableForJoiner(engine, { file, command }) }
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
  const answers = texts.flatMap((text) => (text === null ? [] : readAnswer(text, folder)))
  return answers.length === 0 ? undefined : (answers.find(({ engine }) => engine !== undefined)?.engine ?? null)
}

/** Empty for settings that this version does not know. */
function readAnswer(text: string, folder: string): readonly { readonly engine?: EngineTable }[] {
  try {
    const placed = (_: string, value: unknown) =>
      typeof value === 'string' ? value.replaceAll(NODE_FOLDER, () => folder) : value
    const answer = z.object({ engine: z.unknown().optional() }).parse(JSON.parse(text, placed))
    if (answer.engine === undefined) return [{}]
    const engine = engineSchema(ENGINE_KINDS, answer.engine).parse(answer.engine)
    return engineKind(engine).schema.safeParse(engine).success ? [{ engine }] : []
  } catch {
    return []
  }
}

/** What the operator must still put on the host, with paths from the folder of the node. */
export function engineSteps(engine: EngineTable): readonly string[] {
  return engineKind(engine).stepsForJoiner(engine)
}
