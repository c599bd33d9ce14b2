/** What a script for a released version does in a new network, with the defaults of this version. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { baton, commandWithin } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { releasedClient } from '../../support/released/programs.ts'
import { RELEASES } from '../../support/released/releases.ts'

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3], preset: 'metro' })
})
afterAll(() => network?.stop())

/** The command of 0.1.0 takes a key that begins with a dash for an option. */
async function createKey(file: string): Promise<string> {
  const { publicKey } = JSON.parse((await baton('key', 'create', '--out', file, '--json')).output)
  if (!publicKey.startsWith('-')) return publicKey
  rmSync(file)
  return createKey(file)
}

const PROGRAMS = [
  { name: 'this version', options: ['--no-references', '--accept', 'receivers'], commandIn: async () => batonScript() },
  ...RELEASES.map((release) => ({
    name: release.version,
    options: [],
    commandIn: async (folder: string) => (await releasedClient(release, folder)).command,
  })),
]

test.each(PROGRAMS)(
  '[LE31] a script for 0.1.0 mints, transfers and writes records with the command of $name',
  async ({ name, options, commandIn }) => {
    const { folder, files } = network
    const command = await commandIn(folder)
    const run = async (...words: string[]) => {
      const ended = await commandWithin(30_000, command, ...words, '--url', files.nodes[0]!.apiAddress, '--json')
      expect(ended, words.join(' ')).toMatchObject({ status: 0 })
      return ended.output
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
    }
    const submit = (file: string, key: string, ...lines: object[]) => {
      const path = join(folder, `${name} ${file}.jsonl`)
      writeFileSync(path, lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
      return run('submit', path, '--key', key, ...options)
    }
    const key = join(folder, `${name}.json`)
    const publicKey = await createKey(key)
    const to = files.genesis.clusters[0]!.ownerKeys[0]

    expect(await submit('mint', files.owners[0]!.keyFile, { mint: { to: publicKey, amount: 1_000 } })).toMatchObject([
      { line: 1, ok: true },
    ])
    await submit('transfers', key, ...[0, 1].map((sequence) => ({ transfer: { to, amount: 5, sequence } })))
    expect(await run('query', 'account', publicKey)).toMatchObject([{ value: { balance: 990, sequence: 2 } }])
    const record = `receivable/${name}`
    await submit(
      'records',
      key,
      { put: { key: record, value: 'a' } },
      { put: { key: record, value: 'b', ifVersion: 1 } },
    )
    expect(await run('query', 'record', record)).toMatchObject([{ value: { value: 'b', version: 2 } }])
  },
)

test('[API15] the library of 0.2.0 searches an ordinary node that has not begun its index', async () => {
  const { folder, files } = network
  const roles = await Promise.all(files.nodes.map(async ({ node }) => (await network.status(node))?.role))
  const { apiAddress, dataFolder } = files.nodes[roles.lastIndexOf('ordinary')]!
  const master = network.client([files.nodes[0]!.node])
  const { id } = await master.execute(await generateKeyPair(), [{ kind: 'put', key: 'searched/1', value: '' }])
  await network.agreed()
  expect(readdirSync(dataFolder)).not.toContain('index.db')
  const { library } = await releasedClient(RELEASES.find(({ version }) => version === '0.2.0')!, folder)
  const client = new library.BatonClient({ urls: [apiAddress] })
  onTestFinished(() => client.close())
  expect(await client.transactions({ key: 'searched/' })).toMatchObject({ transactions: [{ id }], next: null })
})
