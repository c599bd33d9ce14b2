/** docs/ledger/java.md as it stands: its commands, its example in an empty Maven project, and the Spring Boot sample. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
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

const { text } = page('docs/ledger/java.md')
const [install, balance] = blocksOf(text, 'sh') as [string, string]
const [spring] = blocksOf(page('node-runtime/samples/spring-boot/README.md').text, 'sh') as [string]
const folder = mkdtempSync(join(tmpdir(), 'baton-java-'))
const [payer, payee] = [await generateKeyPair(), await generateKeyPair()]
const ASSET = 'c1/eur'
const DROPPING = 'c2-n1'
const SLOWLY = { timeout: 120_000, interval: 500 }
const [port] = await freePorts(1)
let network: E2eNetwork

function write(path: string, content: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true })
  writeFileSync(join(folder, path), content)
}

/** With what the page leaves to its reader. */
function typed(block: string, names = [DROPPING, 'c1-n1']): string {
  const nodes = names.map((name) => network.node(name).files.apiAddress).join(',')
  return block.replace('NODES', nodes).replace('ACCOUNT', formatAccount(payer.publicKey))
}

beforeAll(async () => {
  for (const path of ['node-runtime/java', 'node-runtime/samples/spring-boot']) {
    cpSync(join(ROOT, path), join(folder, path), { recursive: true, filter: (one) => !one.endsWith('/target') })
  }
  await run(folder, 'sh', '-ec', install)
  network = await E2eNetwork.start({
    clusters: [1, 1],
    preset: 'metro',
    prepare: ({ nodes }) => appendFileSync(nodes[1]!.configFile, '\n[history]\nkeep = "1s"\nlastCopy = "drop"\n'),
  })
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

const springCommands = (names?: string[]) => typed(spring, names).replaceAll('\\\n', '').trim().split('\n')

async function ask(path: string, body?: object): Promise<Json> {
  const post = body && { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
  return (await fetch(`http://127.0.0.1:${port}${path}`, post)).json()
}

const expectBooked = (amounts: readonly number[]) =>
  expect.poll(async () => (await ask('/bookings')).map(({ amount }: Json) => amount), SLOWLY).toEqual(amounts)

/** @returns kills the sample */
function launch(names?: string[], options = ''): () => Promise<unknown> {
  const env = { ...process.env, SERVER_PORT: `${port}`, JAVA_TOOL_OPTIONS: QUICK_JVM.join(' ') }
  const command = `exec ${springCommands(names)[1]} ${options} >> spring.log 2>&1`
  const service = spawn('sh', ['-c', command], { cwd: folder, env, stdio: 'ignore' })
  const ended = once(service, 'exit')
  const kill = () => (service.kill('SIGKILL') ? ended : Promise.resolve())
  onTestFinished(async () => void (await kill()))
  return kill
}

const payBack = (amount: number) =>
  network.client().execute(payee, { kind: 'pay', asset: ASSET, to: payer.publicKey, amount })

test(
  'the Spring Boot sample pays once, and books each payment once although it is killed',
  async () => {
    await run(folder, 'sh', '-ec', springCommands()[0]!)
    const kill = launch()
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

    await kill()
    await payBack(7)
    launch()
    await expectBooked([7, -125_000, 500_000])
    expect(await ask('/payments', order)).toEqual({ ...first, repeated: true })
    expect(await ask('/balance')).toMatchObject({ value: 375_007 })
  },
  MAVEN_MS,
)

test(
  '[HI4] where old blocks are dropped, the Spring Boot sample opens with the proven balance, and passes a later gap only if it is told to',
  async () => {
    const untilDropped = (height: number) =>
      expect
        .poll(async () => {
          await network.client().execute(payee, { kind: 'put', key: 'next', value: 'block' })
          return (await network.status(DROPPING))?.blocks?.first
        }, SLOWLY)
        .toBeGreaterThan(height)
    rmSync(join(folder, 'payments.mv.db'))
    await untilDropped(1)
    let kill = launch([DROPPING])
    await expectBooked([375_007])
    expect(await ask('/bookings')).toMatchObject([
      { transactionId: null, reference: expect.stringMatching(/^opening balance/) },
    ])
    await payBack(1)
    await expectBooked([1, 375_007])

    await kill()
    await payBack(20)
    await untilDropped((await payBack(300)).height)
    kill = launch([DROPPING])
    await expect.poll(() => ask('/bookings'), SLOWLY).toMatchObject({ status: 503 })
    const option = /--baton.gap-after=\d+/.exec((await ask('/bookings')).detail)![0]
    await kill()
    launch([DROPPING], option)
    await expectBooked([320, 1, 375_007])
    await payBack(4_000)
    await expectBooked([4_000, 320, 1, 375_007])
  },
  MAVEN_MS,
)
