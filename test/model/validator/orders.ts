/** SG12: one master with the real sign gate, beside another signer. An operator gives any order at any time, true or not. */

import type { Hash, Token } from '@baton/shared/base/ids'
import { SignGate } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignedUpTo } from '@baton/shared/core/mastership/signer/sign-orders'
import {
  comparePlaces,
  NOT_SIGNED_HERE,
  NOTHING_SIGNED,
  signRules,
} from '@baton/shared/core/mastership/signer/sign-rules'
import type { SignState } from '@baton/shared/formats/log/sign-state'
import { explore, type Found, type Step } from '../search/breadth-first.ts'
import { fromJson, type Json, type Snapshot, snapshots, toJson } from './snapshot.ts'

export interface OrdersBounds {
  readonly heights: number
  readonly orders: number
  /** An assumption that does not hold. */
  readonly without?: 'a vote of a running signer in one of two blocks'
}

interface Disk {
  readonly state: SignState
  readonly order: SignedUpTo | null
}

interface Ask extends Disk {
  /** The last decided block, and the last one with a vote of the validator. */
  readonly block: number
  readonly voted: number
}

interface World extends Omit<Ask, keyof Disk> {
  readonly disk: Json<Disk>
  readonly gate: Snapshot<Ask, Disk & { readonly signs: boolean }, null>
  /** The other signer signs each height as soon as it begins, until it stops for good. */
  readonly other: { readonly runs: boolean; readonly signed: number }
  readonly ordersLeft: number
}

export function searchOrders({ heights, orders, without }: OrdersBounds, reached: Set<string>): Found {
  const newGate = snapshots(startGate)('null')
  function* stepsOf(world: World): Generator<Step<World>> {
    const { block, voted, other, ordersLeft } = world
    const disk = fromJson(world.disk)
    const next = { ...world, block: block + 1, other: other.runs ? { runs: true, signed: block + 2 } : other }
    if (block < heights && other.signed > block)
      yield { name: 'a block with the vote', make: () => ({ ...next, voted: block + 1 }) }
    if (block < heights && (!other.runs || voted === block || without !== undefined))
      yield { name: 'a block without the vote', make: () => next }
    yield { name: 'the other signer stops', make: () => ({ ...world, other: { ...other, runs: false } }) }
    yield { name: 'a new mastership begins', make: () => ({ ...world, gate: newGate }) }
    for (const height of ordersLeft > 0 ? [null, block - 1, block, block + 1, block + 3] : []) {
      const order = { place: height === null ? null : ({ height, round: 0, step: 'precommit' } as const), at: 0 }
      const make = () => ({ ...world, disk: toJson({ ...disk, order }), ordersLeft: ordersLeft - 1 })
      yield { name: `the operator declares height ${height ?? 'unknown'} as the last`, make }
    }
    const asks = () => {
      const [gate, { signs, state, order }] = world.gate.after(toJson({ ...disk, block, voted }))
      if (signs && other.signed > block) throw new Error(`SG12: height ${block + 1} is signed twice`)
      if (signs) reached.add('the cluster signs after the other signer')
      return { ...world, gate, disk: toJson({ state, order }) }
    }
    yield { name: `the engine asks for height ${block + 1}`, make: asks }
  }
  const disk = toJson<Disk>({ state: NOTHING_SIGNED, order: null })
  const state = { block: 2, voted: 2, disk, gate: newGate, other: { runs: true, signed: 3 }, ordersLeft: orders }
  return explore<World>({
    starts: [{ name: 'another signer votes', state }],
    depth: Number.POSITIVE_INFINITY,
    fingerprint: ({ gate, ...rest }) => `${gate.id} ${toJson(rest)}`,
    stepsOf: (world) => [...stepsOf(world)],
    broken: () => [],
  })
}

function startGate() {
  let now: Ask
  const gate = new SignGate({
    signState: () => now.state,
    isTakingOver: () => false,
    hasFenced: () => null,
    behind: () => null,
    isStalled: () => false,
    order: () => now.order,
    fork: () => null,
    signedInFile: () => null,
    wallClock: () => 0,
  })
  gate.mastershipBegan()
  const take = (ask: Ask) => {
    now = ask
    let signs = false
    const place = { height: ask.block + 1, round: 1, step: 'prevote' } as const
    const work = gate.answer({ ...place, content: 'own' as Hash, block: null, date: NOT_SIGNED_HERE.date })
    for (let next = work.next(); next.done !== true;) {
      const [task, { last }] = [next.value, now.state]
      if (task.kind === 'deleteOrder') now = { ...now, order: null }
      if (task.kind === 'signedBefore' && (last === null || comparePlaces(task.place, last) > 0))
        now = { ...now, state: { ...now.state, last: { ...task.place, ...NOT_SIGNED_HERE } } }
      const decision = task.kind === 'sign' && signRules(now.state, task.request, { generation: 0, epoch: 1 } as Token)
      if (decision && decision.kind === 'sign') [now, signs] = [{ ...now, state: decision.state }, true]
      next = work.next(task.kind === 'readChain' ? { height: ask.block, date: 0, signed: ask.voted } : { signs: true })
    }
    return { state: now.state, order: now.order, signs }
  }
  return { take, view: () => null, memory: { toJSON: () => ({ ...gate, $objection: null }) } }
}
