/** The members, their open changes and the proofs of the executed ones, as the database has them. */

import type { Height, Jws } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { VOTES_KEY, votesIn } from '@baton/shared/core/chain/execution/rules-votes'
import { storedChangeProofs } from '@baton/shared/core/chain/proofs/change-proof'
import { readOpenChanges } from '@baton/shared/core/chain/state/stored-members'
import type { ChainReader } from '@baton/shared/core/chain/store'
import { ownersOf } from '@baton/shared/formats/genesis/genesis'
import { type MemberList, newestSet } from '@baton/shared/formats/members/member-list'
import { neededFor, signingKeys } from '@baton/shared/formats/members/signers'
import { changeNotice } from '@baton/shared/trust/change-notice'
import type { ChainService, MembersAnswer } from '../../../api/node-service.ts'

export function readMembers(
  reader: Pick<ChainReader, 'stateValue'>,
  members: MemberList,
  height: Height,
): MembersAnswer {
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

export function readChangeProofs(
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
