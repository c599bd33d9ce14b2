/**
 * The arbiter nodes of a cluster (MJ1). The registry is what is decided on their disks. The real arbiter machine runs
 * in each host, over the links between hosts. The control plane only delivers orders and news of votes in other
 * clusters.
 */

import {
  type ClusterId,
  compareTokens,
  formatToken,
  type Instant,
  type NetworkId,
  type NodeId,
  sameToken,
  type UnixMs,
} from '@baton/shared/base/ids'
import { whatToSign } from '@baton/shared/core/mastership/arbiter/acceptor'
import { hearTogether } from '@baton/shared/core/mastership/arbiter/hearing'
import { valueToShow } from '@baton/shared/core/mastership/arbiter/learner'
import { NO_SEAT } from '@baton/shared/core/mastership/arbiter/machine'
import type {
  ArbiterInput,
  ArbiterMessage,
  ArbiterSend,
  ArbiterStep,
} from '@baton/shared/core/mastership/arbiter/messages'
import { basisOf } from '@baton/shared/core/mastership/arbiter/quorum'
import type { Accepted, ArbiterState, Promised, Seat } from '@baton/shared/core/mastership/arbiter/types'
import type {
  OperatorAction,
  RegistryInput,
  RegistrySend,
  RegistryStep,
} from '@baton/shared/core/mastership/registry/messages'
import { type Registry, type RegistryState, startAuthority } from '@baton/shared/core/mastership/registry/types'
import { viewOf } from '@baton/shared/core/mastership/registry/view'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import { ArbiterNode, type ArbiterNodePorts } from './arbiter-node.ts'
import type { AuthorityPorts, WorldAuthority } from './authority.ts'
import { Clock } from './clock.ts'
import type { Host } from './host.ts'
import { Decisions, type Proposed } from './invariants/decisions.ts'
import { certificateOf, openCredential, registrationOf, signVote } from './statements.ts'

export interface MajorityPorts
  extends Pick<AuthorityPorts, 'now' | 'granted' | 'stepped'>,
    Pick<ArbiterNodePorts, 'schedule' | 'commitMs' | 'failed' | 'stopped'> {
  readonly breach: (sentence: string) => void
  /** Carries a message over the link between the two hosts, under the faults of that link. */
  readonly carry: (from: Host, to: NodeId, arrive: () => void) => void
  readonly linked: (a: NodeId, b: NodeId) => boolean
}

/** Request number where no handler awaits the answer. */
const NO_REQUEST = -1

export class WorldMajority implements WorldAuthority {
  readonly cluster: ClusterId
  readonly arbiter = 'majority'
  clock: Clock
  state: RegistryState
  readonly sessions = new Map<string, NodeId>()
  readonly grants: WorldAuthority['grants'] = []
  reshaped: RecordedReshape | null = null
  readonly revoked = new Set<NodeId>()
  readonly givenUpBelow = null
  /** A test decides which messages between arbiter nodes are lost. Losing one closes the link, because a working link loses nothing. */
  loses: ((from: Host, to: NodeId, message: ArbiterMessage) => boolean) | null = null
  readonly #network: NetworkId
  readonly #founder: NodeId
  readonly #policy: ClusterPolicy
  readonly #names: readonly NodeId[]
  readonly #ports: MajorityPorts
  readonly #decisions: Decisions
  readonly #arbiterNodes = new Map<NodeId, ArbiterNode>()
  readonly #told = new Set<string>()
  /** The view with the highest token that was reported. */
  #newest: RegistryView | null = null

  constructor(
    network: NetworkId,
    cluster: ClusterId,
    founder: NodeId,
    policy: ClusterPolicy,
    names: readonly NodeId[],
    ports: MajorityPorts,
  ) {
    this.cluster = cluster
    this.#network = network
    this.#founder = founder
    this.#policy = policy
    this.#names = [...names].sort()
    this.#ports = ports
    this.#decisions = new Decisions(this.#names, ports.breach)
    this.clock = new Clock(ports.now)
    this.state = startAuthority({ status: 'absent' }, this.clock.now())
  }

