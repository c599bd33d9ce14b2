/** The part of `make-data.ts` in which two members restore their backups and give up the later blocks. Their chain has a module, and stalls at the end. */
import { copyFileSync, cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonClient, generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../e2e/network.ts'
import { operate } from '../e2e/operator.ts'
import type { ContinuedAnswers } from './answers.ts'
import { keepAuthority } from './kept-authority.ts'
import { baton, stopNode, WAIT_MS_MAX } from './make-commands.ts'
import { packFolder } from './packed.ts'

const MODULE = join(import.meta.dirname, '../../../node-runtime/samples/shipments/shipments-1.mjs')
const [KEPT, OTHER] = ['c1-n1', 'c2-n1']
const ARCHIVE = '\n[archive]\nfolder = "../archive"\nevery = "10s"\n'
/** Keeps the chain short. */
const WRITE_PAUSE_MS = 700

/** @param without as for `packFolder` */
export async function keepContinuation(out: string, without: RegExp): Promise<ContinuedAnswers> {
  let plainConfig = ''
  const network = await E2eNetwork.start({
    clusters: [1, 1],
    preset: 'metro',
    policy: { recoverAfterMs: 5_000 },
    module: MODULE,
    prepare({ nodes }) {
      plainConfig = readFileSync(nodes[0]!.configFile, 'utf8')
      for (const { node, configFile } of nodes) {
        const archive = node === KEPT ? ARCHIVE : ''
        writeFileSync(configFile, `application = "${MODULE}"\n${readFileSync(configFile, 'utf8')}${archive}`)
      }
    },
  })
  const { genesis, nodes } = network.files
  const { folder, configFile, apiAddress } = network.node(KEPT).files
  const prover = new BatonClient({ urls: [apiAddress], genesis })
  try {
    const at = (...path: string[]) => join(folder, '..', ...path)
    const [client, pair] = [network.client([KEPT]), await generateKeyPair()]
    const write = (value: string) => client.execute(pair, { kind: 'put', key: 'last', value })
    const archiveAll = async () => {
      const [height, seen] = [await network.agreed(), network.events(KEPT).length]
      await waitFor('the archive', WAIT_MS_MAX, async () => {
        await write('')
        await sleep(WRITE_PAUSE_MS)
        const events = network.events(KEPT).slice(seen)
        return events.some(({ event, to }) => event === 'archived' && Number(to) >= height)
      })
    }
    const [input, key] = [at('submit/input.jsonl'), at('submit/client.key.json')]
    const submit = () => baton('submit', input, '--key', key, '--url', apiAddress)
    mkdirSync(at('submit'))
    writeFileSync(input, `${JSON.stringify({ put: { key: 'lost', value: 'and sent again' } })}\n`)
    await baton('key', 'create', '--out', key)

    await write('')
    await network.agreed()
    for (const one of nodes) await baton('backup', '--config', one.configFile, '--out', at(`backup-${one.node}`))
    await submit()
    copyFileSync(`${input}.progress`, at('submit/before.progress'))
    await archiveAll()

    await Promise.all(network.nodes.map((node) => node.kill()))
    // With its archive, the node would roll forward, and nothing would be lost.
    writeFileSync(configFile, plainConfig)
    await Promise.all(nodes.map(({ node }) => restore(network, node, at(`backup-${node}`))))
    await write('')
    const continuation = await waitFor(
      'the continuation',
      WAIT_MS_MAX,
      async () => (await prover.provenMembers()).continuations[0],
    )
    await submit()
    await stopNode(network, KEPT)
    writeFileSync(configFile, plainConfig + ARCHIVE)
    network.start(KEPT)
    await network.whole()
    await archiveAll()

    await write('overwritten')
    await write('not certified')
    await network.node(OTHER).kill()
    const outcomes = await waitFor('the stall', WAIT_MS_MAX, async () => (await network.status(KEPT))?.outcomes)
    if (outcomes.length === 0) throw new Error('an empty block has come just before the stall: run this again')
    await stopNode(network, KEPT)
    for (const part of [KEPT, 'archive', 'submit']) packFolder(at(part), join(out, part), without)
    await keepAuthority(network, join(out, 'authority'), without)
    return { continuation, outcomes }
  } finally {
    await prover.close()
    await network.stop()
  }
}

async function restore(network: E2eNetwork, node: string, backup: string): Promise<void> {
  const { cluster, dataFolder } = network.node(node).files
  rmSync(dataFolder, { recursive: true })
  cpSync(backup, dataFolder, { recursive: true })
  network.start(node)
  await waitFor(node, WAIT_MS_MAX, async () => (await network.status(node)) !== null)
  const { status, errors } = await operate(network, cluster, 'recovery', 'continue', cluster, '--yes')
  if (status !== 0) throw new Error(errors)
}
