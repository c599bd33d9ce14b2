/** docs/java.md as it stands: its commands, its example in an empty Maven project, and the Spring Boot sample. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk, generateKeyPair } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { loadKey } from '../../../node-runtime/src/setup/identity/load-key.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { MAVEN_MS, QUICK_JVM, ROOT, run } from '../../support/java/maven.ts'
import { blocksOf, page } from '../../tidy/markdown.ts'
import type { Json } from '../../unit/client/proving-node.ts'

const { text } = page('docs/java.md')
const [install, balance, spring] = blocksOf(text, 'sh') as [string, string, string]
const folder = mkdtempSync(join(tmpdir(), 'baton-java-'))
const [payer, payee] = [await generateKeyPair(), await generateKeyPair()]
const ASSET = 'c1/eur'
let network: E2eNetwork

function write(path: string, content: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), content)
}

/** With what the page leaves to its reader. */
function typed(block: string): string {
  const nodes = network.files.nodes.map(({ apiAddress }) => apiAddress).join(',')
  return block.replace('NODES', nodes).replace('ACCOUNT', formatAccount(payer.publicKey))
}

beforeAll(async () => {
  for (const path of ['node-runtime/java', 'node-runtime/samples/spring-boot']) {
    cpSync(join(ROOT, path), join(folder, path), { recursive: true, filter: (one) => !one.endsWith('/target') })
  }
  await run(folder, 'sh', '-ec', install)
  network = await E2eNetwork.start({ clusters: [1, 1], preset: 'metro' })
  cpSync(network.files.genesisFile, join(folder, 'genesis.json'))
  write('payer.json', await exportPrivateJwk(payer))
  await network.client().execute(await loadKey(network.files.owners[0]!.keyFile), [
    { kind: 'asset', asset: ASSET, limit: 500_000 },
    { kind: 'issue', asset: ASSET, to: payer.publicKey, amount: 500_000 },
  ])
}, MAVEN_MS)
afterAll(async () => {
  await network?.stop()
  rmSync(folder, { recursive: true })
})

test(
  'from an empty Maven project to a proven balance in at most 25 lines',
  async () => {
    const [program] = blocksOf(text, 'java') as [string]
    expect(program.trimEnd().split('\n').length).toBeLessThanOrEqual(25)
    write('pom.xml', blocksOf(text, 'xml')[0]!)
    write('src/main/java/Balance.java', program)
    expect(await run(folder, 'sh', '-ec', typed(balance))).toMatch(/500000 at height \d+\n/)
  },
  MAVEN_MS,
)

test(
  'the Spring Boot sample pays once, and books each payment once although it is killed',
  async () => {
    const [build, start] = typed(spring).replaceAll('\\\n', '').trim().split('\n') as [string, string]
    await run(folder, 'sh', '-ec', build)
    const [port] = await freePorts(1)
    let service: ChildProcess
    const ask = async (path: string, body?: object): Promise<Json> => {
      const post = body && {
        method: 'POST',
        body: JSON.stringify(body),
        headers: { 'content-type': 'application/json' },
      }
      return (await fetch(`http://127.0.0.1:${port}${path}`, post)).json()
    }
    const expectBooked = (amounts: readonly number[]) =>
      expect
        .poll(async () => (await ask('/bookings')).map(({ amount }: Json) => amount), {
          timeout: 120_000,
          interval: 500,
        })
        .toEqual(amounts)
    function launch(): void {
      const env = { ...process.env, SERVER_PORT: `${port}`, JAVA_TOOL_OPTIONS: QUICK_JVM.join(' ') }
      service = spawn('sh', ['-c', `exec ${start} >> spring.log 2>&1`], { cwd: folder, env, stdio: 'ignore' })
    }
    launch()
    onTestFinished(() => void service.kill('SIGKILL'))
    await expectBooked([500_000])

    const order = { reference: 'INV-7', to: formatAccount(payee.publicKey), amount: 125_000 }
    const first = await ask('/payments', order)
    expect(first).toMatchObject({ ok: true, repeated: false })
    expect(await ask('/payments', { ...order, amount: 1 })).toMatchObject({
      status: 409,
      detail: expect.stringContaining('REFERENCE_USED'),
    })
    for (const wrong of [{ amount: 12.5 }, { amount: -1 }, { to: 'baton1' }, { to: null }, { reference: null }]) {
      expect(await ask('/payments', { ...order, reference: 'INV-8', ...wrong })).toMatchObject({ status: 400 })
    }
    await expectBooked([-125_000, 500_000])

    service!.kill('SIGKILL')
    await once(service!, 'exit')
    await network.client().execute(payee, { kind: 'pay', asset: ASSET, to: payer.publicKey, amount: 7 })
    launch()
    await expectBooked([7, -125_000, 500_000])
    expect(await ask('/payments', order)).toEqual({ ...first, repeated: true })
    expect(await ask('/balance')).toMatchObject({ value: 375_007 })
  },
  MAVEN_MS,
)
