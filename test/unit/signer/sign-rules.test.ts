import type { Epoch, Generation, Hash } from '@baton/shared/base/ids'
import { afterLoss } from '@baton/shared/core/mastership/signer/sign-chains'
import { NOTHING_SIGNED, type SignDecision, signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import type { SignRequest, SignState, SignStep } from '@baton/shared/formats/log/sign-state'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'

const token = (epoch: number) => ({ generation: 0 as Generation, epoch: epoch as Epoch })
const [A, B] = ['a', 'b'].map((letter) => letter.repeat(64) as Hash) as [Hash, Hash]

function ask(height: number, round: number, step: SignStep, block: Hash | null, date = 1): SignRequest {
  const content = `${step} ${block}` as Hash
  return { height, round, step, block, content, date: Uint8Array.of(date) }
}

/** One cluster, whose masters see what was signed before. */
class Cluster {
  state: SignState = NOTHING_SIGNED
  epoch = 1

  ask(...asked: Parameters<typeof ask>): SignDecision {
    const decision = signRules(this.state, ask(...asked), token(this.epoch))
    if (decision.kind === 'sign') this.state = decision.state
    return decision
  }
}

test('[SG1] the same request gets the first signature with its date, and another one at or below it is refused', () => {
  const cluster = new Cluster()
  expect(cluster.ask(5, 0, 'prevote', A, 1).kind).toBe('sign')
  expect(cluster.ask(5, 0, 'prevote', A, 2)).toEqual({ kind: 'repeat', date: Uint8Array.of(1) })
  for (const below of [
    cluster.ask(5, 0, 'prevote', B),
    cluster.ask(5, 0, 'proposal', A),
    cluster.ask(4, 9, 'precommit', A),
  ]) {
    expect(below).toMatchObject({
      kind: 'refuse',
      why: expect.stringMatching(/is not after the prevote of height 5, round 0/),
    })
  }
  expect(cluster.ask(5, 0, 'precommit', A).kind).toBe('sign')
})

test('[SG2] a new master stays bound when it precommits the same block, because its precommit may never leave', () => {
  const cluster = new Cluster()
  cluster.ask(5, 0, 'precommit', A)
  cluster.epoch = 2
  expect(cluster.ask(5, 1, 'precommit', A).kind).toBe('sign')
  expect(cluster.ask(5, 2, 'prevote', B).kind).toBe('abstain')
})

test('[SG2] a new master does not vote against a block that the one before has precommitted, until the next height', () => {
  const cluster = new Cluster()
  cluster.ask(5, 0, 'precommit', A)
  // The same master may have unlocked, which only its engine can tell.
  expect(cluster.ask(5, 1, 'prevote', B).kind).toBe('sign')
  cluster.epoch = 2
  expect(cluster.ask(5, 2, 'proposal', B).kind).toBe('sign')
  for (const other of [B, null]) expect(cluster.ask(5, 2, 'prevote', other).kind).toBe('abstain')
  expect(cluster.ask(5, 2, 'precommit', B).kind).toBe('abstain')
  expect(cluster.ask(5, 2, 'precommit', null).kind).toBe('sign')
  expect(cluster.ask(5, 3, 'prevote', A).kind).toBe('sign')
  expect(cluster.ask(6, 0, 'prevote', null).kind).toBe('sign')
})

const asked = fc.record({
  height: fc.integer({ min: 1, max: 3 }),
  round: fc.integer({ min: 0, max: 2 }),
  step: fc.constantFrom<SignStep>('proposal', 'prevote', 'precommit'),
  block: fc.constantFrom(A, B, null),
  switches: fc.boolean(),
})

test('[SG1, SG2] whatever is asked and whoever leads, no two contents share a place, and no master votes against an earlier lock', async () => {
  await fc.assert(
    fc.property(fc.array(asked, { maxLength: 60 }), (requests) => {
      const cluster = new Cluster()
      const signed = new Map<string, Hash>()
      const locks = new Map<number, { block: Hash; epoch: number }>()
      for (const { height, round, step, block, switches } of requests) {
        if (switches) cluster.epoch++
        const { content } = ask(height, round, step, block)
        const { kind } = cluster.ask(height, round, step, block)
        const place = `${height} ${round} ${step}`
        if (kind === 'repeat') expect(signed.get(place)).toBe(content)
        if (kind !== 'sign') continue
        expect(signed.has(place)).toBe(false)
        signed.set(place, content)
        const lock = locks.get(height)
        const isOfOthers = lock !== undefined && lock.epoch < cluster.epoch
        if (isOfOthers && step === 'prevote') expect(block).toBe(lock.block)
        if (isOfOthers && step === 'precommit' && block !== null) expect(block).toBe(lock.block)
        if (step === 'precommit' && block !== null) locks.set(height, { block, epoch: cluster.epoch })
      }
    }),
    { numRuns: 500, seed: seedOr(15) },
  )
})

test('[SG1] every step of the present round is repeated with its date, until the next round or a loss of the log', () => {
  const cluster = new Cluster()
  const steps = ['proposal', 'prevote', 'precommit'] as const
  for (const [at, step] of steps.entries()) cluster.ask(5, 0, step, A, at)
  cluster.epoch++
  expect(steps.map((step) => cluster.ask(5, 0, step, A, 9))).toEqual(
    [0, 1, 2].map((at) => ({ kind: 'repeat', date: Uint8Array.of(at) })),
  )
  expect(cluster.ask(5, 0, 'prevote', null).kind).toBe('refuse')
  expect(afterLoss(cluster.state).earlier).toEqual([])
  cluster.ask(5, 1, 'precommit', A)
  expect([cluster.ask(5, 0, 'prevote', A).kind, cluster.ask(5, 1, 'prevote', A).kind]).toEqual(['refuse', 'refuse'])
})
