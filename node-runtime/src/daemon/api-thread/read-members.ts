/** The members and their open changes, as the database has them. */
import { VOTES_KEY, votesIn } from '@baton/shared/core/ledger/execution/rules-votes'
import { readOpenChanges } from '@baton/shared/core/ledger/state/stored-members'
import { type MemberList, newestSet } from '@baton/shared/core/members/member-list'
import { neededFor, signingKeys } from '@baton/shared/core/members/signers'
import { ownersOf } from '@baton/shared/genesis'
import type { Height } from '@baton/shared/ids'
import type { ChainReader } from '@baton/shared/ports/node-store'
import type { MembersAnswer } from '../../api/node-service.ts'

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
