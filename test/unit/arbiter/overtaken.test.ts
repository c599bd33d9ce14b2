/** A register whose disks were put back to a state before a grant, while others can prove that grant. */

import type { ProvenGrant, Seat } from '@baton/shared/core/arbiter/types'
import { grantOf } from '@baton/shared/core/registry/view'
import type { NodeId } from '@baton/shared/ids'
import { describe, expect, test } from 'vitest'
import { A, B, C, foundedMembers, Members } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const OWN = { kind: 'own' } as const

/** The proof that any node can show that has heard of the last grant. */
function provenBy(members: Members, node: NodeId): ProvenGrant {
  const { value } = members.states.get(node)!.decided!
  const registry = members.known(node)
  const { certificate } = registry.lastGrant
  return { grant: grantOf(registry, registry.lastGrant), credential: { grant: value.proof!, certificate } }
}

function claimed(members: Members, node: NodeId): void {
  members.cut(A)
  const request = members.claim(node, REFUSED)
  members.advance(500)
  expect(members.outcomes.get(request)).toEqual({ ok: true })
  members.mend(A)
  members.advance(1_000)
}

/** B has taken over from A, and then every disk is put back to its earlier state. */
function allPutBack() {
  const members = foundedMembers()
  const copies = new Map<NodeId, Seat>(members.disks)
  claimed(members, B)
  const proven = provenBy(members, C)
  for (const node of members.names) members.disks.set(node, copies.get(node)!)
  members.restartTogether(...members.names)
  members.advance(1_000)
  return { members, proven }
}

describe('a register that has forgotten a grant', () => {
  test('[MJ1, RG8] continues from the grant as soon as a node proves it: the cluster recovers, and no log can end that recovery early', () => {
    const { members, proven } = allPutBack()
    expect(members.known(C)).toMatchObject({ epoch: 1, master: A })
    members.feed(C, { kind: 'granted', ...proven })
    members.report(C)
    members.advance(1_000)
    for (const node of members.names) {
      const registry = members.known(node)
      expect(registry).toMatchObject({ epoch: 2, master: B, recovery: { lastClean: { syncSet: [] } } })
      expect(members.states.get(node)!.decided!.value.proof).toBe(proven.credential.grant)
    }
  })

  test('[MJ1, RG1] makes the next grant above it, as a recovering one', () => {
    const { members, proven } = allPutBack()
    for (const node of members.names) members.feed(node, { kind: 'granted', ...proven })
    members.report(B)
    members.advance(1_000)
    const request = members.claim(B, OWN)
    members.advance(1_000)
    expect(members.outcomes.get(request)).toEqual({ ok: true })
    expect(members.known(A)).toMatchObject({ epoch: 3, master: B, lastGrant: { recovering: true } })
    expect(members.proof(A).signed.grant).toMatchObject({ epoch: 3, recovering: true })
  })

  test('[MJ1, RG2] refuses a claim for the forgotten token', () => {
    const { members, proven } = allPutBack()
    members.feed(A, { kind: 'granted', ...proven })
    const request = members.claim(A, OWN)
    members.advance(1_000)
    expect(members.outcomes.get(request)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    expect(members.known(A)).toMatchObject({ epoch: 2, master: B })
  })

  test('[MJ1] is not reset when a majority still has the grant: a node that has not heard of it yet is told', () => {
    const members = foundedMembers()
    members.cut(A)
    const request = members.claim(B, REFUSED)
    members.advance(500)
    expect(members.outcomes.get(request)).toEqual({ ok: true })
    const proven = provenBy(members, B)
    members.mend(A)
    members.letters.splice(0)
    members.feed(A, { kind: 'granted', ...proven })
    members.report(A)
    members.advance(1_000)
    expect(members.known(A)).toMatchObject({ epoch: 2, master: B, recovery: null })
  })

  test('[MJ1, RG2, RG8] starts again above the grant when every disk is empty: the founder recovers in the next generation', () => {
    const members = foundedMembers()
    claimed(members, B)
    const proven = provenBy(members, C)
    const empty = new Members()
    empty.restartTogether(...empty.names)
    for (const node of empty.names) empty.feed(node, { kind: 'granted', ...proven })
    empty.advance(2_000)
    expect(empty.known(B)).toMatchObject({ generation: 1, epoch: 1, master: A, lastGrant: { recovering: true } })
  })
})
