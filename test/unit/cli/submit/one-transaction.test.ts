/** Lines that share a transaction of format 2, submitted to a node in memory. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { exportPrivateJwk } from '@baton/shared/base/crypto/keys'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { actionsOf, type Receipt } from '@baton/shared/core/chain/types'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { NodeStatus, Submitted } from '../../../../node-runtime/src/api/node-service.ts'
import type { ApiServer } from '../../../../node-runtime/src/api/server.ts'
import { batonScript } from '../../../../node-runtime/src/platform/program/entry.ts'
import { HASH_A, OUTSIDER } from '../../../support/samples/fixed-network.ts'
import { rejection } from '../../../support/samples/rejection.ts'
import { createMemoryService, type MemoryService } from '../../api/memory-service.ts'
import { startApi } from '../../api/start-api.ts'
import { type Outcome, type RunOptions, runBaton } from '../run-baton.ts'

const TIMEOUT_MS = 30_000
let folder: string
let service: MemoryService
let api: ApiServer
let rules: number
let height: number
/** Records that the ledger refuses to change. */
let foreign: Set<string>
let kill: (signal: NodeJS.Signals) => void

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-bundles-'))
  writeFileSync(join(folder, 'key.json'), await exportPrivateJwk(OUTSIDER), { mode: 0o600 })
  ;[rules, height, foreign] = [2, 500, new Set()]
  service = createMemoryService()
  const { status, submit: accept } = service
  service.status = () =>
    ({ ...status(), genesis: HASH_A, height, rules: { version: rules, known: 2, named: {}, from: {} } }) as NodeStatus
  service.submit = async (bytes) => judged(bytes, await accept(bytes))
  api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
})
afterEach(async () => {
  await api.stop(0)
  rmSync(folder, { recursive: true })
})

function transaction(bytes: Uint8Array) {
  const signed = decodeSigned(sha256, bytes)
  if (!signed.ok) throw new Error(signed.why)
  return signed.value.transaction
}
const recordsOf = (bytes: Uint8Array) =>
  actionsOf(transaction(bytes)).map((action) => ('key' in action ? action.key : action.kind))

/** The receipt that the ledger would give: all actions or none. */
function judged(bytes: Uint8Array, submitted: Submitted): Submitted {
  const records = recordsOf(bytes)
  const at = records.findIndex((record) => foreign.has(record))
  const { id, height: blockHeight, index } = submitted
  const place = { id, height: blockHeight, index }
  const why = `${records.length > 1 ? `action ${at + 1}: ` : ''}${records[at]} belongs to another key`
  const receipt: Receipt =
    at === -1
      ? { ...place, ok: true, data: records.length === 1 ? { of: records[0] } : records.map((of) => ({ of })) }
      : { ...place, ok: false, code: 'NOT_AUTHORIZED', why }
  return { ...submitted, receipt }
}

const put = (key: string, more: object = {}) => JSON.stringify({ put: { key, value: `value of ${key}`, ...more } })
const write = (lines: readonly string[]) => writeFileSync(join(folder, 'in.jsonl'), lines.join('\n'))
const submit = (args: readonly string[] = [], options: RunOptions = {}): Promise<Outcome> =>
  runBaton(['submit', 'in.jsonl', '--url', `127.0.0.1:${api.address.port}`, '--key', 'key.json', '--json', ...args], {
    cwd: folder,
    onStart: (signal) => {
      kill = signal
    },
    ...options,
  })
interface Result {
  readonly line: number
  readonly id: string
  readonly ok: boolean
  readonly data?: { readonly of: string }
  readonly why?: string
}
const results = ({ stdout }: Outcome): readonly Result[] =>
  stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Result)
    .sort((a, b) => a.line - b.line)
const sent = () => service.submitted.map(recordsOf)

