/**
 * An arbiter node that lies in well-formed messages of every kind. It may corrupt the decisions of its own cluster, but
 * it must not end another process, or leave anything unreadable on another disk.
 */

import { LIMITS } from '@baton/shared/base/limits'
import type { ArbiterMessage } from '@baton/shared/core/mastership/arbiter/messages'
import type { Accepted } from '@baton/shared/core/mastership/arbiter/types'
import { readArbiterMessage, readSeat, writeArbiterMessage, writeSeat } from '@baton/shared/wire/arbiter/messages'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { placesIn, replacedAt, valueAt } from '../../support/spoiling/mutations.ts'
import { A, type ArbiterNodes, B, C, foundedNodes } from './fixture.ts'
import { action, FIVE, History, THREE } from './history.ts'

const LIAR = C

type Tree = null | boolean | number | string | readonly Tree[] | { readonly [key: string]: Tree }

/** Another value of the same type: close to the values it is compared with, or at the limit of what can be encoded. */
function otherwise(value: Tree, pick: number, names: readonly string[]): Tree {
  const of = <T>(all: readonly T[]): T => all[pick % all.length]!
  if (typeof value === 'number') {
    const { ballotLead, raisedNumber } = LIMITS
    return of([value + 1, value - 1, 0, 1, value + ballotLead, value + ballotLead + 1, raisedNumber, 2 ** 53 - 1])
  }
  if (typeof value === 'boolean') return !value
  if (typeof value === 'string')
    return names.includes(value) ? of(names) : of([value, 'x', '', 'resigned', 'founded', 'unfounded'])
  if (Array.isArray(value))
    return of<Tree>([[], value.slice(1), [...value, ...value.slice(0, 1)], value.toReversed(), null])
  return of<Tree>([null, {}, value])
}

const lie = fc.record({
  do: fc.constant('lie' as const),
  to: fc.nat(4),
  which: fc.nat(),
  kind: fc.constantFrom('letter', 'prepare', 'accept', 'refused', 'decided', 'promise', 'memory'),
  above: fc.constantFrom(0, 1, 1, 2, LIMITS.ballotLead, LIMITS.ballotLead + 1, LIMITS.raisedNumber),
  proven: fc.boolean(),
  changes: fc.array(fc.record({ place: fc.nat(), pick: fc.nat(40) }), { maxLength: 3 }),
})
type Lie = typeof lie extends fc.Arbitrary<infer Value> ? Value : never

/** A message built from everything that the liar knows. */
function messageOf(nodes: ArbiterNodes, { kind, above, proven, which }: Lie): ArbiterMessage | null {
  const { decided, seat, counter, proposal, life } = nodes.states.get(LIAR)!
  const held: Accepted | null = seat.accepted ?? decided
  if (kind === 'letter') return nodes.letters[which % Math.max(1, nodes.letters.length)]?.message ?? null
  if (held === null) return null
  const ballot = { counter: counter + above, node: LIAR }
  const value = proven ? held.value : { ...held.value, proof: null }
  const accepted = { ballot, value }
  switch (kind) {
    case 'prepare':
      return { m: 'prepare', ballot }
    case 'accept':
      return { m: 'accept', ballot, value, founding: false }
    case 'refused':
      return { m: 'refused', ballot, promised: ballot }
    case 'decided':
      return { m: 'decided', decided: accepted }
    case 'promise': {
      // Sent to a node that waits for it.
      const asked = [...nodes.states.values()].flatMap(({ proposal: theirs }) =>
        theirs?.kind === 'preparing' ? [theirs] : [],
      )
      const [waiting] = asked
      const own = proposal?.kind === 'preparing' ? proposal.promises.get(LIAR) : undefined
      const hearing = own?.hearing ?? { listeningMs: 9, reports: [], links: [], grantedMs: 1, foreignSilence: null }
      return waiting === undefined ? null : { m: 'promise', ballot: waiting.ballot, accepted, hearing }
    }
    default:
      return { m: 'memory', life, promised: ballot, accepted }
  }
}

