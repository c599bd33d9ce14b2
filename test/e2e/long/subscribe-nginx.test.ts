/** The stream of blocks of a real node through two real nginx in a row, with the lines of docs/reference/api.md. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { toolEnvironment } from '../../checks/tools.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { temporaryFolder } from '../../unit/adapters/sqlite/temporary-folder.ts'

const manual = readFileSync(join(import.meta.dirname, '../../../docs/reference/api.md'), 'utf8')
const [UNBUFFERED = '', HANDS_ON = ''] = [...manual.matchAll(/```nginx\n(.*?)```/gs)].map(([, lines]) => lines)
let network: E2eNetwork

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [1], preset: 'metro' })
})
afterAll(() => network?.stop())

/** Returns its address. */
async function nginx(upstream: string, lines: string): Promise<string> {
  const folder = temporaryFolder()
  const address = `127.0.0.1:${(await freePorts(1))[0]}`
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`)
  const server = `server { listen ${address}; location / { proxy_pass http://${upstream}; ${lines} } }`
  const config = `daemon off; master_process off; pid pid; events {} http { access_log off; ${temporary.join(' ')} ${server} }`
  writeFileSync(join(folder, 'nginx.conf'), config)
  const env = { PATH: toolEnvironment().PATH }
  const child = spawn('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], { env, stdio: 'inherit' })
  await once(child, 'spawn')
  const ended = once(child, 'exit')
  onTestFinished(async () => void (child.kill() && (await ended)))
  await waitFor('nginx', 30_000, () =>
    fetch(`http://${address}/master`).then(
      ({ ok }) => ok,
      () => false,
    ),
  )
  return address
}

async function clientBehind(inner: string, outer: string): Promise<BatonClient> {
  const urls = [await nginx(await nginx(network.node('c1-n1').files.apiAddress, inner), outer)]
  const client = new BatonClient({ urls, attemptMs: 5_000, retryForMs: 0 })
  onTestFinished(() => client.close())
  return client
}

test.each([
  ['neither buffers', UNBUFFERED, UNBUFFERED],
  ['the inner one hands the header on', HANDS_ON, ''],
])('[API19] each block passes two nginx at once if %s', { timeout: 60_000 }, async (_, inner, outer) => {
  const [client, key] = [await clientBehind(inner, outer), await generateKeyPair()]
  const blocks = client.subscribe({ from: (await client.status()).height + 1 })[Symbol.asyncIterator]()
  for (let count = 0; count < 3; count++) {
    const written = client.execute(key, [{ kind: 'put', key: `nginx/${key.publicKey}`, value: `${count}` }])
    const ids: string[] = []
    while (ids.length === 0)
      ids.push(...((await blocks.next()).value?.executed ?? []).map(({ id }: { id: string }) => id))
    expect(ids).toEqual([(await written).id])
  }
  await blocks.return?.(undefined)
})

test('[API24] without those lines nothing passes, and the error of the library says what to set', async () => {
  const client = await clientBehind('', '')
  const blocks = client.subscribe({ from: (await client.status()).height + 1_000 })[Symbol.asyncIterator]()
  await expect(blocks.next()).rejects.toMatchObject({ remedy: expect.stringContaining('proxy_buffering off') })
}, 60_000)