describe('lines that write different records', { timeout: TIMEOUT_MS }, () => {
  test('[CLI6] share a transaction, and each gets its own result', async () => {
    write([put('a'), '', put('b', { ifVersion: 0 }), put('a'), put('c')])
    const outcome = await submit()
    expect(outcome.status).toBe(0)
    expect(sent()).toEqual([
      ['a', 'b'],
      ['a', 'c'],
    ])
    expect(results(outcome).map(({ line, ok, data }) => `${line} ${ok} ${data?.of}`)).toEqual([
      '1 true a',
      '3 true b',
      '4 true a',
      '5 true c',
    ])
    expect(outcome.stderr).toMatch(/^4 lines: 4 executed in /)
  })

  test('[CLI6] have the limits of a transaction, and the one that the user sets', async () => {
    const long = 'x'.repeat(30_000)
    write([put('a', { value: long }), put('b', { value: long }), put('c', { value: long })])
    expect((await submit()).status).toBe(0)
    // Independent transactions are sent at the same time.
    expect(sent().sort()).toEqual([['a', 'b'], ['c']])
    write(Array.from({ length: 1_001 }, (_, at) => put(`k${at}`)))
    expect((await submit(['--restart'])).status).toBe(0)
    expect(
      sent()
        .map((records) => records.length)
        .sort((a, b) => a - b),
    ).toEqual([1, 1, 2, 1_000])
    write([put('a'), put('b'), put('c')])
    expect((await submit(['--restart', '--per-transaction', '1'])).status).toBe(0)
    expect(sent().slice(4).flat().sort()).toEqual(['a', 'b', 'c'])
  })

  test('[CLI6] are separated when one is refused, and only that one is', async () => {
    foreign = new Set(['k3', 'k7'])
    write(Array.from({ length: 20 }, (_, at) => put(`k${at}`)))
    const outcome = await submit()
    expect(outcome.status).toBe(65)
    const refused = results(outcome).filter(({ ok }) => !ok)
    expect(refused.map(({ line, why }) => `${line} ${why}`)).toEqual([
      '4 k3 belongs to another key',
      '8 k7 belongs to another key',
    ])
    expect(results(outcome).map(({ line }) => line)).toEqual(Array.from({ length: 20 }, (_, at) => at + 1))
    expect(sent().length).toBeLessThan(10)
    expect((await submit()).stderr).toMatch(/20 lines: 0 executed, 2 refused, 18 done before in /)
  })

  test('[CLI6] do not wait for lines that come later', async () => {
    const first = new Promise<void>((resolve) => {
      const { submit: accept } = service
      service.submit = (bytes) => {
        resolve()
        return accept(bytes)
      }
    })
    const { spawn } = await import('node:child_process')
    const main = batonScript()
    const url = `127.0.0.1:${api.address.port}`
    const child = spawn(process.execPath, [main, 'submit', '-', '--url', url, '--key', 'key.json'], { cwd: folder })
    child.stdin.write(`${put('a')}\n`)
    await first
    child.stdin.end(`${put('b')}\n`)
    expect(await new Promise((resolve) => child.on('close', resolve))).toBe(0)
    expect(sent()).toEqual([['a'], ['b']])
  })
})

test(
  '[CLI7] a line that can never take effect may be corrected before the next run',
  async () => {
    write([put('a'), put('b')])
    service.failures.push(...[1, 2].map(() => rejection('VERSION_CONFLICT: b has …')))
    const first = await submit()
    expect(
      results(first)
        .map(({ ok }) => ok)
        .sort(),
    ).toEqual([false, true])
    const wrong = results(first).find(({ ok }) => !ok)!.line
    write([put('a'), put('b')].map((line, at) => (at + 1 === wrong ? put('corrected') : line)))
    expect((await submit()).status).toBe(0)
    expect(sent().at(-1)).toEqual(['corrected'])
  },
  TIMEOUT_MS,
)

