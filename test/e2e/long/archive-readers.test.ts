/** One node that keeps seconds of blocks, and answers from its archive: its readers, its sealed records and its backups. */
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import * as library from '../../../node-runtime/src/client/index.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { baton, batonWithin } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const NODE = 'c1-n1'
const SOON = { timeout: 90_000, interval: 250 }
const RECORDS = Number(process.env.BATON_RESEALED ?? 120)
let network: E2eNetwork
let client: library.BatonClient
let at: readonly string[]

const file = (name: string) => join(network.files.folder, name)
const warnings = async () => (await client.health()).warnings?.map(({ code }) => code) ?? []

async function must(...words: string[]) {
  const done = await baton(...words)
  expect(done, done.output + done.errors).toMatchObject({ status: 0 })
  return done
}

async function dropped(height: number): Promise<void> {
  const pair = await library.generateKeyPair()
  const first = async () => {
    await client.execute(pair, { kind: 'put', key: `filler/${pair.publicKey}`, value: '' })
    return (await network.status(NODE))?.blocks?.first
  }
  await expect.poll(first, SOON).toBeGreaterThan(height + 2)
}

async function newReader(name: string, key?: Awaited<ReturnType<typeof library.loadKey>>) {
  if (key === undefined) await must('key', 'create', '--out', file(`${name}.json`))
  const [pair, text] = [key ?? (await library.loadKey(file(`${name}.json`))), library.newReadingKey()]
  writeFileSync(file(`${name}-reading.json`), text, { mode: 0o600 })
  const reading = await library.importReadingKey(text)
  return { pair, reading, name: (await library.publishReadingKey(client, pair, reading)).reader }
}

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [1],
    prepare({ nodes, folder }) {
      const archive = JSON.stringify(join(folder, 'archive'))
      appendFileSync(
        nodes[0]!.configFile,
        `\n[history]\nkeep = "2s"\nfrom = ${archive}\n[archive]\nfolder = ${archive}\n`,
      )
    },
  })
  const { apiAddress } = network.node(NODE).files
  client = new library.BatonClient({ urls: [apiAddress], genesis: network.files.genesis })
  at = ['--url', apiAddress, '--genesis', network.files.genesisFile]
}, 120_000)
afterAll(async () => {
  await client?.close()
  await network?.stop()
})

test('[AR9] the library and the commands read dropped blocks through the node', async () => {
  const pair = await library.generateKeyPair()
  const { id, height } = await client.execute(pair, { kind: 'put', key: 'deed', value: 'first' })
  await client.execute(pair, { kind: 'put', key: 'deed', value: 'second' })
  const before = await client.provenBlock(height)
  await dropped(height + 1)
  expect(await client.provenBlock(height)).toEqual(before)
  expect(await client.provenTransaction(id)).toMatchObject({ height, receipt: { ok: true } })
  expect((await client.provenHistory('deed')).versions.map(({ value }) => value)).toEqual(['second', 'first'])
  expect((await must('export', 'records', '--key', 'deed', ...at)).output).toMatch(/first.*second/s)
  expect((await must('account', 'show', at[0]!, at[1]!, '--', pair.publicKey)).output).toMatch(/holds .*deed/)
  const { dataFolder } = network.node(NODE).files
  const fromArchive = ['--archive', file('archive'), '--genesis', network.files.genesisFile]
  expect((await must('verify', dataFolder, '--execute', ...fromArchive)).output).toMatch(
    /every block was executed again/,
  )
  const refusal = {
    code: 'NOT_HERE',
    remedy: expect.stringContaining(
      '`baton query transaction`, `baton block` and `baton export` take `--archive ARCHIVE --genesis genesis.json`',
    ),
  }
  await expect(client.transactions({ key: 'deed' })).rejects.toMatchObject(refusal)
  await expect(client.subscribe({ from: height })[Symbol.asyncIterator]().next()).rejects.toMatchObject(refusal)
  expect((await must('export', 'transactions', '--key', 'deed', ...fromArchive)).output).toContain(id)
  const module = file('same.mjs')
  writeFileSync(module, 'export default { interface: 1, create: ({ builtIn }) => builtIn() }')
  const tried = await must('application', 'try', module, '--config', network.node(NODE).files.configFile)
  expect(tried.output).toMatch(/^0 of the \d+ transactions in blocks 1 to/)
}, 180_000)

