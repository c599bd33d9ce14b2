/** What `baton export` writes of a block, as rows with fixed columns. */

import type { Hash } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import {
  type Effect,
  effectsOf,
  type Proposals,
  spelledOut,
  writtenBy,
} from '@baton/shared/core/chain/transactions/effects'
import { type AnyTransaction, actionsOf, type Receipt } from '@baton/shared/core/chain/types'
import { type SeenVote, stateOfVote, type VoteState } from '../../api/availability.ts'
import { hasEffectFor, isFoundBy } from '../../api/matches.ts'
import type { Search } from '../../api/node-service.ts'
import type { Cell } from './csv.ts'

export interface ExportedBlock {
  readonly height: number
  readonly hash: Hash
  readonly previous: Hash
  readonly time: number
  readonly proposer: string
  readonly votes: readonly SeenVote[]
  readonly transactions: readonly {
    readonly id: Hash
    /** Given if the block has others, which are left out. */
    readonly index?: number
    readonly transaction: AnyTransaction | null
    /** Null: proven only by a later block. */
    readonly receipt: Receipt | null
  }[]
}

/** An object is the data of an application. */
type Row = Readonly<Record<string, Cell | object>>
type Rows = (block: ExportedBlock, search: Search | null, proposals: Proposals) => readonly Row[]

/** Every row has the columns of its kind, in this order. */
export const COLUMNS = {
  blocks: ['height', 'time', 'proposer', 'signed', 'missing', 'transactions', 'hash', 'previous', 'late', 'unknown'],
  transactions: [
    ...['height', 'index', 'time', 'id', 'sender', 'nonce', 'kind', 'key', 'value', 'ifVersion', 'to', 'amount'],
    ...['sequence', 'ok', 'data', 'code', 'why', 'part', 'details', 'reference', 'effects'],
  ],
  records: ['height', 'index', 'time', 'transaction', 'sender', 'key', 'version', 'value'],
  effects: [
    ...[
      'height',
      'index',
      'time',
      'transaction',
      'sender',
      'part',
      'proposal',
      'kind',
      'from',
      'to',
      'amount',
      'asset',
    ],
    ...['reference', 'key', 'version', 'value', 'writers', 'details'],
  ],
} as const

export type Exported = keyof typeof COLUMNS

export const ROWS: { readonly [One in Exported]: Rows } = {
  blocks: ({ height, hash, previous, time, proposer, votes, transactions }) => {
    const nodes = (state: VoteState) =>
      votes
        .filter((vote) => stateOfVote(vote) === state)
        .map(nameOf)
        .join(' ')
    const voters = {
      signed: nodes('signed'),
      late: nodes('late'),
      missing: nodes('missing'),
      unknown: nodes('unknown'),
    }
    return [{ height, time: dateOf(time), proposer, ...voters, transactions: transactions.length, hash, previous }]
  },
  /** One row for each action. That of a proposal or an approval has in `effects` what it executed. */
  transactions: (block, search, proposals) =>
    found(block, search, proposals).flatMap(({ index, id, transaction, receipt, effects }) => {
      const { sender = null, nonce = null } = transaction ?? {}
      const place = { height: block.height, index, time: dateOf(block.time), id, sender, nonce }
      const actions = transaction === null ? [{}] : actionsOf(transaction)
      const byPart = Map.groupBy(effects, ({ part }) => part)
      return actions.map((action, part) => {
        const data = receipt?.ok === true && actions.length > 1 ? dataOf(receipt, part) : receipt
        const executed = byPart.get(part)?.filter((effect) => effect.action !== action) ?? []
        const outcome = { ...outcomeOf(data), effects: executed.length === 0 ? null : executed.map(spelledOut) }
        return { ...place, ...columnsOf(action, ACTION_COLUMNS), ...outcome, part: part + 1 }
      })
    }),
  /** Every version that was written: the last one of a key is its value at the end of the range. */
  records: (block, search, proposals) =>
    found(block, search, proposals).flatMap(({ index, id, transaction, receipt }) => {
      if (transaction === null || receipt === null) return []
      const place = { height: block.height, index, time: dateOf(block.time), transaction: id }
      return writtenBy(transaction, receipt, proposals)
        .filter(({ key }) => search === null || !('key' in search) || key.startsWith(search.key))
        .map(({ key, version, value }) => ({ ...place, sender: transaction.sender, key, version, value }))
    }),
  /** One row for each action that took effect, in the transaction that executed it. */
  effects: (block, search, proposals) =>
    found(block, search, proposals).flatMap(({ index, id, transaction, effects }) => {
      const place = { height: block.height, index, time: dateOf(block.time), transaction: id }
      // `once` gives a reference to all that its transaction does.
      const [reference = null] = effects.flatMap(({ action }) => (action.kind === 'once' ? [action.reference] : []))
      return chosen(effects, search).map((effect) => ({
        ...place,
        sender: transaction!.sender,
        part: effect.part + 1,
        proposal: effect.proposal,
        reference,
        ...columnsOf(spelledOut(effect), COLUMNS.effects),
      }))
    }),
}

/** The fields of an action that have a column in `transactions` and are not in `details`. */
const ACTION_COLUMNS = ['kind', 'key', 'value', 'ifVersion', 'to', 'amount', 'sequence', 'reference']

/** What has no column of its own is in `details`. */
function columnsOf(action: object, known: readonly string[]): Row {
  const entries = Object.entries(action)
  const others = entries.filter(([name]) => !known.includes(name))
  const columns = Object.fromEntries(entries.filter(([name]) => known.includes(name)))
  return others.length === 0 ? columns : { ...columns, details: Object.fromEntries(others) }
}

/** The payments that share a transaction are chosen one by one. The actions of a proposal belong together, like payment and delivery of a sale. */
function chosen(effects: readonly Effect[], search: Search | null): readonly Effect[] {
  const real = effects.filter(({ action }) => action.kind !== 'require' && action.kind !== 'once')
  if (search === null || 'sender' in search) return real
  return [...Map.groupBy(real, ({ part }) => part).values()].filter((together) => hasEffectFor(search, together)).flat()
}

function dataOf(receipt: Extract<Receipt, { ok: true }>, part: number): Receipt {
  const data = (receipt.data as readonly unknown[] | undefined)?.[part]
  return { ...receipt, data }
}

function found({ transactions }: ExportedBlock, search: Search | null, proposals: Proposals) {
  return transactions
    .map((one, index) => {
      const { transaction, receipt } = one
      return { index, ...one, effects: transaction && receipt ? effectsOf(transaction, receipt, proposals) : [] }
    })
    .filter(
      ({ transaction, effects }) =>
        search === null || (transaction !== null && isFoundBy(search, transaction)) || hasEffectFor(search, effects),
    )
}

function outcomeOf(receipt: Receipt | null): Row {
  if (receipt === null) return { ok: null }
  if (!receipt.ok) return { ok: false, code: receipt.code, why: receipt.why }
  return { ok: true, data: (receipt.data ?? null) as Cell | object }
}

/** The node, or the cluster when no node is known. */
function nameOf({ node, cluster }: SeenVote): string {
  return node ?? cluster
}

function dateOf(time: number): string {
  return isoDate(time)
}
