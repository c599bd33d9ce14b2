import type { ClusterId, Hash } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { A, B, C1, C2, C3, C4, CLUSTERS, HEIGHT, round } from './bench.ts'
import { isGood, type Message, SimulatedCluster } from './simulated-cluster.ts'

const GOOD_A = `good ${A}` as Hash
const GOOD_B = `good ${B}` as Hash

/**
 * c1 proposes A. c1, c2 and c3 precommit it, but only c1 learns of that and decides. Then c2 and c3 get new masters and
 * c1 falls silent. c4, which has heard nothing, continues with the two new masters for a while.
 */
function decideThenSwitch(lockTravels: boolean) {
  const all = new Map(CLUSTERS.map((id) => [id, new SimulatedCluster(id, { clusters: CLUSTERS, lockTravels })]))
  const at = (id: ClusterId) => all.get(id)!
  const deliver = (messages: readonly Message[], to: readonly ClusterId[]) => {
    for (const id of to) for (const message of messages) at(id).give(message)
  }
  at(C1).give({ kind: 'work' })
  at(C1).give({ kind: 'value', height: HEIGHT, round: round(0), block: GOOD_A })
  const trio = [C1, C2, C3]
  const proposals = at(C1).hold()
  deliver(proposals, trio)
  const prevotes = trio.flatMap((id) => at(id).hold())
  deliver(prevotes, trio)
  const precommits = trio.flatMap((id) => at(id).hold())
  deliver(precommits, [C1])
  expect(at(C1).decision).toBe(GOOD_A)

  const rest = [C2, C3, C4]
  at(C2).replaceMaster(0)
  at(C3).replaceMaster(0)
  for (const id of rest) at(id).give({ kind: 'work' })
  for (let turn = 0; turn < 20; turn += 1) {
    for (const id of rest) {
      const asked = at(id).valuesAsked.shift()
      if (asked !== undefined) at(id).give({ kind: 'value', height: HEIGHT, round: asked, block: GOOD_B })
      deliver(at(id).hold(), rest)
    }
    if (turn % 4 === 3) for (const id of rest) for (const name of [...at(id).timers.keys()]) at(id).fire(name)
  }
  return CLUSTERS.map((id) => at(id).decision)
}

test("[GU7] new masters that keep their cluster's lock decide the same block and no other", () => {
  expect(isGood(GOOD_B)).toBe(true)
  expect(decideThenSwitch(true)).toEqual([GOOD_A, GOOD_A, GOOD_A, GOOD_A])
})

/**
 * c1 proposes A. c1, c2 and c3 prevote it, but the prevote of c3 reaches only c2, which locks A. Then c3 fails for good
 * and c2 gets a new master. No cluster is left that can show the polka of c2's lock.
 */
test('[GU7] a lock whose polka can no longer be shown does not block the height', () => {
  const all = new Map(CLUSTERS.map((id) => [id, new SimulatedCluster(id, { clusters: CLUSTERS, lockTravels: true })]))
  const at = (id: ClusterId) => all.get(id)!
  const deliver = (messages: readonly Message[], to: readonly ClusterId[]) => {
    for (const id of to) for (const message of messages) at(id).give(message)
  }
  at(C1).give({ kind: 'work' })
  at(C1).give({ kind: 'value', height: HEIGHT, round: round(0), block: GOOD_A })
  const [proposal, ...ofProposer] = at(C1).hold()
  deliver([proposal!], [C1, C2, C3])
  const prevotes = new Map([[C1, ofProposer], ...[C2, C3].map((id) => [id, at(id).hold()] as const)])
  for (const from of [C1, C2, C3]) deliver(prevotes.get(from)!, [C2])
  const precommit = at(C2).hold()
  expect(at(C2).state).toMatchObject({ locked: { round: 0, block: GOOD_A } })

  const rest = [C1, C2, C4]
  deliver([...prevotes.get(C1)!, ...prevotes.get(C2)!, ...precommit], rest)
  at(C2).replaceMaster(0)
  for (const id of rest) at(id).give({ kind: 'work' })
  deliver([...prevotes.get(C1)!, ...prevotes.get(C2)!, ...precommit], [C2])
  for (let turn = 0; turn < 80; turn += 1) {
    for (const id of rest) {
      const asked = at(id).valuesAsked.shift()
      if (asked !== undefined) at(id).give({ kind: 'value', height: HEIGHT, round: asked, block: GOOD_B })
      deliver(at(id).hold(), rest)
    }
    if (turn % 4 === 3) for (const id of rest) for (const name of [...at(id).timers.keys()]) at(id).fire(name)
  }
  expect(rest.map((id) => at(id).decision)).toEqual([GOOD_A, GOOD_A, GOOD_A])
})