test('[SE7] one command reseals a portfolio after a lost key, and a second run repeats nothing', async () => {
  const [anna, bruno] = await Promise.all([newReader('anna'), newReader('bruno')])
  const seal = (key: string) =>
    ({ kind: 'seal', key, value: `text of ${key}`, readers: [anna.name, bruno.name] }) as const
  const parts = Array.from({ length: RECORDS / 20 }, (_, part) =>
    Array.from({ length: 20 }, (_, one) => seal(`loan/${part}/${one}`)),
  )
  while (parts.length > 0) await Promise.all(parts.splice(0, 16).map((part) => client.execute(anna.pair, part)))
  const writers = { parties: [anna.pair.publicKey, bruno.pair.publicKey], threshold: 2 }
  for (const key of ['loan/joint/1', 'loan/joint/2'])
    await client.execute(anna.pair, [seal(key), { kind: 'give', key, writers }])
  await client.execute(anna.pair, [seal('other/1'), { kind: 'put', key: 'loan/plain', value: 'plain' }])
  await dropped((await client.execute(bruno.pair, seal('loan/of-bruno'))).height)
  const renewed = await newReader('bruno-new', bruno.pair)
  const keys = ['--reading-key', file('anna-reading.json'), '--key', file('anna.json')]
  const reseal = () => batonWithin(120_000, 'reader', 'reseal', 'loan/', '--all', ...keys, ...at)

  const began = performance.now()
  const first = await reseal()
  process.stdout.write(`${RECORDS} records resealed in ${Math.round(performance.now() - began)} ms\n`)
  expect(first.errors).toContain(`${RECORDS} resealed, 2 proposed, 0 unchanged, 1 failed`)
  expect([first.status === 0, first.errors]).toEqual([false, expect.stringMatching(/loan\/of-bruno: .* no writer/)])
  const second = await reseal()
  expect(second.errors).toContain(`0 resealed, 2 proposed, ${RECORDS} unchanged, 1 failed`)
  expect(second.output).toBe(first.output)

  const { height } = await client.execute(bruno.pair, { kind: 'approve', ...JSON.parse(first.output).approve })
  for (const key of ['loan/0/0', 'loan/joint/2']) {
    expect(await library.openRecord(client, key, renewed.reading, { minHeight: height })).toMatchObject({
      text: `text of ${key}`,
      version: 2,
    })
  }
  await expect(library.openRecord(client, 'other/1', renewed.reading)).rejects.toMatchObject({
    refusal: 'NOT_A_READER',
  })
}, 600_000)

test('[BK9, BK10] backups rotate and pass a pipe, and the node warns of an old one', async () => {
  const { configFile } = network.node(NODE).files
  const backup = ['backup', '--config', configFile]
  const series = [...backup, '--out', file('backups'), '--keep', '1']
  await must(...series, '--max-age', '1s')
  await expect.poll(warnings, SOON).toContain('backup-old')
  expect((await must(...series, '--max-age', '1d')).output).toMatch(/It is verified\.\nDeleted: /)
  expect(readdirSync(file('backups')).filter((name) => !name.startsWith('.'))).toHaveLength(1)
  await expect.poll(warnings, SOON).not.toContain('backup-old')

  const piped = (reader: string) =>
    execFileSync(
      'bash',
      ['-o', 'pipefail', '-c', `"$@" | ${reader}`, '-', process.execPath, batonScript(), ...backup, '--out', '-'],
      { cwd: network.files.folder, stdio: 'pipe' },
    )
  mkdirSync(file('restored'))
  piped('tar -x -C restored')
  const verify = ['verify', file('restored'), '--genesis', network.files.genesisFile]
  expect((await must(...verify)).output).toMatch(/^valid: backup/)
  rmSync(file('restored/node.db'))
  expect(await baton(...verify)).toMatchObject({ status: 74 })
  expect(() => piped('head -c 1')).toThrow(/standard output cannot be written/)
}, 180_000)

test('[AR8, AR9] a node whose archive hangs goes on writing, says so, stops, and starts again', async () => {
  const put = async () =>
    client.execute(await library.generateKeyPair(), { kind: 'put', key: `last/${randomUUID()}`, value: '' })
  /** Returns whether the stop has shortened the wait of the start. */
  async function restart(): Promise<boolean> {
    network.signal(NODE, 'SIGTERM')
    expect(await network.ended(NODE)).toBe('exit status 0')
    const isShort = existsSync(join(network.node(NODE).files.dataFolder, 'last-stop.json'))
    network.start(NODE)
    await network.whole()
    return isShort
  }
  expect(await restart()).toBe(false)
  const { height } = await put()
  await dropped(height)
  // Opening a pipe without a writer hangs as a lost share does. Files of blocks are opened without waiting, so only the id can hang here.
  execFileSync('mkfifo', [file('pipe')])
  renameSync(file('pipe'), file('archive/.baton-archive'))
  const later = await put()
  const stuck = async () => (await client.health()).warnings?.find(({ code }) => code === 'archive-stuck')?.why
  await expect.poll(stuck, SOON).toMatch(/does not answer/)
  expect(await client.provenBlock(height)).toMatchObject({ height })
  await put()
  expect((await network.status(NODE))?.blocks?.first).toBeLessThanOrEqual(later.height)
  expect(await restart()).toBe(true)
  await put()
}, 180_000)