  /** The host's process starts. Its links are open by now, or open later. */
  start(host: Host): void {
    const arbiterNode = this.#arbiterNode(host)
    if (arbiterNode.state !== null) return
    if (arbiterNode.seat !== arbiterNode.written) this.#wasPutBack()
    arbiterNode.start()
    for (const peer of this.#names) {
      if (peer !== host.node && this.#ports.linked(host.node, peer)) this.link(host, peer, true)
    }
  }

  end(host: Host): void {
    this.#arbiterNodes.get(host.node)?.end()
  }

  thaw(host: Host): void {
    this.#arbiterNodes.get(host.node)?.thaw()
  }

  link(host: Host, peer: NodeId, up: boolean): void {
    this.#arbiterNodes.get(host.node)?.feed({ kind: 'link', peer, up })
    if (!up) host.feed({ kind: 'sessionClosed', node: peer })
  }

  /**
   * Loses the seat with the disk, unless a majority would then have lost its memory. In that case the seat counts as
   * stored on another disk and stays.
   */
  wipe(host: Host): void {
    const arbiterNode = this.#arbiterNodes.get(host.node)
    if (arbiterNode === undefined) return
    if (!this.#mayForget(arbiterNode)) return
    arbiterNode.seat = NO_SEAT
    arbiterNode.written = NO_SEAT
    this.#decisions.emptied(host.node)
  }

  seatOf(host: Host): Seat {
    return this.#arbiterNode(host).seat
  }

  /** Puts the seat of a dead host back to an earlier copy, whatever the cluster forgets by that. */
  putBack(host: Host, copy: Seat): void {
    this.#arbiterNode(host).seat = copy
  }

  /**
   * Puts a seat back only if the other arbiter nodes can make up for it. If none of them in reach knows what the copy
   * lacks, the node gets its true seat back: the register is not required to survive a lost decision.
   * @returns whether the seat is as the copy
   */
  putBackOne(host: Host, copy: Seat): boolean {
    const arbiterNode = this.#arbiterNode(host)
    if (copy === arbiterNode.seat) return true
    if (!this.#mayForget(arbiterNode)) return false
    arbiterNode.replaced = arbiterNode.seat
    arbiterNode.seat = copy
    return true
  }

  #mayForget(arbiterNode: ArbiterNode): boolean {
    const lost = [...this.#arbiterNodes.values()].filter(
      ({ seat, replaced }) => seat.accepted === null || replaced !== null,
    )
    return 2 * (lost.length + 1) < this.#names.length && !lost.includes(arbiterNode)
  }

  #giveBack(arbiterNode: ArbiterNode): void {
    const { host, replaced } = arbiterNode
    arbiterNode.end()
    if (replaced !== null) Object.assign(arbiterNode, { seat: replaced, written: replaced, replaced: null })
    for (const proposed of this.#acceptedBy(arbiterNode)) this.#decided(proposed)
    this.start(host)
  }

  #acceptedBy({ host, seat: { accepted } }: ArbiterNode): readonly Proposed[] {
    return accepted === null ? [] : this.#decisions.accepts(host.node, accepted.ballot)
  }

  /** The arbiter nodes have forgotten what is on no disk any more. The invariants continue from what is left. */
  #wasPutBack(): void {
    const disks = [...this.#arbiterNodes.values()].map(
      ({ host, seat }) => [host.node, seat.accepted?.ballot ?? null] as const,
    )
    for (const arbiterNode of this.#arbiterNodes.values()) arbiterNode.written = arbiterNode.seat
    const left = this.#decisions.putBack(new Map(disks))
    if (left !== null) this.state = { registry: left.value.registry, hearing: left.hearing }
  }

  /** A request or report of this host's node. */
  feed(host: Host, input: ArbiterInput): void {
    const arbiterNode = this.#arbiterNodes.get(host.node)
    const known = input.kind === 'report' ? host.state.peers.masterships.get(this.cluster) : undefined
    const proven = known === undefined ? null : openCredential(known.credential)
    if (known !== undefined && proven !== null) {
      arbiterNode?.feed({ kind: 'granted', grant: proven.grant, credential: known.credential })
    }
    arbiterNode?.feed(input)
  }

  view(): RegistryView | null {
    const { registry } = this.state
    const known = [...this.#arbiterNodes.values()].find(({ state }) => state?.decided?.value.registry === registry)
    return known?.state?.decided == null ? null : viewOfDecided(known.state.decided)
  }

  /** Input from the control plane: orders, an operator's request, and which votes other clusters receive (RG6). */
  input(input: RegistryInput): void {
    if (input.kind === 'foreignSilence') {
      for (const arbiterNode of this.#arbiterNodes.values()) arbiterNode.feed(input)
    } else if (['order', 'tally', 'operator', 'policy'].includes(input.kind)) {
      const asked = [...this.#arbiterNodes.values()].find(({ state, host }) => state?.up === true && !host.frozen)
      asked?.feed({ kind: 'ask', ask: input })
    }
  }

  /** An operator's request at this arbiter node. */
  ask(host: Host, action: OperatorAction): void {
    const from = { channel: 'an operator', request: NO_REQUEST }
    this.feed(host, { kind: 'ask', ask: { kind: 'operator', from, by: 'the operator', why: 'simulated', action } })
  }

  operate(action: OperatorAction): void {
    const from = { channel: 'an operator', request: NO_REQUEST }
    this.input({ kind: 'operator', from, by: 'the operator', why: 'simulated', action })
  }

  backup(): Registry {
    return this.state.registry
  }

  revoke(node: NodeId): void {
    throw new Error(`the arbiter nodes of ${this.cluster} are fixed: ${node} stays one`)
  }

  /** The control plane is back. It is told the newest grant that was made without it. */
  restart(): void {
    if (this.#newest !== null) this.#ports.granted(this.#newest)
  }

  /** There is no authority storage that could be restored or taken over. */
  restore(): void {}
  double(): void {}
  undouble(): void {}

  #arbiterNode(host: Host): ArbiterNode {
    const known = this.#arbiterNodes.get(host.node)
    if (known !== undefined) return known
    const { schedule, commitMs, failed, stopped } = this.#ports
    const config = {
      self: registrationOf(host),
      network: this.#network,
      cluster: this.cluster,
      founder: this.#founder,
      policy: this.#policy,
      nodes: this.#names,
    }
    const arbiterNode = new ArbiterNode(host, config, {
      schedule,
      commitMs,
      failed,
      stopped,
      stepped: (...step) => this.#stepped(...step),
      kept: (kept) => {
        for (const proposed of this.#acceptedBy(kept)) this.#decided(proposed)
      },
      unsure: (unsure) => this.#giveBack(unsure),
      perform: (...send) => this.#perform(...send),
    })
    this.#arbiterNodes.set(host.node, arbiterNode)
    return arbiterNode
  }

  /** When a proposal has enough promises and gets its value, records what the value is based on. */
  #stepped({ host }: ArbiterNode, before: ArbiterState, input: ArbiterInput, { state }: ArbiterStep): void {
    const { proposal } = state
    if (proposal?.kind !== 'accepting' || before.proposal?.kind !== 'preparing') return
    if (input.kind !== 'message' || input.message.m !== 'promise') return
    const { accepted, hearing } = input.message
    const promises = new Map<NodeId, Promised>(before.proposal.promises).set(input.from, { accepted, hearing })
    const base = basisOf(this.#names, promises)?.base ?? null
    const { rate, offsetMs } = host.clock
    const [now, wallClock] = [host.clock.now(), host.clock.wall() as UnixMs]
    const told = new Map([...promises].map(([node, promised]) => [node, promised.hearing]))
    const heard =
      base === null
        ? this.state.hearing
        : hearTogether(base.value.registry, told, this.#names, { now, wallClock }).state.hearing
    const { ballot, value, ask, events } = proposal
    const judged = { at: this.#ports.now(), clock: { rate, offsetMs }, hearing: heard }
    this.#decisions.proposes({ ...judged, ballot, base: base?.ballot ?? null, value, ask, events })
  }

  /** The registry has changed. Checks the change like a step of an authority, with the clock of the node that proposed it. */
  #decided({ value: { registry }, ask, hearing, events, at, clock }: Proposed): void {
    const before: RegistryState = { registry: inStandstill(this.state.registry, events), hearing }
    this.state = { registry, hearing }
    const ago = this.#ports.now() - at
    this.clock = Object.assign(new Clock(() => (this.#ports.now() - ago) as Instant), clock)
    const write: RegistryStep['write'][number][] = [{ kind: 'cluster', registry }]
    const was = before.registry.status === 'founded' ? before.registry.lastGrant : null
    const takesUp = before.registry.status === 'founded' && before.registry.restore !== null
    if (registry.status === 'founded' && !takesUp && (was === null || !sameToken(was, registry.lastGrant))) {
      const { generation, epoch, node, recovering } = registry.lastGrant
      this.grants.push({ generation, epoch, node, recovering, at: this.#ports.now() })
      write.push({ kind: 'grant', grant: registry.lastGrant })
    }
    const reshaped = registry.status === 'founded' ? registry.syncSetVersion : null
    const since = before.registry.status === 'founded' ? before.registry.syncSetVersion : null
    if (ask?.kind === 'reshape' && reshaped !== since)
      this.reshaped = { reshape: ask.reshape, statement: ask.statement }
    const input: RegistryInput = ask ?? { kind: 'tick' }
    this.#ports.stepped(this, before, input, { state: this.state, write, send: [], timers: [], events })
  }

  #perform(arbiterNode: ArbiterNode, send: ArbiterSend): void {
    const { host } = arbiterNode
    switch (send.kind) {
      case 'peer':
        this.#say(host, send.to, send.message)
        return
      case 'accepted': {
        const { to, ballot, sign } = send
        const signature = sign === null ? null : signVote(host.node, sign)
        this.#say(host, to, { m: 'accepted', ballot, signature })
        return
      }
      case 'registry':
        this.#reply(arbiterNode, send.send)
        return
      case 'decided':
        this.#tell(arbiterNode, send.decided)
        return
      case 'heard':
        host.feed({ kind: 'heardByAuthority', report: send.report, version: send.version })
        return
      case 'wantReport':
        host.feed(send)
        return
      case 'session':
        if (send.up && arbiterNode.state !== null) host.feed({ kind: 'challenged', challenge: arbiterNode.state.life })
        host.feed({ kind: 'authority', up: send.up })
        return
    }
  }

  #say(from: Host, to: NodeId, message: ArbiterMessage): void {
    if (this.loses?.(from, to, message)) return
    const arrive = () => {
      const arbiterNode = this.#arbiterNodes.get(to)
      if (arbiterNode === undefined || !this.#isSigned(arbiterNode, from.node, message)) return
      arbiterNode.feed({ kind: 'message', from: from.node, message })
    }
    if (from.node === to) this.#ports.schedule.after(0, arrive)
    else this.#ports.carry(from, to, arrive)
  }

  /** Verifies the signature of a vote for a grant, as the proposer's driver does. */
  #isSigned({ state }: ArbiterNode, from: NodeId, message: ArbiterMessage): boolean {
    if (message.m !== 'accepted' || message.signature === null) return true
    const { proposal } = state ?? {}
    if (proposal?.kind !== 'accepting') return true
    const sign = whatToSign({ ballot: message.ballot, value: proposal.value })
    return sign !== null && signVote(from, sign) === message.signature
  }

  #tell({ host }: ArbiterNode, decided: Accepted): void {
    for (const proposed of this.#decisions.tells(host.node, decided.ballot)) this.#decided(proposed)
    const view = viewOfDecided(decided)
    if (view === null) return
    const token = formatToken(view)
    if (!this.#told.has(token)) {
      this.#told.add(token)
      if (this.#newest === null || compareTokens(view, this.#newest) > 0) this.#newest = view
      this.#ports.granted(view)
    }
    const grant = openCredential(view.credential)
    if (grant !== null) host.feed({ kind: 'granted', from: null, grants: [grant] })
    host.feed({ kind: 'view', view, reshape: this.#reshapeIn(view) })
  }

  #reshapeIn(view: RegistryView): RecordedReshape | undefined {
    const { reshaped } = this
    if (reshaped === null || !sameToken(reshaped.reshape, view)) return undefined
    return reshaped.statement === view.reshape ? reshaped : undefined
  }

  #reply({ host, state }: ArbiterNode, send: RegistrySend): void {
    if (send.kind !== 'reply' || send.to.request === NO_REQUEST) return
    const decided = state === null ? null : valueToShow(state)
    const view = decided === null ? null : viewOfDecided(decided)
    const reshape = view === null ? undefined : this.#reshapeIn(view)
    const { request } = send.to
    const { outcome } = send
    if (!outcome.ok) host.feed({ kind: 'claimReply', request, outcome: { ...outcome, state: view }, reshape })
    else if (view !== null) host.feed({ kind: 'claimReply', request, outcome: { ok: true, state: view }, reshape })
  }
}

/** When arbiter nodes adopt a state that others have proven to them, it is checked like the end of a restore (RG8). */
function inStandstill(registry: Registry, events: Proposed['events']): Registry {
  const takesUp = registry.status === 'founded' && events.some(({ event }) => event === 'restore-accepted')
  return takesUp ? { ...registry, restore: { shown: new Map(), elsewhere: null } } : registry
}

function viewOfDecided({ value: { registry, proof } }: Accepted): RegistryView | null {
  if (registry.status !== 'founded' || proof === null) return null
  const { node } = registry.lastGrant
  return viewOf(registry, { grant: proof, certificate: certificateOf(registry.cluster, node) })
}
