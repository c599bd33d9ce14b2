/** docs/storage/copies.md on real processes, with one member. */
import { appendFileSync, cpSync, mkdirSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { backUpControlPlane } from '../../../node-runtime/src/operator/control-plane/backup.ts'
import { ORIGINAL_FILE } from '../../../node-runtime/src/operator/control-plane/copies.ts'
import { nextSteps } from '../../../node-runtime/src/operator/network/next-steps.ts'
import { baton, type EndedCommand } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter, operate, tokenOf } from '../../support/e2e/operator.ts'
import { Wiring } from '../../support/e2e/wiring.ts'

const SOON = { timeout: 60_000, interval: 500 }
const TEST_MS = 240_000
const N1 = 'c1-n1'

async function member(nodes: number, { archives = false, wiring = null as Wiring | null } = {}) {
  const network = await E2eNetwork.start({
    clusters: [nodes],
    preset: 'metro',
    policy: { recoverAfterMs: 5_000 } as never,
    release: () => wiring?.close(),
    async prepare(files) {
      const { nodes, folder } = files
      await wiring?.betweenNodes(files)
      await wiring?.toControlPlane(files)
      if (archives) appendFileSync(nodes[0]!.configFile, `\n[archive]\nfolder = "${folder}/archive"\nevery = "2s"\n`)
    },
  })
  onTestFinished(() => network.stop())
  const [pair, client] = [await generateKeyPair(), network.client()]
  const write = (key: string) => client.execute(pair, { kind: 'put', key, value: 'paid' })
  const filesOf = (node: string) => network.node(node).files
  const get = (node: string, path: string) =>
    fetch(`http://${filesOf(node).apiAddress}${path}`).then((answer) => answer.text())
  return {
    network,
    write,
    filesOf,
    at: (...path: string[]) => join(network.files.folder, ...path),
    operate: (...words: string[]) => operate(network, 'c1', ...words, '--yes'),
    has: async (node: string, key: string) => (await get(node, `/v1/query?path=record/${key}`)).includes('paid'),
    async archived(key: string) {
      const { height } = await write(key)
      const reach = () => write('filler').then(async () => (await network.status(N1))?.history?.archived?.to ?? 0)
      await expect.poll(reach, SOON).toBeGreaterThan(height)
    },
  }
}

async function must(command: Promise<EndedCommand>): Promise<string> {
  const { status, output, errors } = await command
  expect(status, output + errors).toBe(0)
  return output
}

/** Returns the heights that the refusal offers to give up. */
async function refused(command: Promise<EndedCommand>, why: RegExp): Promise<string> {
  const { status, errors } = await command
  expect([status === 0, errors]).toEqual([false, expect.stringMatching(why)])
  return /--give-up (\d+-\d*)/.exec(errors)![1]!
}

function putBack(copy: string, folder: string): void {
  rmSync(folder, { recursive: true })
  cpSync(copy, folder, { recursive: true })
}

test('[RT11, RT10] a restore from an older backup takes the later ones, and gives up an unmounted archive only by its heights', {
  timeout: TEST_MS,
}, async () => {
  const { network, write, filesOf, at, operate, has, archived } = await member(1, { archives: true })
  const { configFile, dataFolder } = filesOf(N1)
  const backUp = async () =>
    JSON.parse(await must(baton('backup', '--config', configFile, '--out', at('series'), '--keep', '3', '--json')))
  await archived('first')
  const older = await backUp()
  await write('second')
  const newer = await backUp()
  await network.node(N1).kill()
  putBack(older.out, dataFolder)
  renameSync(at('archive'), at('unmounted'))
  mkdirSync(at('archive'))
  network.start(N1)
  await expect.poll(async () => (await network.status(N1))?.height, SOON).toBeGreaterThanOrEqual(newer.height)
  const heights = await refused(operate('recovery', 'continue', 'c1'), /archive may have later blocks/)
  // The command also refuses when a master already recovers, as after a run that was interrupted.
  const token = await tokenOf(network, 'c1', 'owner')
  const arbiter = new AuthorityClient({ url: network.authorityUrl, network: network.files.genesis.network, token })
  await arbiter
    .operate('c1', 'allow-data-loss', { node: N1, why: 'a test', dryRun: false })
    .finally(() => arbiter.close())
  await network.master('c1', 2)
  expect(await refused(operate('recovery', 'continue', 'c1'), /archive may have later blocks/)).toBe(heights)
  await must(operate('recovery', 'continue', 'c1', '--give-up', heights))
  await write('after')
  expect(await has(N1, 'second')).toBe(true)
})

test.for([
  ['', false],
  [', and status names a gap in it', true],
] as const)(
  '[RT11] a founder that has lost its disk and its control plane goes on from the end of its archive%s',
  {
    timeout: TEST_MS,
  },
  async ([, hasGap]) => {
    const { network, write, filesOf, at, operate, has, archived } = await member(1, { archives: true })
    // Each is in another file, and the node takes one file at a time.
    await archived('first')
    const early = readdirSync(at('archive'))
    await archived('second')
    const gap = hasGap ? readdirSync(at('archive')).filter((name) => !early.includes(name)) : []
    await archived('last')
    await Promise.all([network.node(N1).kill(), network.killAuthority()])
    for (const folder of [filesOf(N1).dataFolder, at('authority', 'state')]) rmSync(folder, { recursive: true })
    for (const name of gap) renameSync(at('archive', name), at(name))
    await network.startAuthority()
    network.start(N1)
    const status = async () => (await baton('status', '--url', filesOf(N1).apiAddress)).output
    if (hasGap) {
      await expect.poll(status, SOON).toMatch(/^No node of c1 has a complete log.*no file with block/)
      await network.node(N1).kill()
      for (const name of gap) renameSync(at(name), at('archive', name))
      network.start(N1)
    }
    await expect.poll(status, SOON).toContain('baton recovery continue c1')
    await must(operate('recovery', 'continue', 'c1'))
    await write('after')
    expect(await has(N1, 'last')).toBe(true)
  },
)

