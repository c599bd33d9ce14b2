/** The authority of one cluster in the world: the real registry machine, with sessions that the world opens and closes. */

import type { ClusterId, Generation, Instant, NetworkId, NodeId, Token, UnixMs } from '@baton/shared/base/ids'
import { whyFrozen } from '@baton/shared/core/mastership/registry/eligibility/freeze'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type {
  OperatorAction,
  RegistryInput,
  RegistrySend,
  RegistryStep,
} from '@baton/shared/core/mastership/registry/messages'
import {
  type Created,
  type Registry,
  type RegistryState,
  startAuthority,
} from '@baton/shared/core/mastership/registry/types'
import { grantOf, recordedSyncSet, recordOf, viewOf } from '@baton/shared/core/mastership/registry/view'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Grant } from '@baton/shared/formats/statements/types'
import { Clock } from './clock.ts'
import { credentialOf, signRecord, signSyncSet } from './statements.ts'

export interface AuthorityPorts {
  readonly now: () => Instant
  readonly after: (ms: number, run: () => void) => void
  readonly deliver: (node: NodeId, session: string, send: RegistrySend, view: RegistryView | null) => void
  /** Returns how to deliver this later to the present process, also after the end of its session. */
  readonly delay: (node: NodeId, send: RegistrySend, view: RegistryView | null) => () => void
  readonly granted: (view: RegistryView) => void
  readonly stepped: (authority: WorldAuthority, before: RegistryState, input: RegistryInput, step: RegistryStep) => void
  /** The authority has ended this session. */
  readonly dropped: (node: NodeId, session: string) => void
}

/** An old instance that another one has replaced. It still answers from memory, but its writes fail. */
interface Fenced {
  state: RegistryState
  readonly sessions: Map<string, NodeId>
}

/** The arbiter of one cluster: an authority at the control plane, or the cluster's nodes (`majority.ts`, MJ1). */
export interface WorldAuthority {
  readonly cluster: ClusterId
  readonly arbiter: 'edge' | 'majority'
  readonly clock: Clock
  readonly state: RegistryState
  readonly sessions: Map<string, NodeId>
  readonly grants: (Token & {
    readonly node: NodeId
    readonly recovering: boolean
    readonly at: Instant
    /** RG13: all nodes have promised before any heard of it, so none leads under it. */
    isOverruled?: true
  })[]
  readonly reshaped: RecordedReshape | null
  /** Nodes whose key their owner has revoked (ID8). */
  readonly revoked: Set<NodeId>
  readonly givenUpBelow: Generation | null
  view(): RegistryView | null
  input(input: RegistryInput): void
  restart(): void
  revoke(node: NodeId): void
  backup(): Registry
  restore(backup: Registry): void
  operate(action: OperatorAction): void
  double(): void
  undouble(): void
}

export class EdgeAuthority implements WorldAuthority {
  readonly cluster: ClusterId
  readonly arbiter = 'edge'
  readonly clock: Clock
  state: RegistryState
  readonly sessions = new Map<string, NodeId>()
  /** ID8: stored beside the registry, and enforced again at every start. */
  revoked = new Set<NodeId>()
  /** Every grant ever made, by any control plane. */
  grants: WorldAuthority['grants'] = []
  /** RG13: the authorities of this cluster that run. */
  living = new Set<EdgeAuthority>([this])
  /** While this is set, it collects what the authority says of its decisions. */
  delayed: (() => void)[] | null = null
  /** False: its grants do not reach the directory. */
  isPublishing = true
  /** The directory's copy of the last grant. A restore of this storage does not change it. */
  published: Grant | null = null
  /** The newest statement of a master about its sync set. */
  reshaped: RecordedReshape | null = null
  /** RG13: a restore has ended with nodes that an operator has fenced. Anything held in generations below this one may be lost. */
  givenUpBelow: Generation | null = null
  readonly #ports: AuthorityPorts
  #registryOnDisk: RegistryState['registry']
  #fenced: Fenced | null = null
  #lives = 0
  /** True time of the next tick; null when none is due. */
  #ticksAt: number | null = null
  #revocations = 0
  #isFoundedElsewhere = false

