/** The part of `make-data.ts` in which three hosts with a closed API keep the log of a guarded engine. One is fenced and replaced, then all lose power. */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PIECE_BYTES } from '@baton/shared/core/node/log/records/series'
import { rolesIn } from '../e2e/roles.ts'
import { addEngine, openLog, READER, startGuarded } from '../engines/guarded.ts'
import { framed } from '../engines/log-client.ts'
import type { GuardedAnswers } from './answers.ts'
import { baton, FAR_AWAY } from './make-commands.ts'
import { packFolder } from './packed.ts'

/** Nothing may run beside it, because it sets `BATON_CONTEXT`. @param without as for `packFolder` */
export async function keepGuarded(out: string, without: RegExp): Promise<GuardedAnswers['guarded']> {
  const network = await startGuarded({
    clusters: [3],
    majorities: ['c1'],
    policy: { durability: 'required' },
    isApiClosed: true,
    prepare({ folder, nodes }) {
      // No kept configuration has a path of this machine.
      copyFileSync(READER[1]!, join(folder, 'nodes/reader.ts'))
      for (const node of nodes) addEngine(node, ['node', '../reader.ts'])
    },
  })
  try {
    const { genesisFile, owners } = network.files
    const at = (...path: string[]) => join(network.folder, 'files', ...path)
    const owner = ['--cluster', 'c1', '--genesis', genesisFile, '--owner-key', owners[0]!.keyFile]
    mkdirSync(at())
    const client = ['--role', 'client', '--name', 'app', '--expires', FAR_AWAY]
    await baton('operator', 'create', ...owner, ...client, '--out', at('app.token'))

    const { log } = await openLog(network)
    // The checkpoint takes two entries.
    const [checkpoint, later] = [framed('state', Buffer.alloc(PIECE_BYTES, 'x')), framed('', Buffer.from([0, 255]))]
    await log.append(framed('replaced'))
    await log.checkpoint(checkpoint)
    await log.append(later)
    writeFileSync(at('log'), Buffer.concat([checkpoint, later]))

    const { master, standby, ordinary } = await rolesIn(network, 'c1')
    const lost = ordinary[0]!
    const kept = [master, standby].map((node) => network.node(node).files)
    await network.node(lost).kill()
    const token = join(network.folder, 'ann.token')
    await baton('operator', 'create', ...owner, '--role', 'owner', '--name', 'ann', '--expires', '1d', '--out', token)
    process.env.BATON_CONTEXT = join(network.folder, 'ann.context.json')
    await baton('fence', lost, '--yes')
    const remaining = [
      '--config',
      kept[0]!.configFile,
      ...kept.flatMap((one) => ['--url', `https://${one.apiAddress}`]),
    ]
    await baton('node', 'replace', lost, ...owner, ...remaining, '--host', '127.0.0.1', '--out', at('ticket'), '--yes')

    await Promise.all(network.nodes.map((node) => node.kill()))
    for (const { node, folder } of kept) packFolder(folder, join(out, node), without)
    packFolder(at(), join(out, 'files'))
    return { master, standby, lost, at: Date.now() }
  } finally {
    delete process.env.BATON_CONTEXT
    await network.stop()
  }
}
