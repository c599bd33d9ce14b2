/** SG9: three nodes, each with the real sign gate. Any node may recover at any time, and any disk may be put back. The README says what is abstract. */

import type { Hash, NodeId, Token } from '@baton/shared/base/ids'
import { heldIndex } from '@baton/shared/core/mastership/guard/held'
import { decideRelease, stopsLast } from '@baton/shared/core/mastership/signer/release'
import { afterLoss } from '@baton/shared/core/mastership/signer/sign-chains'
import { SignGate } from '@baton/shared/core/mastership/signer/sign-gate'
import { comparePlaces, NOT_SIGNED_HERE, signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import { hasFenced } from '@baton/shared/core/node/recovery/fence'
import type { SignRequest, SignState } from '@baton/shared/formats/log/sign-state'
import { NODES } from '../cluster/types.ts'
import { explore, type Found, type Step } from '../search/breadth-first.ts'
import { fromJson, type Json, numbering, remembered, type Snapshot, snapshots, toJson } from './snapshot.ts'

export interface FenceBounds {
  readonly epochs: number
  readonly blocks: number
  /** An assumption that does not hold. */
  readonly without?: 'a right clock or an engine in step' | 'requests near the chain' | 'booting a stale disk'
}

interface Ask {
  readonly epoch: number
  readonly state: Json<SignState>
  readonly followers: readonly NodeId[]
  readonly self: NodeId
  readonly clock: number
  /** The last block of the engine. */
  readonly block: number
  readonly height: number
}

interface Logged {
  readonly state: Json<SignState>
  readonly signs: boolean
}

interface Lead {
  readonly gate: Snapshot<Ask, Logged, null>
  /** They have stored this token, but may have left since. */
  readonly followers: readonly NodeId[]
  readonly standby: NodeId | null
  /** It began with a lost log. */
  readonly recovers: boolean
  /** The heights of the signatures whose entries are not held yet. */
  readonly unheld: readonly number[]
}

interface Node {
  readonly epoch: number
  readonly state: Json<SignState>
  /** It has the log of the master of `epoch`, as it was at some time. */
  readonly follows: boolean
  readonly lead: Lead | null
}

interface Cluster {
  readonly nodes: Readonly<Record<NodeId, Node>>
  /** Of the registry. */
  readonly epoch: number
  readonly standby: NodeId | null
  /** The last decided block. Block h is dated h. */
  readonly block: number
  /** Either the clocks are behind all blocks, or the engines lag at will. */
  readonly fault: 'clocks' | 'engines' | 'both'
  /** By height: the epoch whose content is signed. Each master asks for a content of its own. */
  readonly signed: Readonly<Record<number, number>>
}

const [A, B, C] = NODES
const OLD_DISK = toJson<SignState>({ last: requestOf(1, 1), lock: null, lost: false })
const withLoss = remembered((state) => toJson(afterLoss(fromJson<SignState>(state))))

export function searchFence(bounds: FenceBounds, reached: Set<string>): Found {
  const gate = snapshots(startGate)('null')
  const number = numbering()
  const newLead: Lead = { gate, followers: [], standby: null, recovers: false, unheld: [] }
  const follower: Node = { epoch: 1, state: OLD_DISK, follows: true, lead: null }
  const master = { ...follower, follows: false, lead: { ...newLead, followers: [B, C], standby: B } }
  const first = {
    nodes: { [A]: master, [B]: follower, [C]: follower },
    epoch: 1,
    standby: B,
    block: 0,
    signed: { 1: 1 },
  }
  const faults =
    bounds.without === 'a right clock or an engine in step' ? (['both'] as const) : (['clocks', 'engines'] as const)

  function* stepsOf(cluster: Cluster): Generator<Step<Cluster>> {
    const { nodes, epoch, block } = cluster
    if (block < bounds.blocks) yield { name: `block ${block + 1}`, make: () => ({ ...cluster, block: block + 1 }) }
    for (const self of NODES) {
      const node = nodes[self]!
      const grant = (state: Json<SignState>) => ({
        ...withNode(cluster, self, {
          epoch: epoch + 1,
          state,
          follows: false,
          lead: { ...newLead, recovers: fromJson(state).lost },
        }),
        epoch: epoch + 1,
        standby: null,
      })
      if (epoch < bounds.epochs) yield { name: `${self} recovers`, make: () => grant(withLoss(node.state)) }
      if (epoch < bounds.epochs && cluster.standby === self && node.follows && node.epoch === epoch)
        yield { name: `${self} takes over`, make: () => grant(node.state) }
      // RG2: a process that starts is told the highest token before it follows.
      const old = bounds.without === 'booting a stale disk' ? follower : { ...follower, epoch, follows: false }
      yield { name: `${self} is put back`, make: () => withNode(cluster, self, old) }
      if (node.lead !== null) yield* stepsOfMaster(cluster, self, node, node.lead)
    }
  }

  function* stepsOfMaster(cluster: Cluster, self: NodeId, node: Node, lead: Lead): Generator<Step<Cluster>> {
    const { epoch, state } = node
    for (const other of NODES.filter((one) => one !== self && cluster.nodes[one]!.epoch <= epoch)) {
      const followers = NODES.filter((one) => one === other || lead.followers.includes(one))
      const copied = withNode(cluster, other, { epoch, state, follows: true, lead: null })
      const stores = (standby: NodeId | null) =>
        release(withNode(copied, self, { ...node, lead: { ...lead, followers, standby } }), self, standby === other)
      yield { name: `${other} stores the log of ${self}`, make: () => stores(lead.standby) }
      if (epoch === cluster.epoch && lead.standby !== other)
        yield { name: `${other} becomes the standby of ${self}`, make: () => ({ ...stores(other), standby: other }) }
    }
    if (epoch === cluster.epoch && lead.standby !== null) {
      const alone = { ...node, lead: { ...lead, standby: null } }
      yield { name: `${self} removes its standby`, make: () => ({ ...withNode(cluster, self, alone), standby: null }) }
    }
    const clock = cluster.fault === 'engines' ? cluster.block : -1
    for (let block = cluster.fault === 'clocks' ? cluster.block : 0; block <= cluster.block; block++) {
      for (const height of bounds.without === 'requests near the chain' && epoch === 1 ? [block + 3] : [block + 1]) {
        const make = () => {
          const [gate, logged] = lead.gate.after(
            toJson({ epoch, state, followers: lead.followers, self, clock, block, height }),
          )
          const unheld = logged.signs ? [...lead.unheld, height] : lead.unheld
          return release(
            withNode(cluster, self, { ...node, state: logged.state, lead: { ...lead, gate, unheld } }),
            self,
            false,
          )
        }
        yield { name: `the engine of ${self} has block ${block}, and asks for height ${height}`, make }
      }
    }
  }

  /** @param isStored the standby has the whole log */
  function release(cluster: Cluster, self: NodeId, isStored: boolean): Cluster {
    const node = cluster.nodes[self]!
    const lead = node.lead!
    if (lead.unheld.length === 0 || !holds(self, lead.standby, isStored)) return cluster
    const twice = lead.unheld.find((height) => (cluster.signed[height] ?? node.epoch) !== node.epoch)
    if (twice !== undefined) throw new Error(`SG1: height ${twice} is signed twice`)
    const third = cluster.nodes[NODES.find((one) => one !== self && one !== lead.standby)!]!
    const how = lead.recovers ? 'recover' : 'take over'
    if (node.epoch > 1 && third.epoch === 1)
      reached.add(`two hosts ${how} and sign, while the ${third.lead ? 'master' : 'third'} is away`)
    const signed = { ...cluster.signed, ...Object.fromEntries(lead.unheld.map((height) => [height, node.epoch])) }
    return { ...withNode(cluster, self, { ...node, lead: { ...lead, unheld: [] } }), signed }
  }

  /** After the last grant, only the logs of masters matter. */
  const fingerprint = ({ nodes, epoch, standby, block, fault, signed }: Cluster) => {
    const isLast = epoch === bounds.epochs
    let text = `${epoch} ${isLast || standby} ${block} ${fault} ${toJson(signed)}`
    for (const { epoch, state, follows, lead } of Object.values(nodes)) {
      if (lead === null) text += isLast ? `|${epoch}` : `|${epoch} ${number(state)} ${follows}`
      else
        text += `|${epoch} ${number(state)} ${lead.gate.id} ${lead.followers} ${lead.standby} ${lead.recovers} ${lead.unheld}`
    }
    return text
  }
  return explore<Cluster>({
    starts: faults.map((fault) => ({ name: `wrong are: ${fault}`, state: { ...first, fault } })),
    depth: Number.POSITIVE_INFINITY,
    fingerprint,
    stepsOf: (cluster) => [...stepsOf(cluster)],
    broken: (_, cluster) => NODES.flatMap((self) => wrongReleases(cluster, self, reached)),
  })
}

/** SG13: some of the other nodes stop cleanly now, and the rest are killed. Then this master stops, and releases the key. */
function wrongReleases({ nodes, signed }: Cluster, self: NodeId, reached: Set<string>): readonly string[] {
  const { lead, epoch, state } = nodes[self]!
  if (lead === null) return []
  const others = NODES.filter((node) => node !== self)
  const tokenOf = (of: number) => ({ generation: 0, epoch: of }) as Token
  return [[], ...others.map((node) => [node]), others].flatMap((stopping) => {
    const hasStoppedLast = stopsLast({
      token: tokenOf(epoch),
      standbys: lead.standby === null ? [] : [lead.standby],
      othersCanRecover: true,
      stopped: new Map(stopping.map((node) => [node, tokenOf(nodes[node]!.epoch)])),
      seesLaterVote: false,
    })
    const unknown = new Map(others.map((node) => [node, null]))
    const decision = decideRelease({ own: fromJson(state), hasStoppedLast, others: unknown, declared: null })
    if (decision.kind !== 'continue-after') return []
    reached.add('a master stops last, and releases the key')
    const height = Math.max(...Object.keys(signed).map(Number))
    return height > decision.place.height ? `SG13: height ${height} is signed twice after a release on ${self}` : []
  })
}

function withNode(cluster: Cluster, self: NodeId, node: Node): Cluster {
  return { ...cluster, nodes: { ...cluster.nodes, [self]: node } }
}

function requestOf(epoch: number, height: number): SignRequest {
  return { height, round: 0, step: 'prevote', content: `${epoch}` as Hash, block: null, date: NOT_SIGNED_HERE.date }
}

/** RG5: whether the real guard holds the last entry, which has index 2. */
function holds(self: NodeId, standby: NodeId | null, isStored: boolean): boolean {
  const required = { syncSet: standby === null ? [self] : [self, standby], pending: [] }
  const followers = new Map([[standby, { acked: { index: isStored ? 2 : 1 } }]])
  const guard = { policy: { self, durability: 'required' }, last: { index: 2 } }
  return heldIndex(guard as never, { required, followers, held: 1, barrier: 1, reshaping: null } as never) === 2
}

/** The gate of one mastership. The log takes each entry at once, because later requests see it before it is held. */
function startGate() {
  let now: Omit<Ask, 'state'> & { state: SignState }
  const isFenced = () =>
    hasFenced({
      guard: { role: { kind: 'leading', followers: new Set(now.followers) } },
      restart: { nodes: NODES.filter((node) => node !== now.self) },
      election: { peers: new Map() },
    } as never)
  const gate = new SignGate({
    signState: () => now.state,
    isTakingOver: () => false,
    hasFenced: isFenced,
    isStalled: () => false,
    behind: () => null,
    order: () => null,
    fork: () => null,
    signedInFile: () => null,
    wallClock: () => now.clock,
  })
  gate.mastershipBegan()
  const take = (ask: Ask): Logged => {
    now = { ...ask, state: fromJson(ask.state) }
    let signs = false
    const work = gate.answer(requestOf(ask.epoch, ask.height))
    for (let next = work.next(); next.done !== true;) {
      const task = next.value
      if (task.kind === 'signedBefore') {
        const { last } = now.state
        const isLater = last === null || comparePlaces(task.place, last) > 0
        now.state = { ...now.state, last: isLater ? { ...task.place, ...NOT_SIGNED_HERE } : last, lost: false }
      }
      const decision =
        task.kind === 'sign' && signRules(now.state, task.request, { generation: 0, epoch: ask.epoch } as Token)
      if (decision && decision.kind === 'sign') [now.state, signs] = [decision.state, true]
      // No block need have the vote of the validator.
      next = work.next(task.kind === 'readChain' ? { height: ask.block, date: ask.block, signed: 0 } : { signs: true })
    }
    return { state: toJson(now.state), signs }
  }
  // The last objection is only told to people.
  return { take, view: () => null, memory: { toJSON: () => ({ ...gate, $objection: null }) } }
}
