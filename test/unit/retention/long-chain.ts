/** A signed chain in a real database, with changes of its members and masters, whose node drops blocks. */

import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { finish } from '@baton/shared/base/long-work'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { type DropTerms, dropStep } from '@baton/shared/core/chain/retention/dropping'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { onTestFinished } from 'vitest'
import { openSqliteStore, type SqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { ownerOf } from '../../support/samples/signed-chain.ts'
import { C1, C2, C3, SignedConsortium } from '../members/signed-consortium.ts'

export function freshFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-retention-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** What a kill would leave now, after the next start and stop. */
export function afterKill(folder: string): string {
  const copy = freshFolder()
  cpSync(folder, copy, { recursive: true })
  openSqliteStore({ folder: copy }).close()
  return copy
}

/** 25 blocks. `payment` is in the third. */
export async function changingChain(genesis: Genesis, dateAfter?: (height: number) => number) {
  const folder = freshFolder()
  const network = new SignedConsortium(genesis, folder)
  onTestFinished(() => network.store.close())
  if (dateAfter !== undefined) network.dateAfter = dateAfter
  const early = await network.put('early')
  const [owner, asset] = [await ownerOf(C1), 'c1/EUR']
  await network.decide(
    await network.transaction(owner, { kind: 'asset', asset, limit: 1_000 }),
    await network.transaction(owner, { kind: 'issue', asset, to: OUTSIDER.publicKey, amount: 900 }),
  )
  const payment = await network.transaction(OUTSIDER, {
    kind: 'pay',
    asset,
    to: owner.publicKey,
    amount: 125,
    reference: 'R-1',
  })
  await network.decide(payment)
  await network.join()
  await network.elect(C1, 2)
  await network.put('between')
  await network.change({ kind: 'remove', cluster: C2, reason: 'ejected' })
  await network.replaceOwner(C3)
  await network.put('after')
  await network.elect(C1, 3)
  const late = await network.put('early')
  for (let block = 0; block < 5; block++) await network.decide()
  network.store.commit()
  return { network, folder, early, late, payment: payment.id }
}

/** One step. Returns how many blocks it has dropped. */
export function dropSome(store: SqliteStore, chain: ChainState, terms: Partial<DropTerms>): number {
  const usual = { keepMs: null, excessBytes: 0, needed: Number.POSITIVE_INFINITY, transactions: 100 }
  const { writes, blocks } = finish(dropStep(sha256, store, { ...usual, heartbeatBlockMs: 1_000, chain, ...terms }))
  store.apply(writes)
  store.commit()
  return blocks
}
