/**
 * Starts the stored nodes and control plane of a release with the present program, writes a record, and prints a `Started` as JSON. Arguments: the version,
 * and an empty folder. Nothing in the stored folders is changed first, so this program needs a network namespace of its own for their ports.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { bundledWorker } from '../../../node-runtime/src/operator/control-plane/bundled-worker.ts'
import { startLocalAuthority } from '../../../node-runtime/src/operator/control-plane/local-authority.ts'
import { Watchdog } from '../../../node-runtime/src/platform/program/watchdog.ts'
import { BatonProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { ANSWERED, RELEASED, unpackPart, unpackReleased } from './folders.ts'

const WAIT_MS_MAX = 90_000
const AHEAD_MS = Number(process.env.BATON_TEST_AHEAD_MS)

/** Gives the Worker the clock that `wrong-clock.ts` gives the nodes. Its alarms ring by the real clock. workerd hangs under libfaketime. */
function withWrongClock(worker: string): string {
  const source = readFileSync(new URL('../e2e/wrong-clock.ts', import.meta.url), 'utf8')
  const clock = stripTypeScriptTypes(source).replace('process.env.BATON_TEST_AHEAD_MS', `${AHEAD_MS}`)
  return `{${clock}}${worker.replaceAll('.setAlarm(', `.setAlarm(${-AHEAD_MS} + `)}`
}

export type Started = Awaited<ReturnType<typeof start>>

async function start(version: string, folder: string) {
  const stored = RELEASED.filter((held) => held.version === version)
  const configs = stored.map((held) => unpackReleased(held, folder))
  const { genesis, authorityUrl } = configs[0]!
  // 0.1.0 had no `control-plane run`. Its network goes on without a control plane.
  const answered = ANSWERED.find((release) => release.version === version)
  if (answered !== undefined) {
    const workerScript = join(folder, 'worker.js')
    writeFileSync(workerScript, withWrongClock(await bundledWorker()))
    await startLocalAuthority({
      port: Number(new URL(authorityUrl!).port),
      persistFolder: join(unpackPart(answered, 'control-plane', folder), 'data'),
      authorityKeyJwk: readFileSync(join(unpackPart(answered, 'keys', folder), 'authority.key.json'), 'utf8'),
      genesis,
      workerScript,
    })
  }
  const nodes = stored.map(({ node }) => {
    const command = ['run', '--config', join(folder, node, 'baton.toml')]
    const options = { logFile: join(folder, `${node}.log`), watchdog: new Watchdog(), onEvent() {}, onDeath() {} }
    return new BatonProcess(node, command, options)
  })
  for (const node of nodes) node.start()
  const clientOf = (...urls: string[]) => new BatonClient({ urls, genesis, retryForMs: WAIT_MS_MAX })
  const urls = configs.map(({ listen }) => `${listen.api.host}:${listen.api.port}`)
  const put = { kind: 'put', key: 'upgraded', value: 'written' } as const
  // The first node of each founder is not stored, so the masters recover for half a minute before they vote.
  const { receipt } = await clientOf(...urls)
    .execute(await generateKeyPair(), put)
    .catch((cause) => Promise.reject(new Error(nodes.flatMap(({ lastLines }) => lastLines).join('\n'), { cause })))

  const found = stored.map(async ({ height }, at) => {
    const client = clientOf(urls[at]!)
    await waitFor('the write on each node', WAIT_MS_MAX, async () => (await client.status()).height >= receipt.height)
    const answers = ['record/upgraded', ...Object.keys(answered?.queries ?? {})].map(
      async (path) => [path, (await client.query(path)).value] as const,
    )
    const queries = Object.fromEntries(await Promise.all(answers))
    const { hash } = await client.provenBlock(height)
    const { lacks } = await verifyFolder(configs[at]!.dataFolder, { genesis, progress() {} })
    return { status: await client.status(), queries, hash, lacks }
  })
  return Promise.all(found)
}

console.log(JSON.stringify(await start(process.argv[2]!, process.argv[3]!)))
// All other processes of the namespace end with this one.
process.exit()
