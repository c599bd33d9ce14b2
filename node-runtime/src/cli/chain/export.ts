import { setTimeout as pause } from 'node:timers/promises'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height } from '@baton/shared/base/ids'
import { stringify } from '../../api/answer.ts'
import type { Search } from '../../api/node-service.ts'
import { readAccount } from '../../client/account.ts'
import { apiCredentials } from '../../client/api-credentials.ts'
import { BatonClient } from '../../client/baton-client.ts'
import type { BlockPage } from '../../client/block-range.ts'
import { nodeUrls } from '../../client/node-urls.ts'
import { STALE_READS } from '../../client/stale-reads.ts'
import { byIndex } from '../../ledger-tools/export/by-index.ts'
import { type Cell, CSV_START, csvLine } from '../../ledger-tools/export/csv.ts'
import { openOutput } from '../../ledger-tools/export/output.ts'
import { COLUMNS, type Exported, type ExportedBlock, ROWS } from '../../ledger-tools/export/rows.ts'
import { withOpened } from '../../ledger-tools/opened.ts'
import { proposalsOf } from '../../ledger-tools/said-effects.ts'
import { inertLines } from '../../platform/text/inert.ts'
import { stopSignal } from '../stop-signal.ts'
import { asSaid, malformed } from './as-said.ts'
import type { Options } from './commands.ts'
import { readArchive } from './from-archive.ts'
import { checkNetwork, openerOf, requireArchiveFor, trusted } from './proving.ts'

const FORMATS = ['csv', 'jsonl']
/** Long enough for a node that has just been started to catch up with the one that was asked before. */
const RETRY_MS = 30_000
const PAUSE_MS = 500

/**
 * Writes the blocks of a range one page after the other, so that the memory does not grow with the range. What is written ends with a whole block,
 * and a file gets its name only with the last one.
 * @throws BatonError BAD_REQUEST, NOT_FOUND above the tip, CONFIG_INVALID when the file exists, UNREACHABLE, PROOF_INVALID …
 */
export async function exportChain(what: string, options: Options['export']): Promise<void> {
  const { from, format, out, genesis, url } = options
  if (!Object.hasOwn(COLUMNS, what)) throw unknownChoice(what, 'exported', Object.keys(COLUMNS))
  if (!FORMATS.includes(format)) throw unknownChoice(format, 'written', FORMATS)
  const kind = what as Exported
  const search = searchOf(kind, options)
  if (options.archive !== undefined && genesis === undefined) {
    throw new BatonError('BAD_REQUEST', '--archive is for a proven export', { remedy: 'add --genesis genesis.json' })
  }
  requireArchiveFor(options)
  const trust = genesis === undefined ? null : await trusted(genesis)
  const archive =
    options.archive === undefined ? null : await readArchive({ ...options, archive: options.archive }, trust!.genesis)
  let made: BatonClient | undefined
  /** An export from an archive asks no node. */
  const client = () => {
    made ??= new BatonClient({
      ...apiCredentials(),
      ...trust,
      urls: nodeUrls(url),
      retryForMs: RETRY_MS,
      ...STALE_READS,
    })
    return made
  }
  const stopped = stopSignal()
  let next = from
  let rows = 0
  try {
    if (trust !== null && archive === null) await checkNetwork(client(), trust.genesis, options)
    const opener = await openerOf(client, options)
    const columns = [...COLUMNS[kind], ...(opener === null ? [] : ['sealed'])]
    const to = options.to ?? archive?.source.to ?? (await client().status()).height
    if (archive !== null && options.to !== undefined && from > to)
      throw new BatonError('BAD_REQUEST', `--from ${from} is above --to ${to}`)
    const read = (height: number): Promise<BlockPage<ExportedBlock>> =>
      archive?.source.blocks(height as Height, to) ?? (trust === null ? shown : proven)(client(), height, to)
    const proposal = (id: Hash) =>
      archive?.prover().transaction(id) ?? (trust === null ? client().transaction(id) : client().provenTransaction(id))
    // Before the file is made: a wrong range leaves nothing behind.
    const indexed = search !== null && trust === null && from <= to ? await byIndex(client(), search, from, to) : null
    let page = indexed === null ? await read(from) : { blocks: indexed, next: null }
    const output = await openOutput(out)
    let isWhole = false
    try {
      if (format === 'csv') await output.write(`${CSV_START}${csvLine(columns)}`)
      for (;;) {
        const executed = kind === 'blocks' ? [] : page.blocks.flatMap(({ transactions }) => transactions)
        const proposals = await proposalsOf(executed, proposal)
        const found = page.blocks.flatMap((block) => ROWS[kind](block, search, proposals))
        const texts = (opener === null ? found : await withOpened(found, opener)).map(textIn(format, columns))
        await output.write(texts.join(''))
        rows += texts.length
        next = page.next ?? to + 1
        if (page.next === null || stopped.aborted) break
        page = await whenThere(() => read(next))
      }
      if (next <= to) process.exitCode = 130
      else await output.finish()
      isWhole = next > to
    } finally {
      const part = isWhole ? null : await output.breakOff(next > from)
      if (part !== null)
        process.stderr.write(`the export is not whole, so there is no ${out}; its beginning is in ${part}\n`)
    }
  } finally {
    await made?.close()
    if (next > from) process.stderr.write(`${summary(rows, from, next, options.to)}\n`)
  }
}