function tell(nodes: ArbiterNodes, each: Lie): void {
  const said = messageOf(nodes, each)
  const others = nodes.names.filter((name) => name !== LIAR)
  const to = others[each.to % others.length]!
  if (said === null) return
  let tree = JSON.parse(writeArbiterMessage(said)) as Tree
  for (const { place, pick } of each.changes) {
    const places = placesIn(tree)
    const path = places[place % places.length]!
    tree = replacedAt(tree, { path }, otherwise(valueAt(tree, path) as Tree, pick, nodes.names)) as Tree
  }
  if (said.m === 'memory') tree = { ...(tree as object), life: nodes.states.get(to)!.life } as Tree
  const read = readArbiterMessage(JSON.stringify(tree))
  // A signature is verified before the machine gets the message.
  if (!read.ok || (read.value.m === 'accepted' && read.value.signature !== null)) return
  nodes.arrive({ from: LIAR, to, message: read.value })
}

test.each([
  ['three', THREE],
  ['five', FIVE],
])('[MJ1, API2] no message of one of %s arbiter nodes ends another one, now or at its next start', async (_, names) => {
  const steps = fc.array(fc.oneof({ weight: 3, arbitrary: action }, { weight: 2, arbitrary: lie }), {
    minLength: 10,
    maxLength: 80,
    size: 'max',
  })
  const property = fc.property(steps, (all) => {
    const { nodes, act } = historyOf(names)
    for (const each of all) {
      if (each.do === 'lie') tell(nodes, each)
      else act(each)
      for (const seat of nodes.disks.values()) {
        const read = readSeat(writeSeat(seat))
        expect(read.ok || read.why).toBe(true)
      }
    }
    for (const name of names) nodes.restart(name)
    nodes.advance(1_000)
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(250, 30) })
})

function historyOf(names: readonly (typeof A)[]) {
  const history = new History(names)
  history.nodes.checksVotes = true
  return { nodes: history.nodes, act: (each: Parameters<History['act']>[0]) => history.act(each) }
}

function lied(to: typeof A, message: (nodes: ArbiterNodes) => ArbiterMessage) {
  const nodes = foundedNodes()
  const before = nodes.states.get(to)!
  nodes.arrive({ from: LIAR, to, message: message(nodes) })
  return { nodes, before, after: nodes.states.get(to)! }
}

/** The value that A has decided, with a change to its registry, under the next ballot. */
function laterDecision(nodes: ArbiterNodes, change: object, proof: string | null = 'a.b.c'): Accepted {
  const { ballot, value } = nodes.states.get(A)!.decided!
  return {
    ballot: { counter: ballot.counter + 1, node: LIAR },
    value: { proof: proof as never, registry: { ...value.registry, ...change } as never },
  }
}

test.each<[string, (nodes: ArbiterNodes) => ArbiterMessage]>([
  ['an older version', (nodes) => ({ m: 'decided', decided: laterDecision(nodes, { version: 1 }) })],
  [
    'a different master for the same token',
    (nodes) => {
      const { lastGrant } = nodes.known(A)
      return { m: 'decided', decided: laterDecision(nodes, { master: B, lastGrant: { ...lastGrant, node: B } }) }
    },
  ],
  ['no proof', (nodes) => ({ m: 'decided', decided: laterDecision(nodes, {}, null) })],
  [
    'a cluster that is not founded',
    (nodes) => ({ m: 'decided', decided: laterDecision(nodes, { status: 'unfounded' }) }),
  ],
  ['a master outside the sync set', (nodes) => ({ m: 'decided', decided: laterDecision(nodes, { syncSet: [B] }) })],
  ['another cluster', (nodes) => ({ m: 'decided', decided: laterDecision(nodes, { cluster: 'c9' }) })],
  ['the highest possible ballot', () => ({ m: 'prepare', ballot: { counter: LIMITS.raisedNumber, node: LIAR } })],
  [
    'a version that cannot be followed by another',
    (nodes) => ({ m: 'decided', decided: laterDecision(nodes, { version: 2 ** 53 - 1 }) }),
  ],
  [
    'a refusal with a ballot far above all known ones',
    (nodes) => {
      const { counter } = nodes.states.get(A)!
      const ballot = { counter: counter + LIMITS.ballotLead + 1, node: LIAR }
      return { m: 'refused', ballot: { counter: 1, node: A }, promised: ballot }
    },
  ],
])('[MJ1] a decision, vote or refusal with %s is ignored', (_, message) => {
  const { nodes, before, after } = lied(A, message)
  expect(after).toEqual(before)
  const request = nodes.confirm(A, nodes.known(A))
  nodes.advance(1_000)
  expect(nodes.outcomes.get(request)).toEqual({ ok: true })
})
