/** MJ1: what must hold for three arbiter nodes and their disks, independently of the machines' own assertions. */
import type { Accepted } from '@baton/shared/core/mastership/arbiter/types'
import { NODES } from '../cluster/types.ts'
import { MAJORITY } from './actions.ts'
import { type ArbiterNodes, stateOf } from './types.ts'
import { ballotOf, grantsOf } from './words.ts'

interface Value {
  readonly ballot: number
  readonly grants: string
}

/** Every broken invariant of the step to `members`, as `RULE: what is wrong`. */
export function brokenOfNodes(before: ArbiterNodes, nodes: ArbiterNodes): readonly string[] {
  const decided = decidedOf(nodes)
  return [
    ...nodes.broken,
    ...promisesHold(before, nodes),
    ...oneValue(decided),
    ...known(nodes, decided),
    ...takenUp(nodes, decided),
  ]
}

/** Promises survive restarts. A node with a lost disk asks for its promises. */
function promisesHold(before: ArbiterNodes, { disks, lost }: ArbiterNodes): readonly string[] {
  return NODES.flatMap((node) => {
    const [was, is] = [before.disks.get(node)!.promised, disks.get(node)!.promised]
    return lost.includes(node) || ballotOf(is) >= ballotOf(was) ? [] : [`MJ1: the promise of ${node} fell`]
  })
}

/** Values that a majority had on disk at the same time. */
function decidedOf({ votes }: ArbiterNodes): readonly Value[] {
  return [...votes].flatMap(([ballot, { grants, by }]) => (by.length >= MAJORITY ? [{ ballot, grants }] : []))
}

/** Each decided value builds on the one before, so no version has two values and no token two nodes. */
function oneValue(decided: readonly Value[]): readonly string[] {
  const inOrder = [...decided].sort((a, b) => a.ballot - b.ballot)
  return inOrder.flatMap((value, at) => {
    const before = inOrder[at - 1]
    if (before === undefined || value.grants.startsWith(before.grants)) return []
    return [`MJ1: ${value.grants} was decided under ${value.ballot} after ${before.grants}`]
  })
}

function known(nodes: ArbiterNodes, decided: readonly Value[]): readonly string[] {
  return NODES.flatMap((node) => {
    const value = valueAt(stateOf(nodes, node).decided)
    const sure = value === null || decided.some((one) => one.ballot === value.ballot && one.grants === value.grants)
    return sure
      ? []
      : [`MJ1: ${node} takes ${value.grants} for decided, which no majority has accepted under ${value.ballot}`]
  })
}

/** Whichever nodes promise, the next proposal builds on everything decided: a lost disk has not removed a decision. */
function takenUp(nodes: ArbiterNodes, decided: readonly Value[]): readonly string[] {
  const able = NODES.filter((node) => stateOf(nodes, node).votingStatus.kind !== 'asking')
  const groups = [able, ...NODES.map((left) => able.filter((node) => node !== left))]
  return groups.flatMap((group) => {
    const held = group.flatMap((node) => valueAt(nodes.disks.get(node)!.accepted) ?? [])
    if (held.length < MAJORITY && group.length < NODES.length) return []
    const base = held.reduce<Value | null>(
      (best, one) => (best === null || one.ballot > best.ballot ? one : best),
      null,
    )
    const lost = decided.find(({ grants }) => base === null || !base.grants.startsWith(grants))
    return lost === undefined ? [] : [`MJ1: ${group} build on ${base?.grants}, although ${lost.grants} was decided`]
  })
}

function valueAt(accepted: Accepted | null): Value | null {
  if (accepted === null) return null
  const grants = grantsOf(accepted.value).map(({ epoch, node }) => `${epoch}${node}`)
  return { ballot: ballotOf(accepted.ballot), grants: grants.join('.') }
}
