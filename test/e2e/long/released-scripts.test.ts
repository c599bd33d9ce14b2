/** What a script for the last release does in a new network, with the defaults of this version. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { baton, commandWithin } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { releasedClient } from '../../support/released/programs.ts'

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3], preset: 'metro' })
})
afterAll(() => network?.stop())

const PROGRAMS = [
  { name: 'this version', options: ['--no-references', '--accept', 'receivers'], commandIn: async () => batonScript() },
  {
    name: 'the last release',
    options: [],
    commandIn: async (folder: string) => (await releasedClient(folder)).command,
  },
]

test.each(PROGRAMS)(
  '[LE31] a script in format 1 mints, transfers and writes records with the command of $name',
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
    const { publicKey } = JSON.parse((await baton('key', 'create', '--out', key, '--json')).output)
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
