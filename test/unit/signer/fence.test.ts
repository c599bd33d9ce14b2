/** SG9: a cluster that has lost its log signs again with no operator. */

import type { Hash } from '@baton/shared/base/ids'
import { type SignedChain, SignGate } from '@baton/shared/core/mastership/signer/sign-gate'
import { FENCED_FOR_MS, type SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import { isLeading } from '@baton/shared/core/node/state'
import type { SignPlace, SignRequest, SignState } from '@baton/shared/formats/log/sign-state'
import { expect, test } from 'vitest'
import { run } from '../../sim/run/run.ts'
import { drawValidatorSpec } from '../../sim/validator/spec.ts'
import { epochOf, settledWorld, syncSetOf } from '../../support/world/settled.ts'

const NOW = 1_000_000
const LAST = {
  height: 17,
  round: 0,
  step: 'precommit',
  content: 'a'.repeat(64) as Hash,
  date: Uint8Array.of(1),
} as const

function recovering(last: SignState['last'] = LAST, more: Partial<SignState> = {}, order: SignedUpTo | null = null) {
  const seen = { hasFenced: true as boolean | null, recorded: null as SignPlace | null }
  const gate = new SignGate({
    signState: () => ({ last, lock: null, lost: seen.recorded === null, ...more }),
    isTakingOver: () => false,
    hasFenced: () => seen.hasFenced,
    isStalled: () => false,
    behind: () => null,
    order: () => order,
    fork: () => null,
    signedInFile: () => null,
    wallClock: () => NOW,
  })
  gate.mastershipBegan()
  /** Asks for the height after this block, and returns the objection. */
  const ask = (height: number, more: Partial<SignedChain> = {}, whileReading = () => {}) => {
    const work = gate.answer({ height: height + 1 } as SignRequest)
    for (let next = work.next(); next.done !== true;) {
      const task = next.value
      if (task.kind === 'signedBefore') seen.recorded = task.place
      if (task.kind === 'readChain') whileReading()
      next = work.next(task.kind === 'readChain' ? { height, date: NOW + 1, signed: 17, ...more } : { signs: true })
    }
    return gate.objection
  }
  return { seen, gate, ask }
}

test('[SG9] a master abstains until it has fenced the others, and two more blocks have come', () => {
  const { seen, ask } = recovering()
  seen.hasFenced = false
  expect([ask(20), ask(30)]).toMatchObject([{ until: null }, { until: null }])
  seen.hasFenced = true
  expect([ask(31), ask(32), seen.recorded]).toMatchObject([{ until: 33 }, { until: 33 }, null])
  expect([ask(33), seen.recorded?.height]).toEqual([null, 33])
})

test('[SG9] blocks from before the fence do not end the wait, nor does the fence of an earlier mastership', () => {
  const { seen, gate, ask } = recovering()
  ask(20)
  expect(ask(25, { date: NOW - 1 })).toMatchObject({ kind: 'abstains' })
  let masterships = 0
  ask(26, {}, () => masterships++ === 0 && gate.mastershipBegan())
  expect(seen.recorded).toBeNull()
})

test('[SG9] a vote of another signer after the fence keeps the cluster silent', () => {
  const { ask } = recovering()
  ask(20)
  expect(ask(23, { signed: 22 })).toMatchObject({ kind: 'signed-elsewhere' })
})

test('[SG9] only an operator ends the loss in a cluster that may sign alone, or has never signed', () => {
  const [alone, unadopted] = [recovering(), recovering(null)]
  alone.seen.hasFenced = null
  for (const { ask } of [alone, unadopted])
    expect([ask(20), ask(30)]).toEqual([{ kind: 'log-lost' }, { kind: 'log-lost' }])
})

test('[SG9] an order that has long waited on this host does not end the loss', () => {
  const { seen, ask } = recovering(LAST, {}, { place: LAST, at: NOW - 2 * FENCED_FOR_MS })
  expect([ask(20), seen.recorded]).toMatchObject([{ kind: 'abstains' }, null])
})

test('[SG9] the chain ends a loss also before the first signature after a fork', () => {
  const { ask } = recovering(null, { former: [{ chain: 'old', last: LAST, lock: null, lost: true }] })
  expect([ask(20), ask(22)]).toMatchObject([{ kind: 'abstains' }, null])
})

const validator = () => settledWorld({ clusters: 1, nodes: 3, majorities: 1, durability: 'required', signs: true })

test('[SG4] a node without a ready engine holds the log, and passes it on when the master is lost', () => {
  const world = validator()
  for (const node of ['c1-n2', 'c1-n3']) world.host(node).feed({ kind: 'engine', ready: false })
  world.kill('c1-n2')
  expect(world.run(10_000, () => syncSetOf(world, 'c1').join() === 'c1-n1,c1-n3')).toBe(true)
  world.kill('c1-n1')
  world.start('c1-n2')
  world.host('c1-n2').feed({ kind: 'engine', ready: false })
  expect(world.run(10_000, () => syncSetOf(world, 'c1').join() === 'c1-n3,c1-n2')).toBe(true)
})

test('[SG9] restarted hosts wait for the missing log while the chain stands, and recover when it goes on', () => {
  const world = validator()
  for (const node of ['c1-n1', 'c1-n2', 'c1-n3']) world.kill(node)
  for (const node of ['c1-n2', 'c1-n3']) world.start(node)
  world.run(10_000)
  expect(world.masterOf('c1')).toBeNull()
  world.host('c1-n2').feed({ kind: 'engine', ready: true, goesOn: true })
  expect(world.run(10_000, () => epochOf(world, 'c1') === 2)).toBe(true)
})

test.each(['required', 'preferred'] as const)(
  '[SG9] with durability %s, the node on which an operator confirms takes over while the chain stands',
  (durability) => {
    const world = settledWorld({ clusters: 1, nodes: 3, majorities: 1, durability, signs: true })
    for (const node of ['c1-n1', 'c1-n2', 'c1-n3']) world.kill(node)
    for (const node of ['c1-n2', 'c1-n3']) world.start(node)
    world.run(10_000)
    expect(world.masterOf('c1')).toBeNull()
    const confirming = world.host('c1-n2')
    confirming.feed({ kind: 'engine', ready: true, isConfirmed: true })
    expect(world.run(10_000, () => epochOf(world, 'c1') === 2)).toBe(true)
    expect(world.run(60_000, () => isLeading(confirming.state) && confirming.state.recovery === null)).toBe(true)
  },
)

test('[SG9] a node outside the sync set takes over with a confirmation, when the master was alone in it', () => {
  const world = validator()
  world.kill('c1-n1')
  expect(world.run(10_000, () => syncSetOf(world, 'c1').join() === 'c1-n2')).toBe(true)
  world.kill('c1-n2')
  world.start('c1-n1')
  const confirming = world.host('c1-n3')
  expect(world.run(70_000, () => isLeading(confirming.state))).toBe(false)
  confirming.feed({ kind: 'engine', ready: true, isConfirmed: true })
  expect(world.run(10_000, () => isLeading(confirming.state))).toBe(true)
})

test.each([1, 2, 3, 4])('[SG9] the validator of seed %i votes again after the loss of a host', (seed) => {
  expect(run(drawValidatorSpec(seed)).violations).toEqual([])
})