test('[RC6, RT10] a snapshot of the control plane forks the chain: status says so, and one side goes only by its heights', {
  timeout: TEST_MS,
}, async () => {
  const wiring = new Wiring()
  const { network, write, filesOf, at, operate } = await member(2, { wiring })
  await write('common')
  const { name: master } = await network.master('c1')
  const standby = master === N1 ? 'c1-n2' : N1
  await network.killAuthority()
  cpSync(at('authority', 'state'), at('snapshot'), { recursive: true })
  // A snapshot of the disk keeps the inodes, so nothing shows that it is a copy.
  rmSync(at('snapshot', ORIGINAL_FILE))
  await network.startAuthority()
  // The standby runs on, and does not learn that it is dropped. After a restart, it would wait for the log of the master.
  wiring.cut(standby)
  const left = await write('left')
  await Promise.all([network.node(master).kill(), network.killAuthority()])
  putBack(at('snapshot'), at('authority', 'state'))
  await network.startAuthority()
  wiring.mend()
  // RG8: the control plane does not take the word of this standby alone.
  await must(operate('fence', master))
  // The old master will log blocks of this side behind its own last one.
  for (let block = 0; block < 5; block++) await write('stays')
  network.start(master)
  const status = async () => (await baton('status', '--url', filesOf(standby).apiAddress)).output
  await expect.poll(status, { ...SOON, interval: 2_000 }).toContain('The chain has forked')
  expect(await status()).not.toMatch(/baton rebuild|gave up/)

  await network.node(master).kill()
  const { configFile, dataFolder } = filesOf(master)
  await must(baton('backup', '--config', configFile, '--out', at('side')))
  const rebuild = (...more: string[]) => baton('rebuild', '--config', configFile, '--yes', ...more)
  const heights = await refused(rebuild(), /the chain has forked/)
  const list = await must(baton('verify', dataFolder, '--genesis', network.files.genesisFile, '--list', heights))
  expect(JSON.parse(list)).toMatchObject({ id: left.id, height: left.height })
  await must(rebuild('--give-up', heights))
  network.start(master)
  await network.whole()
  await write('after')
  await network.agreed()
  expect(await status()).not.toContain('forked')
})

test('[RG8] a lost control plane comes back frozen from its backup and from what the output says to keep, and restores itself', {
  timeout: TEST_MS,
}, async () => {
  const { network, write, at } = await member(2)
  const [state, backup, safe] = [at('authority', 'state'), at('backup'), at('safe')]
  await backUpControlPlane(state, backup)
  await network.killAuthority()
  rmSync(state, { recursive: true })
  const said = nextSteps(network.files, { folder: at(), authorityUrl: network.authorityUrl })
  renameSync(/Keep (\S+) offline/.exec(said)![1]!, safe)
  cpSync(backup, state, { recursive: true })
  await network.node('c1-n2').kill()
  await network.startAuthority({ keyFile: join(safe, 'authority.key.json') })
  const registry = async () => (await askArbiter(network, 'c1', (arbiter) => arbiter.status('c1'))).state!
  const { frozen, epoch } = await registry()
  expect(frozen).toContain('this registry is a copy')
  network.start('c1-n2')
  const { name } = await network.master('c1', epoch + 1)
  await expect.poll(registry, SOON).toMatchObject({ frozen: null, syncSet: { length: 2 } })
  await network.whole()
  await network.node(name).kill()
  await write('after')
})

test('[RT11, RG8] with all disks and the control plane lost, an archive with blocks of a later master is kept across the new generation', {
  timeout: TEST_MS,
}, async () => {
  const { network, write, filesOf, at, operate, has, archived } = await member(2, { archives: true })
  await archived('first')
  await network.node(N1).kill()
  await network.master('c1', 2)
  network.start(N1)
  await network.whole()
  await archived('last')
  await Promise.all([...network.nodes.map((node) => node.kill()), network.killAuthority()])
  for (const folder of [filesOf(N1).dataFolder, filesOf('c1-n2').dataFolder, at('authority', 'state')])
    rmSync(folder, { recursive: true })
  await network.startAuthority()
  network.start(N1)
  network.start('c1-n2')
  await expect.poll(() => has(N1, 'last').catch(() => false), SOON).toBe(true)
  // No disk is left, so only an operator can accept that the archive is the end.
  const status = async () => (await baton('status', '--url', filesOf(N1).apiAddress)).output
  await expect.poll(status, SOON).toContain('baton recovery continue c1')
  await must(operate('recovery', 'continue', 'c1'))
  const registry = async () => (await askArbiter(network, 'c1', (arbiter) => arbiter.status('c1'))).state
  await expect.poll(registry, SOON).toMatchObject({ generation: 1, frozen: null })
  await write('after')
  await network.agreed()
  expect(await has('c1-n2', 'last')).toBe(true)
})
