/** Each call and fault of `testNetwork`. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest'
import { BatonClient, ownAction } from '../../../node-runtime/src/client/index.ts'
import { type TestNetwork, testNetwork } from '../../../node-runtime/src/trial/testing/index.ts'
import { startFamily } from '../../support/e2e/process-family.ts'

const SLOW = { timeout: 90_000, interval: 250 }
const PUT = { kind: 'put', key: 'a', value: '1' } as const
const folder = mkdtempSync(join(tmpdir(), 'baton-developer-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
afterEach(() => void vi.unstubAllEnvs())

const write = (net: TestNetwork) => net.client.execute(net.account, PUT)
const answers = (url: string) =>
  fetch(`${url}/master`, { signal: AbortSignal.timeout(2_000) }).then(Boolean, () => false)
const networksIn = (temporary: string) => readdirSync(temporary).filter((name) => name.startsWith('baton-test-'))

function fileWith(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

describe('one member', () => {
  let net: TestNetwork
  beforeAll(async () => {
    net = await testNetwork({ allFaults: true })
  })
  afterAll(() => net.close())

  test('has a funded account, an owner, logs, and plain data for another client', async () => {
    expect(net.nodes).toMatchObject([
      { name: 'c1-n1', cluster: 'c1', site: 'x', url: net.urls[0] },
      { name: 'c1-n2', cluster: 'c1', site: 'y', url: net.urls[1] },
    ])
    expect(readdirSync(join(net.folder, 'logs'))).toContain('c1-n1.log')
    const { urls, genesis, authorityUrl, asset } = net
    const client = new BatonClient(JSON.parse(JSON.stringify({ urls, genesis, authorityUrl })))
    const all = { kind: 'pay', asset, amount: 1_000_000, to: (await net.owner('c1')).publicKey } as const
    expect((await client.execute(net.account, all).finally(() => client.close())).receipt.ok).toBe(true)
  })

  test('names what is wrong with a call', async () => {
    await expect(testNetwork({ member: 1 } as never)).rejects.toThrow('member')
    expect(() => net.site('z')).toThrow('no site z, only x, y')
    expect(() => net.nodes[0]!.computeWrongResults()).toThrow('four members')
    for (const call of [net.master, net.owner, net.registry]) await expect(call('c9')).rejects.toThrow('no cluster c9')
  })

  test.each(['node', 'site'])('a %s is killed, started, frozen, thawed and restarted', async (kind) => {
    const targetOf = (node: TestNetwork['nodes'][number]) => (kind === 'node' ? node : net.site(node.site))
    for (const [fault, end] of [
      ['kill', 'start'],
      ['freeze', 'thaw'],
    ] as const) {
      await net.heal()
      const old = await net.master('c1')
      await targetOf(old)[fault]()
      const { name } = await net.master('c1')
      expect(name).not.toBe(old.name)
      expect(await net.registry('c1')).toMatchObject({ master: name })
      expect(await net.client.masters()).toMatchObject([{ node: name }])
      await write(net)
      expect(await answers(old.url)).toBe(false)
      await targetOf(old)[end]()
      await expect.poll(() => answers(old.url)).toBe(true)
    }
    await targetOf(await net.master('c1')).restart()
    await write(net)
  })

  test('without the control plane, writes go on and a failover waits', async () => {
    await net.heal()
    const old = await net.master('c1')
    await net.controlPlane.stop()
    await write(net)
    await old.kill()
    await expect(net.client.execute(net.account, PUT, { retryForMs: 3_000 })).rejects.toThrow()
    await net.controlPlane.start()
    expect((await net.master('c1')).name).not.toBe(old.name)
  })

  test('one of two cut sites goes on alone, until `heal`', async () => {
    await net.heal()
    net.cutSites()
    await write(net)
    expect((await net.registry('c1')).syncSet).toHaveLength(1)
    for (const url of net.urls) await expect.poll(() => answers(url)).toBe(true)
    await net.heal()
    expect((await net.registry('c1')).syncSet).toHaveLength(2)
  })

  test('`check` heals all faults at once, and counts batches too', async () => {
    const { acknowledged } = await net.check()
    await write(net)
    await net.client.submitBatch([(await net.client.sign(net.account, PUT)).bytes])
    await net.controlPlane.stop()
    net.cutSites()
    net.site('x').freeze()
    await net.site('y').kill()
    expect(await net.check()).toEqual({ verdict: 'true', acknowledged: acknowledged + 2, lost: 0, findings: [] })
  })

  test('`close` ends all, and a test that has timed out can start nothing after it', async ({ onTestFinished }) => {
    onTestFinished(() => net.controlPlane.stop())
    await net.close()
    for (const late of [net.heal, net.site('x').start, net.controlPlane.start]) await late().catch(() => undefined)
    expect(await Promise.all([...net.urls, net.authorityUrl].map(answers))).toEqual([false, false, false])
    expect(existsSync(net.folder)).toBe(false)
  })
})

const MODULE = `export default { interface: 1, create: ({ builtIn }) => Object.assign(builtIn(), {
  actions: { mark: { arguments: {}, execute: () => ({ ok: true, writes: [{ key: 'mark', value: new Uint8Array(1) }] }) } },
}) }`

test.each([
  ['the built-in ledger', {}, PUT],
  ['an own module', { application: fileWith('mark.mjs', MODULE) }, ownAction('mark', {})],
])('a master with wrong results is replaced, counted and healed: %s', async (_, options, action) => {
  await using net = await testNetwork({ members: 4, allFaults: true, ...options })
  const old = await net.master('c1')
  old.computeWrongResults()
  const afterWrite = () => net.client.execute(net.account, action).then(() => net.registry('c1'))
  // Its standby and the directory both count errors. Only the directory bars a node, and either can be first.
  await expect.poll(afterWrite, SLOW).toMatchObject({ master: expect.not.stringMatching(old.name) })
  expect((await net.registry('c1')).errors.find(({ node }) => node === old.name)?.score).toBeGreaterThan(0)
  expect(await net.check()).toMatchObject({ verdict: 'true', findings: [] })
  expect((await net.registry('c1')).bars).toEqual([])
})

test('a failed start shows its cause, names no deleted file, and leaves no folder', async () => {
  const temporary = join(folder, 'failed')
  mkdirSync(temporary)
  vi.stubEnv('TMPDIR', temporary)
  const text = `if (process.argv.includes('--config')) throw new Error('only in a node')\n${MODULE}`
  const error = await testNetwork({ nodesPerCluster: 1, application: fileWith('failing.mjs', text) }).then(
    (net) => net.close(),
    (thrown) => thrown,
  )
  expect(error.message).toContain('only in a node')
  expect(networksIn(temporary)).toEqual([])
  expect(error.remedy).not.toContain(temporary)
})

describe('under node:test', () => {
  function start(body: string) {
    const entry = new URL('../../../node-runtime/src/trial/testing/index.ts', import.meta.url)
    const file = fileWith(
      'user.mjs',
      `import assert from 'node:assert'
      import { writeFileSync } from 'node:fs'
      import { test } from 'node:test'
      import { testNetwork } from '${entry}'
      writeFileSync('pid', String(process.pid))
      test('mine', async () => { await using net = await testNetwork({ nodesPerCluster: 1, preset: 'wan' }); ${body} })`,
    )
    const TMPDIR = mkdtempSync(join(folder, 'user-'))
    const family = startFamily(process.execPath, ['--test', '--test-reporter=tap', file], folder, { TMPDIR })
    return { ...family, left: () => [...family.living(), ...networksIn(TMPDIR)] }
  }

  test('a test passes, and its process ends by itself', async () => {
    const user = start(
      `await net.client.execute(net.account, ${JSON.stringify(PUT)}); assert.throws(net.cutSites, /allFaults/)`,
    )
    expect(await user.exited).toEqual([0, null])
    expect(user.left()).toEqual([])
  })

  test.each(['starting', 'frozen'])('nothing outlives a test that is killed while its node is %s', async (when) => {
    const user = start("net.nodes[0].freeze(); console.log('frozen'); await new Promise(() => {})")
    if (when === 'frozen') await expect.poll(user.output, SLOW).toContain('frozen')
    await expect.poll(user.living, SLOW).toContain('workerd')
    // The group would include workerd, which is the watchdog's task.
    process.kill(Number(readFileSync(join(folder, 'pid'), 'utf8')), 'SIGKILL')
    await expect.poll(user.left, { interval: 250 }).toEqual([])
  })
})