  constructor(network: NetworkId, cluster: ClusterId, founder: NodeId, policy: ClusterPolicy, ports: AuthorityPorts) {
    this.cluster = cluster
    this.#ports = ports
    this.clock = new Clock(ports.now)
    this.state = startAuthority({ status: 'absent' }, this.clock.now())
    this.#registryOnDisk = this.state.registry
    this.input({ kind: 'create', network, cluster, founder, policy })
  }

  view(): RegistryView | null {
    return shownBy(this.state)
  }

  input(input: RegistryInput): void {
    if (!this.living.has(this)) return
    const session = sessionOf(input)
    if (session !== null && this.#fenced?.sessions.has(session)) this.#toFenced(this.#fenced, input)
    else this.#decide(input)
  }

  /** RG13: starts another control plane, empty or with this storage. Nodes bring it the revocations first. */
  another(storage: Registry | null): EdgeAuthority {
    const { network, cluster, founder, policy } = this.state.registry as Created
    const { revoked, grants, living } = this
    const other = new EdgeAuthority(network, cluster, founder, policy, this.#ports)
    living.add(Object.assign(other, { revoked, grants, living }))
    other.#registryOnDisk = storage ?? other.#registryOnDisk
    other.#isFoundedElsewhere = true
    other.restart()
    return other
  }

  /** For good. */
  stop(): void {
    this.living.delete(this)
    this.#begin()
  }

  /** The instance loses its memory and keeps its storage. */
  restart(): void {
    this.#begin()
    this.#enforce()
  }

  #begin(): void {
    this.#endFenced()
    for (const [session, node] of this.sessions) this.#ports.dropped(node, session)
    this.sessions.clear()
    this.#lives += 1
    this.#ticksAt = null
    this.state = startAuthority(this.#registryOnDisk, this.clock.now())
  }

  revoke(node: NodeId): void {
    this.revoked.add(node)
    this.#revocations += 1
    this.#enforce()
  }

  /** A backup that an operator could restore later. */
  backup(): Registry {
    return this.#registryOnDisk
  }

  /** RG8: puts the storage back to `backup`. Its operator freezes the registry before anything else happens. */
  restore(backup: Registry): void {
    this.#registryOnDisk = backup
    this.#begin()
    this.operate({ act: 'freeze' })
    this.#enforce()
  }

  operate(action: OperatorAction): void {
    const from = { channel: 'an operator', request: 1 }
    this.input({ kind: 'operator', from, by: 'the operator', why: 'simulated', action })
  }

  /** A second instance takes over the storage. Connected nodes stay with the old instance for a while. */
  double(): void {
    if (this.#fenced !== null) return
    this.#fenced = { state: this.state, sessions: new Map(this.sessions) }
    this.sessions.clear()
    this.#lives += 1
    this.#ticksAt = null
    this.state = startAuthority(this.#registryOnDisk, this.clock.now())
    this.#enforce()
  }

  /** Ends the old instance and its connections. */
  undouble(): void {
    this.#endFenced()
  }

  #decide(input: RegistryInput): void {
    const before = this.state
    const done = registryStep(before, input, { now: this.clock.now(), wallClock: this.clock.wall() as UnixMs })
    this.state = done.state
    this.#registryOnDisk = done.state.registry
    for (const write of done.write) {
      // An empty registry may repeat the founder's token. `Promises` judges that.
      if (write.kind !== 'grant' || (before.registry.status === 'unfounded' && this.#isFoundedElsewhere)) continue
      const { generation, epoch, node, recovering } = write.grant
      this.grants.push({ generation, epoch, node, recovering, at: this.#ports.now() })
    }
    if (input.kind === 'reshape' && done.write.some(({ kind }) => kind === 'reshape')) {
      this.reshaped = { reshape: input.reshape, statement: input.statement }
    }
    if (done.events.some(({ event }) => event === 'restore-accepted')) this.givenUpBelow = generationOf(done.state)
    this.#ports.stepped(this, before, input, done)
    const view = this.view()
    for (const send of done.send) {
      if (send.kind === 'directory' && view !== null && this.isPublishing) {
        this.published = newestGrant(this.state)
        if (this.delayed === null) this.#ports.granted(view)
        else this.delayed.push(() => this.#ports.granted(view))
      }
      this.#say(send, this.sessions, view)
    }
    for (const { after } of done.timers) if (after !== null) this.#tick(after)
    // RG8: the directory is asked before the nodes.
    const begins = done.events.some(({ event }) => event === 'generation-raised')
    if (begins && this.published !== null) this.input({ kind: 'directoryKnows', grant: this.published })
    if (input.kind === 'shown' || done.send.some(({ kind }) => kind === 'directory')) this.#enforce()
  }

  /** A revoked node gets no grant and no session. A revoked master keeps its session until it has been replaced. */
  #enforce(): void {
    for (const node of this.revoked) {
      const { registry } = this.state
      const registered = registry.status === 'absent' ? undefined : registry.nodes.get(node)
      if (registered === undefined) continue
      const id = `revocation-${this.#revocations}:${node}`
      if (registered.revoked !== true) {
        this.input({ kind: 'revoked', id, node, key: registered.key, by: 'the owner', why: 'simulated' })
      }
      if (registry.status === 'founded' && registry.master === node) continue
      for (const [session, held] of this.sessions) {
        if (held !== node) continue
        this.sessions.delete(session)
        this.#ports.dropped(node, session)
        this.input({ kind: 'sessionClosed', node, session })
      }
    }
  }

  /** The old instance still answers what needs no write. The first write fails and ends it. */
  #toFenced(fenced: Fenced, input: RegistryInput): void {
    const context = { now: this.clock.now(), wallClock: this.clock.wall() as UnixMs }
    const done = registryStep(fenced.state, input, context)
    if (done.write.length > 0 || done.events.length > 0) {
      this.#endFenced()
      return
    }
    fenced.state = done.state
    const view = shownBy(fenced.state)
    for (const send of done.send) this.#say(send, fenced.sessions, view)
  }

  #endFenced(): void {
    const fenced = this.#fenced
    this.#fenced = null
    if (fenced !== null) for (const [session, node] of fenced.sessions) this.#ports.dropped(node, session)
  }

  #say(send: RegistrySend, sessions: Map<string, NodeId>, view: RegistryView | null): void {
    for (const [session, node] of sessions) {
      const to = 'session' in send ? send.session : send.kind === 'reply' ? send.to.channel : session
      if (to !== session) continue
      if (this.delayed !== null && showsView(send)) this.delayed.push(this.#ports.delay(node, send, view))
      else this.#ports.deliver(node, session, send, view)
    }
    if (send.kind !== 'closeSession') return
    const node = sessions.get(send.session)
    sessions.delete(send.session)
    if (node !== undefined) this.#ports.dropped(node, send.session)
  }

  /** Only the earliest requested tick is scheduled, like the single alarm of a Durable Object. */
  #tick(after: number): void {
    const at = this.#ports.now() + after
    if (this.#ticksAt !== null && this.#ticksAt <= at) return
    this.#ticksAt = at
    const life = this.#lives
    this.#ports.after(after, () => {
      if (this.#lives !== life || this.#ticksAt !== at) return
      this.#ticksAt = null
      this.input({ kind: 'tick' })
    })
  }
}

export function showsView({ kind }: RegistrySend): boolean {
  return kind === 'broadcast' || kind === 'state' || kind === 'reply'
}

function newestGrant({ registry }: RegistryState): Grant | null {
  return registry.status === 'founded' ? grantOf(registry, registry.lastGrant) : null
}

function generationOf({ registry }: RegistryState): Generation | null {
  return registry.status === 'absent' ? null : registry.generation
}

/** Caches the view of each registry, because a registry is read much more often than it changes. */
const shown = new WeakMap<Registry, RegistryView>()

function shownBy({ registry }: RegistryState): RegistryView | null {
  if (registry.status !== 'founded') return null
  const known = shown.get(registry)
  if (known !== undefined) return known
  const recorded = recordedSyncSet(registry)
  const view = {
    ...viewOf(registry, credentialOf(grantOf(registry, registry.lastGrant))),
    recorded: recorded === null ? null : signSyncSet(recorded),
    ...(whyFrozen(registry) === null && { record: signRecord(recordOf(registry)) }),
  }
  shown.set(registry, view)
  return view
}

function sessionOf(input: RegistryInput): string | null {
  if ('session' in input) return input.session
  return 'from' in input && 'channel' in input.from ? input.from.channel : null
}
