/** What transactions did, as a node says: for the commands without `--genesis`. Null where the node cannot tell. */

import type { Hash, Height } from '@baton/shared/base/ids'
import { effectsOf, executedProposals, type Proposals, spelledOut } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction, Receipt } from '@baton/shared/core/chain/types'
import type { BatonClient } from '../client/baton-client.ts'
import { NO_SEARCH, nullFor, SEARCH_RETRY_MS } from '../client/proof-source.ts'
import { type OwnerChange, ownerChangeIn } from '../client/proven-history.ts'
import { lastOwnerChanges } from '../client/search.ts'

interface Said {
  readonly transaction: AnyTransaction | null
  readonly receipt: Receipt | null
}

/** Reads the proposals that these transactions have executed. @throws what `read` throws */
export async function proposalsOf(all: readonly Said[], read: (id: Hash) => Promise<unknown>): Promise<Proposals> {
  const proposals = new Map<Hash, AnyTransaction | null>()
  for (const { transaction, receipt } of all) {
    if (transaction === null || receipt === null) continue
    for (const id of executedProposals(transaction, receipt)) proposals.set(id, ((await read(id)) as Said).transaction)
  }
  return (id) => proposals.get(id) ?? null
}

export async function saidEffects(client: BatonClient, said: Said): Promise<OwnerChange['effects'] | null> {
  const proposals = await saidProposals(client, [said])
  const { transaction, receipt } = said
  return transaction && receipt && proposals && effectsOf(transaction, receipt, proposals).map(spelledOut)
}

export async function saidOwnerChanges(client: BatonClient, key: string, height: Height) {
  const found = await lastOwnerChanges(height, (options) =>
    client.transactions({ writers: key }, { ...options, retryForMs: SEARCH_RETRY_MS }).catch(nullFor(...NO_SEARCH)),
  )
  if (found === null) return null
  const proposals = await saidProposals(client, found)
  return proposals && found.map((one) => ownerChangeIn(one, proposals))
}

function saidProposals(client: BatonClient, all: readonly Said[]): Promise<Proposals | null> {
  return proposalsOf(all, (id) => client.transaction(id)).catch(nullFor('NOT_FOUND', 'NOT_HERE'))
}
