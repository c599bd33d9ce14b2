import { toHex } from '@baton/shared/base/crypto/bytes'
import type { ClusterId, Epoch, Generation, Height, NetworkId, Round } from '@baton/shared/base/ids'
import { proposalSignBytes, voteSignBytes } from '@baton/shared/formats/votes/codec'
import type { Proposal, Vote } from '@baton/shared/formats/votes/messages'
import { expect, test } from 'vitest'
import { expectGolden } from '../../support/golden.ts'
import { C1, HASH_A, HASH_B, NETWORK } from '../../support/samples/fixed-network.ts'

const UNBOUND = { network: NETWORK, boundTo: null }

const own = { cluster: C1, generation: 0 as Generation, epoch: 3 as Epoch, height: 9 as Height, round: 1 as Round }
const vote: Omit<Vote, 'signature'> = { ...own, type: 'prevote', block: HASH_A }
const proposal: Omit<Proposal, 'signature'> = { ...own, validRound: -1, block: HASH_A }

test('[NW3] the signed bytes of votes and proposals match the stored ones', () => {
  expectGolden('sign-bytes', {
    prevote: toHex(voteSignBytes(UNBOUND, vote)),
    precommit: toHex(voteSignBytes(UNBOUND, { ...vote, type: 'precommit' })),
    nil: toHex(voteSignBytes(UNBOUND, { ...vote, block: null })),
    proposal: toHex(proposalSignBytes(UNBOUND, proposal)),
    proposalOfValidRound: toHex(proposalSignBytes(UNBOUND, { ...proposal, round: 2 as Round, validRound: 0 })),
  })
})

const changes = {
  cluster: 'c2' as ClusterId,
  generation: 1 as Generation,
  epoch: 4 as Epoch,
  height: 10 as Height,
  round: 0 as Round,
  block: HASH_B,
}

test('[NW3] the signed bytes of a vote cover every field', () => {
  const all = [
    vote,
    ...Object.entries(changes).map(([field, value]) => ({ ...vote, [field]: value })),
    { ...vote, type: 'precommit' as const },
    { ...vote, block: null },
  ].map((candidate) => toHex(voteSignBytes(UNBOUND, candidate)))
  all.push(toHex(voteSignBytes({ ...UNBOUND, network: 'other' as NetworkId }, vote)))
  expect(new Set(all).size).toBe(all.length)
})

test('[NW3] the signed bytes of a proposal cover every field, and never equal those of a vote', () => {
  const all = [
    proposal,
    ...Object.entries(changes).map(([field, value]) => ({ ...proposal, [field]: value })),
    { ...proposal, validRound: 0 },
  ].map((candidate) => toHex(proposalSignBytes(UNBOUND, candidate)))
  all.push(
    toHex(proposalSignBytes({ ...UNBOUND, network: 'other' as NetworkId }, proposal)),
    toHex(voteSignBytes(UNBOUND, vote)),
  )
  expect(new Set(all).size).toBe(all.length)
})
