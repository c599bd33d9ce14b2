/** Finds what an account holds, including records and proposals. No list of the state has those, so the transactions that name the account say what to ask for. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash, PublicKey } from '@baton/shared/base/ids'
import type { Party, PlainAction, Writers } from '@baton/shared/core/chain/transactions/actions'
import { effectsOf } from '@baton/shared/core/chain/transactions/effects'
import { type AnyTransaction, actionsOf } from '@baton/shared/core/chain/types'
import type { Asset } from '@baton/shared/core/ledger/owned/assets'
import type { BatonClient } from '../../client/baton-client.ts'
import { nullFor } from '../../client/proof-source.ts'
import { inBatches } from '../../platform/at-once.ts'
import { everyFound } from '../every-found.ts'
import { proposalsOf } from '../said-effects.ts'
import { ask } from './session.ts'

export const MOST_MEMBERS = 'most members'
export type Approvers = Writers | typeof MOST_MEMBERS

/** Each of `approvers` can move it by itself; without any, nobody can. `asset` is missing for the units of the network. */
export type Holding = { readonly approvers: readonly Approvers[] } & (
  | { readonly kind: 'balance'; readonly asset?: string; readonly amount: number; readonly decimals?: number }
  | { readonly kind: 'record'; readonly key: string; readonly parties: readonly Party[] }
)

/** What the transactions of an account name. */
export interface Traces {
  /** Undefined stands for the units of the network. */
  readonly assets: ReadonlySet<string | undefined>
  readonly records: ReadonlySet<string>
  /** Transactions that have proposed moves from the account, oldest first. */
  readonly proposals: readonly Hash[]
}

const QUERIES_AT_ONCE = 16

/** Parameters and errors are those of `everyFound`. */
export async function tracesOf(client: BatonClient, account: PublicKey, isRecentEnough = false): Promise<Traces> {
  const [assets, records] = [new Set<string | undefined>([undefined]), new Set<string>()]
  const proposals = new Map<Hash, number>()
  for await (const { id, height, transaction, receipt } of everyFound(
    client,
    [{ account }, { sender: account }],
    isRecentEnough,
  )) {
    if (transaction === null || !receipt.ok || overwrites(receipt.data)) continue
    if (proposesMove(transaction, account)) proposals.set(id, height)
    const executed = await proposalsOf([{ transaction, receipt }], (id) => client.transaction(id))
    for (const { action } of effectsOf(transaction, receipt, executed)) {
      if ('asset' in action) assets.add(action.asset)
      if (action.kind === 'put' || action.kind === 'give' || action.kind === 'move-record') records.add(action.key)
    }
    // A record that a proposal creates belongs to the proposer, and its approval does not name that key.
    for (const action of proposedIn(transaction)) if (action.kind === 'put') records.add(action.key)
  }
  const oldestFirst = [...proposals].reverse().sort(([, a], [, b]) => a - b)
  return { assets, records, proposals: oldestFirst.map(([id]) => id) }
}

function proposedIn(transaction: AnyTransaction): readonly PlainAction[] {
  return actionsOf(transaction).flatMap((action) => (action.kind === 'propose' ? action.actions : []))
}

function proposesMove(transaction: AnyTransaction, account: PublicKey): boolean {
  return proposedIn(transaction).some(
    (action) => (action.kind === 'move-balance' || action.kind === 'move-record') && action.from === account,
  )
}

/** A single write of a later version makes nobody a writer. */
function overwrites(data: unknown): boolean {
  return ((data as { readonly version?: number } | undefined)?.version ?? 1) > 1
}

/** A node that started from a snapshot may lack the first blocks. @throws BatonError NOT_HERE */
export async function requireWholeChain(client: BatonClient): Promise<void> {
  if ((await client.status()).height === 0) return
  if ((await client.block(1).catch(nullFor('NOT_HERE'))) === null) {
    throw new BatonError('NOT_HERE', 'this node lacks the first blocks, so it cannot find all that an account holds', {
      remedy:
        'give --url of a node that has the whole chain, or an archive as `from` under [history]. `baton account move` also takes --asset and --record',
    })
  }
}

/** Those of the assets and records that the account holds now, sorted. */
export async function holdingsAmong(
  client: BatonClient,
  account: PublicKey,
  { assets, records }: Omit<Traces, 'proposals'>,
): Promise<readonly Holding[]> {
  const balances = await inBatches([...assets].sort(), QUERIES_AT_ONCE, (asset) =>
    asset === undefined ? units(client, account) : balance(client, account, asset),
  )
  const written = await inBatches([...records].sort(), QUERIES_AT_ONCE, (key) => record(client, account, key))
  return [...balances, ...written].filter((holding) => holding !== null)
}

async function units(client: BatonClient, account: PublicKey): Promise<Holding | null> {
  const amount = (await ask<{ balance: number } | null>(client, `account/${account}`))?.balance ?? 0
  return amount === 0 ? null : { kind: 'balance', amount, approvers: [MOST_MEMBERS] }
}

async function balance(client: BatonClient, account: PublicKey, asset: string): Promise<Holding | null> {
  const amount = await ask<number>(client, `balance/${account}/${asset}`)
  if (amount === 0) return null
  const { decimals, recovery } = await ask<Asset>(client, `asset/${asset}`)
  const approvers = recovery === undefined ? [] : [recovery]
  return { kind: 'balance', asset, amount, ...(decimals === undefined ? {} : { decimals }), approvers }
}

async function record(client: BatonClient, account: PublicKey, key: string): Promise<Holding | null> {
  const stored = await ask<{ readonly writers?: Writers } | null>(client, `record/${key}`)
  if (stored === null) return null
  // A record that was last written under version 1 of the ledger rules names no writers: it belongs to its creator (LE14).
  const { writers = { parties: [account], threshold: 1 } } = stored
  if (!writers.parties.includes(account)) return null
  const recovery = await ask<Writers | null>(client, `recovery/${key}`)
  const others = { ...writers, parties: writers.parties.filter((party) => party !== account) }
  const approvers = [
    ...(recovery === null ? [] : [recovery]),
    ...(others.parties.length < others.threshold ? [] : [others]),
  ]
  return { kind: 'record', key, parties: writers.parties, approvers }
}
