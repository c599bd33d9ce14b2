/** Every disk is lost. The backups are of different times, and one member has an archive. */
import { appendFileSync, cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const SOON = { timeout: 90_000, interval: 250 }
const policy = { recoverAfterMs: 5_000 } as never

async function writerOf(network: E2eNetwork) {
  const [client, pair] = [network.client(), await generateKeyPair()]
  return (key: string) => client.execute(pair, { kind: 'put', key, value: 'v' })
}

async function must(...words: string[]) {
  const done = await baton(...words)
  expect(done, done.output + done.errors).toMatchObject({ status: 0 })
  return done
}

test('[AR5, AR6, DG4] backups and an archive restore to the last archived block, by the printed commands', async () => {
  const network = await E2eNetwork.start({
    clusters: [1, 1],
    policy,
    prepare: ({ nodes, folder }) =>
      appendFileSync(nodes[0]!.configFile, `\n[archive]\nfolder = "${folder}/archive"\nevery = "2s"\n`),
  })
  onTestFinished(() => network.stop())
  const { nodes, folder, genesisFile, owners } = network.files
  const [archive, genesis, write] = [join(folder, 'archive'), ['--genesis', genesisFile], await writerOf(network)]
  async function archived(key: string) {
    const written = await write(key)
    const reach = () => write('filler').then(async () => (await network.status('c1-n1'))?.history?.archived?.to ?? 0)
    await expect.poll(reach, SOON).toBeGreaterThan(written.height)
    return written
  }
  for (const { node, configFile } of nodes) {
    await Promise.all([must('backup', '--config', configFile, '--out', join(folder, node)), archived(`order/${node}`)])
  }
  const kept = await archived('order/kept')
  const early = readdirSync(archive)
  await archived('order/gap')
  const gap = readdirSync(archive)
    .filter((name) => !early.includes(name))
    .sort()[0]
  const lost = await archived('order/lost')
  await Promise.all(network.nodes.map((node) => node.kill()))
  // These files turn up only after the restore, and the first of them never.
  const late = readdirSync(archive).filter((name) => !early.includes(name))
  for (const name of late) renameSync(join(archive, name), join(folder, name))
  for (const { node, dataFolder } of nodes) {
    rmSync(dataFolder, { recursive: true })
    cpSync(join(folder, node), dataFolder, { recursive: true })
    network.start(node)
  }
  const status = async () => (await baton('status', '--url', nodes[0]!.apiAddress)).output
  await expect.poll(status, SOON).toMatch(/To do: Make sure.*baton recovery continue c1.*baton recovery continue c2/s)
  await expect.poll(status, SOON).toContain('No node of c1, c2 has a complete log')
  for (const name of late.filter((one) => one !== gap)) renameSync(join(folder, name), join(archive, name))
  await expect.poll(status, SOON).toContain('it has no file with block')
  for (const { cluster, keyFile } of owners.toReversed()) {
    const token = join(folder, `${cluster}.token`)
    await must(
      'operator',
      'create',
      '--cluster',
      cluster,
      '--role',
      'owner',
      '--name',
      'Ann',
      '--expires',
      '1d',
      ...genesis,
      '--owner-key',
      keyFile,
      '--out',
      token,
    )
    const { errors } = await must(
      'recovery',
      'continue',
      cluster,
      '--yes',
      '--give-up',
      `${kept.height + 1}-`,
      '--authority-url',
      network.authorityUrl,
      '--token',
      token,
    )
    expect(errors).toMatch(/c1-n1 has the blocks up to \d+\..*the archive in /s)
  }
  await archived('order/after')
  await network.agreed()
  await must('verify', archive, ...genesis)
  await must('query', 'transaction', kept.id, '--url', nodes[1]!.apiAddress, ...genesis)
  const keysIn = async (path: string) =>
    (
      await must('export', 'records', '--key', 'order/', '--format', 'jsonl', '--archive', path, ...genesis)
    ).output.match(/order\/[\w-]+/g)
  expect(await keysIn(archive)).toEqual(['order/c1-n1', 'order/c2-n1', 'order/kept', 'order/after'])
  const aside = join(archive, 'given-up-1')
  await must('query', 'transaction', lost.id, '--archive', aside, ...genesis)
  const lists = readdirSync(aside)
    .flatMap((name) => (name.endsWith('.jsonl') ? readFileSync(join(aside, name), 'utf8') : []))
    .join('')
  expect([lists.includes(lost.id), lists.includes(kept.id)]).toEqual([true, false])
}, 300_000)

test('[RT9] a rebuilt node fetches the blocks that it is to keep, also across a change of master', async () => {
  const network = await E2eNetwork.start({
    clusters: [2],
    prepare({ nodes }) {
      for (const { configFile } of nodes) appendFileSync(configFile, '\n[history]\nkeep = "3s"\nlastCopy = "drop"\n')
    },
  })
  onTestFinished(() => network.stop())
  const write = await writerOf(network)
  const firstOf = async (node: string) => (await network.status(node))?.blocks?.first ?? 0
  await expect
    .poll(() => write('old').then(async () => Math.min(await firstOf('c1-n1'), await firstOf('c1-n2'))), SOON)
    .toBeGreaterThan(5)
  async function restart(node: string, between: (config: string) => unknown) {
    network.signal(node, 'SIGTERM')
    await network.ended(node)
    await between(network.node(node).files.configFile)
    network.start(node)
    await network.whole()
  }
  const keepLonger = (file: string) => writeFileSync(file, readFileSync(file, 'utf8').replace('"3s"', '"1d"'))
  await restart('c1-n2', keepLonger)
  const { id, height } = await write('payment')
  await restart('c1-n1', keepLonger)
  for (let blocks = 0; blocks < 200; blocks++) await write('filler')
  await restart('c1-n1', (file) => must('rebuild', '--yes', '--config', file))
  expect(network.events('c1-n1').map(({ event }) => event)).toContain('state-taken')
  await expect.poll(() => firstOf('c1-n1'), SOON).toBeLessThanOrEqual(height)
  const { apiAddress, dataFolder } = network.node('c1-n1').files
  await must('query', 'transaction', id, '--url', apiAddress, '--genesis', network.files.genesisFile)
  await must('verify', dataFolder, '--genesis', network.files.genesisFile)
}, 240_000)
