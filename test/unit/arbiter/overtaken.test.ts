/** A register whose disks were put back to a state before a grant, while others can prove that grant. */

import type { NodeId } from '@baton/shared/base/ids'
import type { ProvenGrant, Seat } from '@baton/shared/core/mastership/arbiter/types'
import { grantOf } from '@baton/shared/core/mastership/registry/view'
import { describe, expect, test } from 'vitest'
import { A, ArbiterNodes, B, C, foundedNodes } from './fixture.ts'

const REFUSED = { kind: 'refused' } as const
const OWN = { kind: 'own' } as const

/** The proof that any node can show that has heard of the last grant. */
function provenBy(nodes: ArbiterNodes, node: NodeId): ProvenGrant {
  const { value } = nodes.states.get(node)!.decided!
  const registry = nodes.known(node)
  const { certificate } = registry.lastGrant
  return { grant: grantOf(registry, registry.lastGrant), credential: { grant: value.proof!, certificate } }
}

function claimed(nodes: ArbiterNodes, node: NodeId): void {
  nodes.cut(A)
  const request = nodes.claim(node, REFUSED)
  nodes.advance(500)
  expect(nodes.outcomes.get(request)).toEqual({ ok: true })
  nodes.mend(A)
  nodes.advance(1_000)
}

/** B has taken over from A, and then every disk is put back to its earlier state. */
function allPutBack() {
  const nodes = foundedNodes()
  const copies = new Map<NodeId, Seat>(nodes.disks)
  claimed(nodes, B)
  const proven = provenBy(nodes, C)
  for (const node of nodes.names) nodes.disks.set(node, copies.get(node)!)
  nodes.restartTogether(...nodes.names)
  nodes.advance(1_000)
  return { nodes, proven }
}

describe('a register that has forgotten a grant', () => {
  test('[MJ1, RG8] continues from the grant as soon as a node proves it: the cluster recovers, and no log can end that recovery early', () => {
    const { nodes, proven } = allPutBack()
    expect(nodes.known(C)).toMatchObject({ epoch: 1, master: A })
    nodes.feed(C, { kind: 'granted', ...proven })
    nodes.report(C)
    nodes.advance(1_000)
    for (const node of nodes.names) {
      const registry = nodes.known(node)
      expect(registry).toMatchObject({ epoch: 2, master: B, recovery: { lastClean: { syncSet: [] } } })
      expect(nodes.states.get(node)!.decided!.value.proof).toBe(proven.credential.grant)
    }
  })

  test('[MJ1, RG1] makes the next grant above it, as a recovering one', () => {
    const { nodes, proven } = allPutBack()
    for (const node of nodes.names) nodes.feed(node, { kind: 'granted', ...proven })
    nodes.report(B)
    nodes.advance(1_000)
    const request = nodes.claim(B, OWN)
    nodes.advance(1_000)
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    expect(nodes.known(A)).toMatchObject({ epoch: 3, master: B, lastGrant: { recovering: true } })
    expect(nodes.proof(A).signed.grant).toMatchObject({ epoch: 3, recovering: true })
  })

  test('[MJ1, RG2] refuses a claim for the forgotten token', () => {
    const { nodes, proven } = allPutBack()
    nodes.feed(A, { kind: 'granted', ...proven })
    const request = nodes.claim(A, OWN)
    nodes.advance(1_000)
    expect(nodes.outcomes.get(request)).toMatchObject({ ok: false, code: 'UNREACHABLE' })
    expect(nodes.known(A)).toMatchObject({ epoch: 2, master: B })
  })

  test('[MJ1] is not reset when a majority still has the grant: a node that has not heard of it yet is told', () => {
    const nodes = foundedNodes()
    nodes.cut(A)
    const request = nodes.claim(B, REFUSED)
    nodes.advance(500)
    expect(nodes.outcomes.get(request)).toEqual({ ok: true })
    const proven = provenBy(nodes, B)
    nodes.mend(A)
    nodes.letters.splice(0)
    nodes.feed(A, { kind: 'granted', ...proven })
    nodes.report(A)
    nodes.advance(1_000)
    expect(nodes.known(A)).toMatchObject({ epoch: 2, master: B, recovery: null })
  })

  test('[MJ1, RG2, RG8] starts again above the grant when every disk is empty: the founder recovers in the next generation', () => {
    const nodes = foundedNodes()
    claimed(nodes, B)
    const proven = provenBy(nodes, C)
    const empty = new ArbiterNodes()
    empty.restartTogether(...empty.names)
    for (const node of empty.names) empty.feed(node, { kind: 'granted', ...proven })
    empty.advance(2_000)
    expect(empty.known(B)).toMatchObject({ generation: 1, epoch: 1, master: A, lastGrant: { recovering: true } })
  })
})
