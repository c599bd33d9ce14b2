/** A page of an archive: whatever passes its check has the blocks and receipts of the chain. */
import assert from 'node:assert/strict'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { checkArchivePage, decodeArchivePage, encodeArchivePage } from '@baton/shared/core/chain/retention/archive-page'
import { checkStoredBlock } from '@baton/shared/core/chain/state/stored-block'
import { ALICE, Ledger, put, signed } from '../../unit/ledger/ledger-network.ts'

const ledger = new Ledger()
for (const key of ['a', 'b', 'c']) ledger.run(signed(ALICE, put(key, 'v')))
const [first, second, next] = [1, 2, 3].map((height) =>
  finish(checkStoredBlock(sha256, ledger.store, height as Height)),
)
const evidence = (height: number) => decidedHeader(sha256, ledger.store, height as Height)!

export function seeds() {
  const rest = { certificate: second!.certificate, next: evidence(3) }
  return [encodeArchivePage([first!, second!], rest, (height) => evidence(height).credentials)]
}

export function check(input: Buffer): void {
  const page = decodeArchivePage(new Uint8Array(input))
  if (!page.ok) return
  const checked = checkArchivePage(sha256, page.value, { ...next!.block, votes: [], checks: [] }, 1 as Height)
  if (!checked.ok) return
  const results = checked.value.map(({ block, result }) => [block.hash, result])
  assert.deepEqual(
    results,
    [first!, second!].map(({ block, result }) => [block.hash, result]),
  )
}