test(
  '[CLI6] several actions in one line are one transaction, and an older network refuses them with a reason',
  async () => {
    const pay = { pay: { to: formatAccount(OUTSIDER.publicKey), amount: 1 } }
    write([
      JSON.stringify({ all: [JSON.parse(put('a')), pay] }),
      JSON.stringify({ mint: { to: formatAccount(OUTSIDER.publicKey), amount: 1 } }),
    ])
    expect((await submit(['--no-references'])).status).toBe(0)
    const formats = service.submitted.map((bytes) => ('actions' in transaction(bytes) ? 2 : 1))
    expect(formats.sort()).toEqual([1, 2])
    rules = 1
    write([JSON.stringify(pay), put('b')])
    const older = await submit(['--restart', '--no-references'])
    expect(older.status).toBe(65)
    expect(results(older)).toMatchObject([
      { ok: false, message: 'the network has version 1 of the ledger rules, and the action pay needs version 2' },
      { ok: true },
    ])
    expect('actions' in transaction(service.submitted.at(-1)!)).toBe(false)
  },
  TIMEOUT_MS,
)

describe('after a kill', { timeout: TIMEOUT_MS }, () => {
  /** The second transaction gets into the chain, but its answer is lost. */
  async function killed(): Promise<void> {
    const accept = service.submit
    service.submit = async (bytes) => {
      const submitted = await accept(bytes)
      if (service.submitted.length < 2) return submitted
      kill('SIGKILL')
      return new Promise(() => {})
    }
    await submit(['--concurrency', '1'])
    service.submit = accept
  }

  test('[CLI7] the same lines are sent as the same transaction, at any later height and after a correction', async () => {
    write([put('a'), put('b'), put('a'), 'wrong', put('c'), put('d')])
    await killed()
    expect(sent()).toEqual([
      ['a', 'b'],
      ['a', 'c', 'd'],
    ])
    height = 9_000
    write([put('a'), put('b'), put('a'), put('e'), put('c'), put('d'), put('f')])
    const resumed = await submit()
    expect(results(resumed).map(({ line, ok }) => `${line} ${ok}`)).toEqual([
      '3 true',
      '4 true',
      '5 true',
      '6 true',
      '7 true',
    ])
    expect(sent().slice(2).sort()).toEqual([
      ['a', 'c', 'd'],
      ['e', 'f'],
    ])
    expect(service.submitted.filter((bytes) => Buffer.compare(bytes, service.submitted[1]!) === 0)).toHaveLength(2)
  })

  test('[CLI7] the progress file can end at any byte', async () => {
    write([put('a'), put('b'), put('c')])
    expect((await submit()).status).toBe(0)
    const file = join(folder, 'in.jsonl.progress')
    const text = readFileSync(file, 'utf8')
    const ends = [...text.matchAll(/\n/g)].map(({ index }) => index)
    // After the header, after the transaction was named, and in its outcome.
    for (const [end, isSame] of [
      [ends[1]! + 1, true],
      [ends[1]! + 9, true],
    ] as const) {
      writeFileSync(file, text.slice(0, end))
      const again = await submit()
      expect(again.status).toBe(0)
      expect(Buffer.compare(service.submitted.at(-1)!, service.submitted[0]!) === 0).toBe(isSame)
    }
    expect((await submit()).stderr).toMatch(/^3 lines: 0 executed, 3 done before in /)
  })

  test('[CLI7] lines whose transaction has expired are signed anew, as the file has them now', async () => {
    write([put('a'), put('b'), put('a'), put('c')])
    await killed()
    write([put('a'), put('b'), put('a'), put('x')])
    height = 20_000
    service.failures.push(rejection('EXPIRED: its last height was 10500, the next block has 20001'))
    const resumed = await submit()
    expect(results(resumed).map(({ line, ok }) => `${line} ${ok}`)).toEqual(['3 true', '4 true'])
    expect(transaction(service.submitted.at(-1)!)).toMatchObject({ until: 30_000 })
    expect(sent().at(-1)).toEqual(['a', 'x'])
  })
})
