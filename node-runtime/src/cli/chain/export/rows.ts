/** What `baton export` writes of a block, as rows with fixed columns. */
import type { ClusterVote } from '@baton/shared/core/ledger/blocks/cluster-votes'
import { writtenBy } from '@baton/shared/core/ledger/built-in/records'
import { type AnyTransaction, actionsOf, type Receipt } from '@baton/shared/core/ledger/types'
import type { Hash } from '@baton/shared/ids'
import type { Search } from '../../../api/node-service.ts'
import { isFoundBy } from '../../../client/search.ts'
import type { Cell } from './csv.ts'

export interface ExportedBlock {
  readonly height: number
  readonly hash: Hash
  readonly previous: Hash
  readonly time: number
  readonly proposer: string
  readonly votes: readonly ClusterVote[]
  readonly transactions: readonly {
    readonly id: Hash
    readonly transaction: AnyTransaction | null
    /** Null: proven only by a later block. */
    readonly receipt: Receipt | null
  }[]
  /** Transactions with the proposals that were approved in this block. */
  readonly proposals?: ReadonlyMap<Hash, AnyTransaction>
}

/** An object is the data of an application. */
type Row = Readonly<Record<string, Cell | object>>
type Rows = (block: ExportedBlock, search: Search | null) => readonly Row[]

/** Every row has the columns of its kind, in this order. */
export const COLUMNS = {
  blocks: ['height', 'time', 'proposer', 'signed', 'missing', 'transactions', 'hash', 'previous'],
  transactions: [
    ...['height', 'index', 'time', 'id', 'sender', 'nonce', 'kind', 'key', 'value', 'ifVersion', 'to', 'amount'],
    ...['sequence', 'ok', 'data', 'code', 'why', 'part', 'details'],
  ],
  records: ['height', 'index', 'time', 'transaction', 'sender', 'key', 'version', 'value'],
} as const

export type Exported = keyof typeof COLUMNS

export const ROWS: { readonly [One in Exported]: Rows } = {
  blocks: ({ height, hash, previous, time, proposer, votes, transactions }) => {
    const nodes = (signed: boolean) => votes.filter((vote) => vote.signed === signed).map(nameOf)
    const voters = { signed: nodes(true).join(' '), missing: nodes(false).join(' ') }
    return [{ height, time: dateOf(time), proposer, ...voters, transactions: transactions.length, hash, previous }]
  },
  /** One row for each action. */
  transactions: (block, search) =>
    found(block, search).flatMap(({ index, id, transaction, receipt }) => {
      const { sender = null, nonce = null } = transaction ?? {}
      const place = { height: block.height, index, time: dateOf(block.time), id, sender, nonce }
      const actions = transaction === null ? [{}] : actionsOf(transaction)
      return actions.map((action, part) => {
        const data = receipt?.ok === true && actions.length > 1 ? dataOf(receipt, part) : receipt
        return { ...place, ...columnsOf(action), ...outcomeOf(data), part: part + 1 }
      })
    }),
  /** Every version that was written: the last one of a key is its value at the end of the range. */
  records: (block, search) =>
    // An approval does not name the records that it writes.
    found(block, search !== null && 'key' in search ? null : search).flatMap(({ index, id, transaction, receipt }) => {
      if (transaction === null || receipt === null) return []
      const place = { height: block.height, index, time: dateOf(block.time), transaction: id }
      return writtenBy(transaction, receipt, (made) => block.proposals?.get(made) ?? null)
        .filter(({ key }) => search === null || !('key' in search) || key.startsWith(search.key))
        .map(({ key, version, value }) => ({ ...place, sender: transaction.sender, key, version, value }))
    }),
}

/** What has no column of its own is in `details`. */
function columnsOf(action: object): Row {
  const known: readonly string[] = COLUMNS.transactions
  const entries = Object.entries(action)
  const others = entries.filter(([name]) => !known.includes(name))
  const columns = Object.fromEntries(entries.filter(([name]) => known.includes(name)))
  return others.length === 0 ? columns : { ...columns, details: Object.fromEntries(others) }
}

function dataOf(receipt: Extract<Receipt, { ok: true }>, part: number): Receipt {
  const data = (receipt.data as readonly unknown[] | undefined)?.[part]
  return { ...receipt, data }
}

function found({ transactions }: ExportedBlock, search: Search | null) {
  return transactions
    .map((one, index) => ({ ...one, index }))
    .filter(({ transaction }) => search === null || (transaction !== null && isFoundBy(search, transaction)))
}

function outcomeOf(receipt: Receipt | null): Row {
  if (receipt === null) return { ok: null }
  if (!receipt.ok) return { ok: false, code: receipt.code, why: receipt.why }
  return { ok: true, data: (receipt.data ?? null) as Cell | object }
}

/** The node, or the cluster when no node is known. */
function nameOf({ node, cluster }: ClusterVote): string {
  return node ?? cluster
}

function dateOf(time: number): string {
  return new Date(time).toISOString()
}
