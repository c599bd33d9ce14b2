/** What the API thread answers from the database alone. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { VOTES_KEY, votesIn } from '@baton/shared/core/chain/execution/rules-votes'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { firstBlock, transactionNotHere } from '@baton/shared/core/chain/state/first-block'
import { readOpenChanges } from '@baton/shared/core/chain/state/stored-members'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { ownersOf } from '@baton/shared/formats/genesis/genesis'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { neededFor, signingKeys } from '@baton/shared/formats/members/signers'
import { changeNotice } from '@baton/shared/trust/change-notice'
import type { ChainService, MembersAnswer } from '../../../api/node-service.ts'
import type { EarlierBlocks } from '../archive/earlier-blocks.ts'
import { ChainReadings } from './read-chain.ts'
import type { StoredBlocks } from './stored-blocks.ts'
import type { TransactionIndex } from './transaction-index.ts'
import { TransactionProofs } from './transaction-proofs.ts'

export function chainService(
  reader: ChainReader,
  blocks: StoredBlocks,
  members: () => MemberList,
  index: Pick<TransactionIndex, 'find' | 'excludes'> | null,
  archive: EarlierBlocks | null = null,
): ChainService {
  const proofs = new TransactionProofs(sha256, reader, blocks)
  const readings = new ChainReadings(sha256, reader, blocks, members)
  return {
    transaction: (id) => proofs.prove(id),
    transactionsAt: (places) => readings.transactions(places),
    search: (...asked) => index?.find(...asked) ?? null,
    block: (height) => readings.block(height),
    withoutMatch: (search, height) => (index?.excludes(search, height) ? readings.bare(height) : null),
    summary: (height) => readings.summary(height),
    header: (height) => blocks.evidence(height),
    members: (tip) => readMembers(reader, members(), tip),
    changeProofs: (after) => readChangeProofs(reader, after),
    notHere: (id) => transactionNotHere(reader, id),
    ...(archive !== null && {
      archive: {
        transaction: (id) => archive.transaction(id, reader.transaction(id)?.height),
        async pageFrom(from) {
          if (from < 1 || from >= firstBlock(reader)) return null
          const page = await archive.blocksFrom(from)
          const block = (height: Height) => {
            const one = page[height - from]!
            return readings.decided(one, { block: one.evidence, next: one.next })
          }
          return { block, last: (from + page.length - 1) as Height }
        },
      },
    }),
  }
}

/** The members, their open changes and the proofs of the executed ones, as the database has them. */
function readMembers(reader: Pick<ChainReader, 'stateValue'>, members: MemberList, height: Height): MembersAnswer {
  const set = newestSet(members)
  // The state has the votes from version 2 of the ledger rules on.
  const votes = reader.stateValue(VOTES_KEY)
  const minters = votes === null ? ownersOf({ clusters: set.everyone }) : votesIn(votes, height).votes.minters
  const keys = signingKeys(set, minters)
  const open = readOpenChanges(reader).map(({ hash, change, keys: signed }) => {
    const signers = signed.flatMap((key) => keys.get(key) ?? []).sort()
    return { hash, change, signers, needed: neededFor(set, change.what) }
  })
  return { height, set, changes: members.changes, open, keys: Object.fromEntries(keys) }
}

function readChangeProofs(
  reader: Pick<ChainReader, 'stateValue'>,
  after: number,
): ReturnType<ChainService['changeProofs']> {
  const changes: Jws[] = []
  let room: number = LIMITS.changePageCharacters
  for (const proof of storedChangeProofs(reader, after)) {
    const line = changeNotice(proof)
    room -= line.length
    if (room < 0 || changes.length === LIMITS.changesPerPage) return { changes, more: true }
    changes.push(line)
  }
  return { changes, more: false }
}
