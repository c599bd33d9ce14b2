/** Measures how many lines per second `baton submit` executes: records alone and with others in a transaction, and a table of payments. */

import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { formatAccount } from '@baton/shared/base/codec/account'
import { generateKeyPair, loadKey } from '../../node-runtime/src/client/index.ts'
import { batonScript } from '../../node-runtime/src/platform/program/entry.ts'
import { type BenchNetwork, type BenchOptions, withNetwork } from './bench-network.ts'

export interface BulkFigures {
  readonly singlePerSecond: number
  readonly sharedPerSecond: number
  readonly paymentsPerSecond: number
  readonly referencedPerSecond: number
}

/** Each run takes some seconds on an idle machine. */
const RECORDS = { single: 2_000, shared: 20_000 }
const PAYMENTS = 20_000
const PAYEES = 1_000
const VALUE_CHARACTERS = 150

/** Runs the command as a user would, however long it takes. */
const baton = ({ folder }: BenchNetwork, ...options: string[]) =>
  promisify(execFile)(process.execPath, [batonScript(), ...options], {
    cwd: folder,
    env: { ...process.env, XDG_STATE_HOME: folder },
  })

export function measureBulk(options: BenchOptions): Promise<BulkFigures> {
  return withNetwork(options, async (bench) => {
    await baton(bench, 'key', 'create', '--out', 'client.json')
    return {
      singlePerSecond: await records(bench, 'single', '--per-transaction', '1'),
      sharedPerSecond: await records(bench, 'shared'),
      paymentsPerSecond: await payments(bench, 'plain', {}, '--no-references'),
      referencedPerSecond: await payments(bench, 'referenced', { reference: '{Invoice}' }),
    }
  })
}

async function records(bench: BenchNetwork, name: keyof typeof RECORDS, ...options: string[]): Promise<number> {
  const record = (number: number) => ({
    put: { key: `${name}/${number}`, value: String(number).padStart(VALUE_CHARACTERS, '.'), ifVersion: 0 },
  })
  const lines = Array.from({ length: RECORDS[name] }, (_, at) => JSON.stringify(record(at)))
  const stderr = await submit(bench, `${name}.jsonl`, lines, options)
  const perSecond = /\(([\d,]+)\/s\)/.exec(stderr)?.[1]
  if (perSecond === undefined) throw new Error(`baton submit has named no rate: ${stderr}`)
  return Number(perSecond.replaceAll(',', ''))
}

/** From the start of the command to its end, because the checks for repeats come before the rate that it prints. */
async function payments(bench: BenchNetwork, name: string, fields: object, ...options: string[]): Promise<number> {
  const { network, client, folder } = bench
  const owner = network.files.owners[0]!
  const [asset, amount] = [`${owner.cluster}/${name}`, 100 * PAYMENTS]
  const to = (await loadKey(join(folder, 'client.json'))).publicKey
  await client.execute(await loadKey(owner.keyFile), [
    { kind: 'asset', asset, limit: amount },
    { kind: 'issue', asset, to, amount },
  ])
  const payees = await Promise.all(
    Array.from({ length: PAYEES }, async () => formatAccount((await generateKeyPair()).publicKey)),
  )
  const rows = Array.from({ length: PAYMENTS }, (_, at) => `INV-${at};${payees[at % PAYEES]};0,${10 + (at % 89)}`)
  const columns = { Amount: { number: '1.234,56', minorUnits: 2 } }
  writeFileSync(
    join(folder, 'mapping.json'),
    JSON.stringify({ columns, ignore: ['Invoice'], pay: { to: '{Account}', amount: '{Amount}', asset, ...fields } }),
  )
  const began = performance.now()
  await submit(bench, `${name}.csv`, ['Invoice;Account;Amount', ...rows], ['--mapping', 'mapping.json', ...options])
  return Math.round(PAYMENTS / ((performance.now() - began) / 1_000))
}

/** Returns what the command has said. Fails unless all lines were executed. */
async function submit(
  bench: BenchNetwork,
  file: string,
  lines: readonly string[],
  options: readonly string[],
): Promise<string> {
  writeFileSync(join(bench.folder, file), `${lines.join('\n')}\n`)
  const urls = bench.network.files.nodes.map(({ apiAddress }) => apiAddress).join(',')
  return (await baton(bench, 'submit', file, '--key', 'client.json', '--url', urls, ...options)).stderr
}
