/**
 * Steps of the real arbiter machines. Their writes go to their disks, and their messages onto the wire. No link is ever
 * up, so the machines start nothing by themselves.
 */

import type { Epoch, Instant, Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { arbiterStep, NO_SEAT, startArbiter } from '@baton/shared/core/mastership/arbiter/machine'
import type { ArbiterInput, ArbiterSend } from '@baton/shared/core/mastership/arbiter/messages'
import type { ArbiterState, Seat } from '@baton/shared/core/mastership/arbiter/types'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import { tokenOf } from '@baton/shared/core/mastership/registry/types'
import { FROM, NAMES, POLICY, registrationOf } from '../cluster/registry.ts'
import { NODES } from '../cluster/types.ts'
import { type ArbiterNodes, type Letter, stateOf, type Vote } from './types.ts'
import { acceptedOf, ballotOf, letterKey } from './words.ts'

const START = 0 as Instant
/** Between two ballots passes more time than any rule of the registry requires. */
const BALLOT_MS = 10_000_000

export const MAJORITY = 2

/** The founder has reported once, long ago. Without a report it does not get epoch 2 (RG8). */
export function startNode(node: NodeId, seat: Seat, life: number): ArbiterState {
  const config = { self: registrationOf(node), ...NAMES, founder: NODES[0], policy: POLICY, nodes: NODES }
  const state = startArbiter(config, seat, `${node}/${life}`, START)
  if (node !== config.founder) return state
  const said = { report: 1, token: { generation: 0, epoch: 1 }, role: 'master', stalled: false, height: 0 }
  const report = { ...said, durableIndex: 0, heardMasterMs: null, heardSyncSetMs: null } as never
  const context = { now: START, wallClock: 0 as UnixMs, prove: () => 'proven' as Jws }
  return arbiterStep(state, { kind: 'report', report }, context).state
}

export function run(nodes: ArbiterNodes, node: NodeId, input: ArbiterInput, now = START): ArbiterNodes {
  const before = stateOf(nodes, node)
  const wallClock = ((before.counter + 1) * BALLOT_MS) as UnixMs
  const taken = arbiterStep(before, input, { now, wallClock, prove: () => 'proven' as Jws })
  const states = new Map(nodes.states).set(node, taken.state)
  const disks = new Map(nodes.disks)
  for (const { seat } of taken.write) disks.set(node, seat)
  const wire = new Map(nodes.wire)
  for (const letter of taken.send.flatMap((send) => lettersOf(node, send))) wire.set(letterKey(letter), letter)
  const asks = taken.state.votingStatus.kind === 'asking'
  const lost = asks ? nodes.lost : nodes.lost.filter((one) => one !== node)
  return watch({ ...nodes, states, disks, wire, lost }, node)
}

function lettersOf(from: NodeId, send: ArbiterSend): readonly Letter[] {
  if (send.kind === 'peer') return [{ from, to: send.to, message: send.message }]
  if (send.kind !== 'accepted') return []
  const { to, ballot, sign } = send
  return [{ from, to, message: { m: 'accepted', ballot, signature: sign === null ? null : `signed by ${from}` } }]
}

/** Records that this value is now on the disk. */
function watch(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  const { ballot, grants } = acceptedOf(nodes.disks.get(node)!.accepted)
  if (ballot === 0) return nodes
  const text = grants.map(({ epoch, node: to }) => `${epoch}${to}`).join('.')
  const known = nodes.votes.get(ballot) ?? { grants: text, by: [] }
  const broken = known.grants === text ? [] : [`MJ1: two values under ballot ${ballot}`]
  if (broken.length === 0 && known.by.includes(node)) return nodes
  const votes = new Map(nodes.votes).set(ballot, { ...known, by: [...new Set([...known.by, node])].sort() })
  return { ...nodes, votes, broken: [...nodes.broken, ...broken] }
}

/** A message arrives. It is removed unless it will arrive `again`. */
export function arrive(nodes: ArbiterNodes, which: string, again = false): ArbiterNodes {
  const letter = nodes.wire.get(which)
  if (letter === undefined) throw new Error(`nothing on its way says ${which}`)
  const wire = new Map(nodes.wire)
  if (!again) wire.delete(which)
  const { from, to, message } = letter
  return run({ ...nodes, wire }, to, { kind: 'message', from, message })
}

export function ask(nodes: ArbiterNodes, node: NodeId, kind: string): ArbiterNodes {
  const wish = kind === 'claim' ? claimOf(nodes, node) : kind === 'found' ? founding(node) : confirming(node)
  return run(nodes, node, { kind: 'ask', ask: wish })
}

/** Claims on top of what this node knows to be decided, as the master or as the node to which the master has resigned. */
function claimOf(nodes: ArbiterNodes, node: NodeId): RegistryInput {
  const registry = stateOf(nodes, node).decided?.value.registry
  if (registry?.status !== 'founded') throw new Error(`${node} knows of no grant`)
  const { version, master, lastGrant } = registry
  const { generation, epoch } = tokenOf(registry)
  const next = (epoch + 1) as Epoch
  const own = master === node
  const nonce = `${lastGrant.nonce}.${next}${node}`
  const wanted = { generation, epoch: next, version, node, nonce, durableIndex: 0 as never, coming: null }
  const evidence = own ? ({ kind: 'own' } as const) : ({ kind: 'resigned' } as const)
  const claim = { ...NAMES, ...wanted, evidence }
  const resignation = own ? null : { ...NAMES, generation, epoch, node: master, to: node }
  return { kind: 'claim', from: FROM, claim, resignation } as RegistryInput
}

function founding(node: NodeId): RegistryInput {
  return { kind: 'memberSeen', member: registrationOf(node), nonce: `1${node}` }
}

/** Changes nothing: it reads the decided value. */
function confirming(node: NodeId): RegistryInput {
  return { kind: 'confirm', from: FROM, node, token: { generation: 1, epoch: 1 } as never }
}

export function again(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  return run(nodes, node, { kind: 'timer', name: 'proposal' })
}

export function giveUp(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  return run(nodes, node, { kind: 'timer', name: 'proposal' }, LIMITS.arbiterAskMs as number as Instant)
}

export function recall(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  return run(nodes, node, { kind: 'timer', name: 'recall' })
}

/** A new process with the same disk. */
export function restart(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  const life = nodes.lives.get(node)! + 1
  const states = new Map(nodes.states).set(node, startNode(node, nodes.disks.get(node)!, life))
  return { ...nodes, states, lives: new Map(nodes.lives).set(node, life) }
}

export function wipe(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  return replaceDisk(nodes, node, NO_SEAT)
}

/** Puts the disk back to its state at the beginning. */
export function putBack(nodes: ArbiterNodes, node: NodeId): ArbiterNodes {
  return replaceDisk(nodes, node, nodes.copies.get(node)!)
}

/** A new process with another disk. Undecided values that the old disk had accepted since then lose its vote. */
function replaceDisk(nodes: ArbiterNodes, node: NodeId, seat: Seat): ArbiterNodes {
  const votes = new Map<number, Vote>()
  for (const [ballot, vote] of nodes.votes) {
    const counts = vote.by.length >= MAJORITY || ballot <= ballotOf(seat.accepted?.ballot ?? null)
    const by = counts ? vote.by : vote.by.filter((one) => one !== node)
    if (by.length > 0) votes.set(ballot, { ...vote, by })
  }
  const disks = new Map(nodes.disks).set(node, seat)
  return restart({ ...nodes, disks, votes, lost: [...nodes.lost, node] }, node)
}