/**
 * c1 locks A in round 0 and c2 locks B in round 1. The others lack prevotes for both, because those of c4 reach only c1
 * and c2. Then c4 fails for good and c2 gets a new master. Only B can be decided, also by c1, which may prevote B only
 * if it sees its polka.
 */
function twoLocks(polkasTravel: boolean) {
  const setting = { clusters: CLUSTERS, lockTravels: true, polkasTravel }
  const all = new Map(CLUSTERS.map((id) => [id, new SimulatedCluster(id, setting)]))
  const at = (id: ClusterId) => all.get(id)!
  const deliver = (messages: readonly Message[], to: readonly ClusterId[]) => {
    for (const id of to) for (const message of messages) at(id).give(message)
  }
  const fire = (name: string, ids: readonly ClusterId[]) => {
    for (const id of ids) at(id).fire(`consensus.${name}`)
  }
  const held = (ids: readonly ClusterId[]) => new Map(ids.map((id) => [id, at(id).hold()]))

  /** Delivers the proposal, and returns the prevote that was held with it. */
  const propose = (id: ClusterId, number: number, block: typeof GOOD_A, to: readonly ClusterId[]) => {
    at(id).give({ kind: 'value', height: HEIGHT, round: round(number), block })
    const [proposal, ...prevote] = at(id).hold()
    deliver([proposal!], to)
    return prevote
  }

  for (const id of CLUSTERS) at(id).give({ kind: 'work' })
  const ofC1 = propose(C1, 0, GOOD_A, [C1, C3, C4])
  fire('propose', [C2])
  const first = held([C2, C3, C4]).set(C1, ofC1)
  deliver([...first.get(C3)!, ...first.get(C4)!], [C1])
  expect(at(C1).state).toMatchObject({ locked: { round: 0, block: GOOD_A } })
  deliver([...first.get(C1)!, ...first.get(C3)!], [C2])
  deliver([...first.get(C1)!, ...first.get(C2)!], [C3, C4])
  fire('prevote', [C2, C3, C4])
  for (const messages of held(CLUSTERS).values()) deliver(messages, CLUSTERS)
  fire('precommit', [C1, C3, C4])

  const ofC2 = propose(C2, 1, GOOD_B, CLUSTERS)
  const second = held([C1, C3, C4]).set(C2, ofC2)
  deliver([...second.get(C3)!, ...second.get(C4)!], [C2])
  expect(at(C2).state).toMatchObject({ locked: { round: 1, block: GOOD_B } })
  at(C2).hold()
  deliver([...second.get(C1)!, ...second.get(C2)!], [C1, C3])

  const rest = [C1, C2, C3]
  at(C2).replaceMaster(0)
  for (let turn = 0; turn < 200; turn += 1) {
    for (const id of rest) {
      const asked = at(id).valuesAsked.shift()
      if (asked !== undefined) at(id).give({ kind: 'value', height: HEIGHT, round: asked, block: GOOD_A })
      deliver(at(id).hold(), rest)
    }
    // What a waiting master is sent when it asks.
    if (turn % 4 === 1) for (const id of rest) deliver(at(id).resend(), rest)
    if (turn % 4 === 3) for (const id of rest) for (const name of [...at(id).timers.keys()]) at(id).fire(name)
  }
  return rest.map((id) => at(id).decision)
}

test('[GU7] of two locks, the new master shows the polka of the later one, and the height ends', () => {
  expect(twoLocks(true)).toEqual([GOOD_B, GOOD_B, GOOD_B])
})

test('[GU7] negative control: if the log lacks the polka of the lock, the height never ends', () => {
  expect(twoLocks(false)).toEqual([null, null, null])
})

test('[GU7] negative control: new masters without the lock decide a different block', () => {
  expect(decideThenSwitch(false)).toEqual([GOOD_A, GOOD_B, GOOD_B, GOOD_B])
})