function summary(rows: number, from: number, next: number, to: number | undefined): string {
  const more = to !== undefined && next > to ? '' : `; continue with --from ${next}`
  return `${rows} ${rows === 1 ? 'row' : 'rows'} of the blocks ${from} to ${next - 1}${more}`
}

function textIn(format: string, columns: readonly string[]) {
  return (row: ReturnType<(typeof ROWS)[Exported]>[number]): string => {
    const cells = columns.map((column) => row[column] ?? null)
    if (format === 'csv') return csvLine(cells.map((cell) => (isObject(cell) ? stringify(cell) : cell)))
    return `${inertLines(stringify(Object.fromEntries(columns.map((column, at) => [column, cells[at]]))))}\n`
  }
}

function isObject(cell: Cell | object): cell is object {
  return typeof cell === 'object' && cell !== null
}

async function shown(client: BatonClient, from: number, to: number): Promise<BlockPage<ExportedBlock>> {
  const { blocks, next } = await client.blocks({ from, to })
  const read = asSaid(() =>
    blocks.map(({ height, hash, header, votes, executed }) => {
      const { previous, time, proposer } = header
      return { height, hash, previous, time, proposer, votes, transactions: executed }
    }),
  )
  // Otherwise a node could repeat a page for ever, or end the export early as if it were whole.
  const end = from + read.length
  if (read.length === 0 || read.some(({ height }, at) => height !== from + at) || (next ?? to + 1) !== end)
    throw malformed(`it has other blocks than those from ${from} on`)
  return { blocks: read, next }
}

/** Waits for the block above the page, which certifies the results of its last one. */
async function proven(client: BatonClient, from: number, to: number): Promise<BlockPage<ExportedBlock>> {
  const until = performance.now() + RETRY_MS
  for (;;) {
    const page = await client.provenBlocks({ from, to })
    const last = page.blocks.at(-1)!
    if (last.transactions.every(({ receipt }) => receipt !== null)) return page
    if (performance.now() > until) {
      throw new BatonError('PROOF_INVALID', `no block has certified the results of block ${last.height}`, {
        remedy: `ask another node, or end with --to ${last.height - 1}; \`baton status\` shows whether the chain has stalled`,
      })
    }
    await pause(PAUSE_MS)
  }
}

/** The next node may be a little behind the one that has answered before. */
async function whenThere<Page>(read: () => Promise<Page>): Promise<Page> {
  const until = performance.now() + RETRY_MS
  for (;;) {
    try {
      return await read()
    } catch (error) {
      const isBehind = error instanceof BatonError && error.code === 'NOT_FOUND'
      if (!isBehind || performance.now() > until) throw error
      await pause(PAUSE_MS)
    }
  }
}

/** @throws BatonError BAD_REQUEST */
function searchOf(kind: Exported, { key, sender, account }: Options['export']): Search | null {
  const given = Object.entries({ key, sender, account }).filter(([, value]) => value !== undefined)
  const [first] = given
  if (first === undefined) return null
  if (given.length > 1) throw new BatonError('BAD_REQUEST', 'give only one of --key, --sender and --account')
  const [name, value] = first as [string, string]
  if (kind === 'blocks')
    throw new BatonError('BAD_REQUEST', `--${name} chooses records, effects or transactions, not blocks`)
  return { [name]: name === 'key' ? value : readAccount(value, `--${name}`) } as Search
}

function unknownChoice(text: string, done: string, choices: readonly string[]): BatonError {
  return new BatonError('BAD_REQUEST', `"${text}" cannot be ${done}`, { remedy: `choose from: ${choices.join(', ')}` })
}
