/**
 * Types every command of the samples as printed, in the network that their index makes. A comment behind a command says what it shows, or with
 * which code it is refused.
 */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { ManualReader, type Step } from '../../support/manual/reader.ts'
import { DOCUMENTS, shellBlocksOf } from '../../tidy/markdown.ts'

const ROOT = join(import.meta.dirname, '../../..')
const FOUR_MASTERS = /( master .*\s+.*){4}/

const reader = new ManualReader()
const at = (...path: string[]) => join(reader.folder, ...path)

beforeAll(async () => {
  const program = `exec "${process.execPath}" "${batonScript()}" "$@"`
  writeFileSync(at('baton'), `#!/bin/sh\n${program}\n`, { mode: 0o755 })
  cpSync(join(ROOT, 'node-runtime/samples'), at('node-runtime/samples'), { recursive: true })
  await reader.start({
    PATH: [reader.folder, process.env.PATH].join(delimiter),
  })
  await reader.follow('docs/samples/README.md', [{ command: 'baton status', until: FOUR_MASTERS }])
})
beforeEach(() => reader.newTerminal())
afterAll(() => reader.stop())

/** A command that proposes something, and those below it in which `ID` stands for the proposal. */
function proposal(file: string, commands: readonly string[]): readonly Step[] {
  let id = ''
  const take = (output: string) => {
    id = /"id":"([0-9a-f]{64})"/.exec(output)![1]!
  }
  return [
    { command: `baton submit ${file}`, after: take },
    ...commands.map((command) => ({ command, words: () => ({ ID: id }) })),
  ]
}

function keyOf(page: string, name: string): string {
  return new RegExp(`^${name}=(.+)$`, 'm').exec(readFileSync(at('data/samples', page, 'keys'), 'utf8'))![1]!
}

/** The signatures below a record are of exactly these parties. */
function signedBy(page: string, ...names: readonly string[]): Step {
  return {
    command: 'baton query signatures',
    after: (output) => expect(JSON.parse(output).keys).toEqual(names.map((name) => keyOf(page, name)).sort()),
  }
}

/** Two columns of a table that was exported. */
function exported(path: string, ...names: readonly [string, string]): readonly string[] {
  const [head, ...rows] = readFileSync(at('data/samples', path), 'utf8').trimEnd().split('\r\n')
  const columns = names.map((name) => head!.split(',').indexOf(name))
  return rows.map((row) => columns.map((column) => row.split(',')[column]).join(' ')).sort()
}

/** Also in hex, and in base64 at any offset. */
function isIn(file: Buffer, text: string): boolean {
  const bytes = Buffer.from(text)
  const encoded = [0, 1, 2].flatMap((from) =>
    (['base64', 'base64url'] as const).map((form) =>
      bytes
        .subarray(from)
        .toString(form)
        .replace(/.{0,2}.=*$/, ''),
    ),
  )
  return [text, bytes.toString('hex'), ...(text.length > 11 ? encoded : [])].some((form) => file.includes(form))
}

test('receivables: an invoice is sold against payment, and only once', async () => {
  await reader.follow('node-runtime/samples/receivables/README.md', [
    signedBy('receivables', 'lindner'),
    ...proposal('purchase.json', ['echo']),
  ])
  const [sold, other] = ['havelbank.receivable/FT 2026/118', 'havelbank.receivable/FT 2026/122']
  expect(exported('receivables/audit.csv', 'kind', 'key')).toEqual(
    expect.arrayContaining([`put ${sold}`, `countersign ${sold}`, `put ${other}`, `countersign ${other}`, 'propose ']),
  )
  const owed = readFileSync(at('data/samples/receivables/owed.csv'), 'utf8')
  expect([owed.match(/Lindner Warenhaus.*,opened/g)?.length, owed.includes('Orvault')]).toEqual([2, false])
})

test('[SE4] sealed-records.md: no file of any member has a sealed text of the pages', async () => {
  await reader.follow('docs/ledger/sealed-records.md')
  const files = readdirSync(at('data/trade'), { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  const having = (text: string) =>
    files.map(({ parentPath, name }) => join(parentPath, name)).filter((file) => isIn(readFileSync(file), text))
  // The search does find what is not sealed, also at a member that has no part in it.
  for (const key of ['loan/7', 'FT 2026/119']) expect(having(key).join()).toContain('tsukimi')
  for (const text of ['Hamburg site', 'Maison Orvault', 'Lindner Warenhaus']) expect(having(text)).toEqual([])
})

test('fund: an order needs two of three signatures, and is settled with its payment and delivery', async () => {
  await reader.follow('node-runtime/samples/fund/README.md', [
    ...proposal('subscription.json', ['echo']),
    ...proposal('order.json', ['baton query proposal', 'echo', 'echo', 'echo']),
  ])
})

test('contracts: three keys sign the same text, which nobody can change afterwards', async () => {
  await reader.follow('node-runtime/samples/contracts/README.md', [
    signedBy('contracts', 'yamabuki', 'krause', 'nowak'),
  ])
})

test('confirmations: only the bank answers, and everybody sees which answer is missing', async () => {
  await reader.follow('node-runtime/samples/confirmations/README.md', [signedBy('confirmations', 'oderblick')])
  expect(exported('confirmations/confirmations.csv', 'key', 'version')).toEqual([
    'confirmation/casamar/PA-2026-0312 1',
    'confirmation/havelbank/PA-2026-0311 1',
    'confirmation/havelbank/PA-2026-0311 2',
  ])
})

test('languages: Java pays, and Python finds that payment', async () => {
  await reader.follow('node-runtime/samples/languages/README.md')
})

test('accounts.md: a stolen key is frozen, and its client goes on with a new key', async () => {
  await reader.follow('docs/ledger/accounts.md')
})

test('every page was followed', () => {
  // `java-page.test.ts` runs the Spring Boot sample.
  const samples = DOCUMENTS.filter(
    ({ path, text }) => /^(docs|node-runtime)\/samples\/(?!spring-boot\/)/.test(path) && shellBlocksOf(text).length > 0,
  )
  const pages = [...samples.map(({ path }) => path), 'docs/ledger/accounts.md', 'docs/ledger/sealed-records.md']
  expect([...reader.read].sort()).toEqual(pages.sort())
})
