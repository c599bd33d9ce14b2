/**
 * MJ1: a copy of the registry that a cluster's arbiter nodes keep. Only a newer registry with a majority-signed grant
 * replaces it, and nothing is granted here. Sessions and reports of the nodes are tracked as usual, for people.
 */

import type { Clock } from '@baton/shared/base/clock'
import type { ClusterId, Credential, Jws, NodeId } from '@baton/shared/base/ids'
import { isNewer } from '@baton/shared/core/mastership/arbiter/newer'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type {
  Outcome,
  RegistryContext,
  RegistryEvent,
  RegistryInput,
  RegistrySend,
  RegistryStep,
} from '@baton/shared/core/mastership/registry/messages'
import {
  type FoundedRegistry,
  type RegisteredNode,
  type RegistryState,
  startAuthority,
} from '@baton/shared/core/mastership/registry/types'
import type { ProvenValue } from '@baton/shared/trust/register-value'
import { readValue, writeValue } from '@baton/shared/wire/arbiter/messages'
import type { Sql } from '../../../adapters/sql.ts'
import type { Taken } from '../registry/decider.ts'
import type { Registrar } from '../registry/registrar.ts'
import type { RegistryLog } from '../registry/registry-log.ts'

export const MIRROR_TABLE =
  'CREATE TABLE mirror (only INTEGER PRIMARY KEY CHECK (only = 1), value TEXT NOT NULL, teller TEXT NOT NULL, at INTEGER NOT NULL)'

export interface MirrorParts {
  readonly cluster: { readonly cluster: ClusterId }
  readonly sql: Sql
  readonly clock: Clock
  /** Must be used in the transaction that the event describes. */
  readonly log: Pick<RegistryLog, 'record' | 'told'>
}

/** Inputs that only update what the authority hears of the nodes. */
const HEARD: ReadonlySet<RegistryInput['kind']> = new Set([
  'sessionOpened',
  'sessionClosed',
  'report',
  'foreignSilence',
])
const TOLD: ReadonlySet<RegistrySend['kind']> = new Set(['heard', 'sessionClosed', 'closeSession'])

export class Mirror implements Registrar {
  readonly #parts: MirrorParts
  #state: RegistryState
  /** The proofs of registries shown since the object started. A delayed delivery may still need that of an earlier registry. */
  readonly #proofs = new WeakMap<FoundedRegistry, Jws>()
  #newest: Jws | null = null

  constructor(parts: MirrorParts) {
    this.#parts = parts
    this.#state = startAuthority({ status: 'absent' }, parts.clock.now())
    const stored = parts.sql.all<{ value: string }>('SELECT value FROM mirror')[0]
    const read = stored === undefined ? null : readValue(stored.value)
    if (read?.ok !== true) return
    const { registry, proof } = read.value
    if (registry.status === 'founded' && proof !== null) this.#show({ registry, proof })
  }

  get state(): RegistryState {
    return this.#state
  }

  /** The grant of this registry, as its arbiter nodes have signed it. */
  credential(registry: FoundedRegistry): Credential {
    const proof = this.#proofs.get(registry) ?? this.#newest
    if (proof === null) throw new Error('MJ1: no arbiter node has reported the grant to show')
    return { grant: proof, certificate: registry.lastGrant.certificate }
  }

  /** Stores the registry if it is newer, and returns whether it was. Records `events` in any case. */
  show(mirrored: ProvenValue, events: readonly RegistryEvent[], teller: NodeId): boolean {
    const { sql, clock, log } = this.#parts
    const isNews = this.#isNews(mirrored.registry)
    if (!isNews && events.length === 0) return false
    sql.transaction(() => {
      if (isNews) {
        sql.run(
          `INSERT INTO mirror (only, value, teller, at) VALUES (1, ?, ?, ?)
           ON CONFLICT (only) DO UPDATE SET value = excluded.value, teller = excluded.teller, at = excluded.at`,
          writeValue(mirrored),
          teller,
          clock.wallNow(),
        )
      }
      for (const event of events) log.told(event, teller)
    })
    if (isNews) this.#show(mirrored)
    return isNews
  }

  take(...inputs: readonly RegistryInput[]): Taken {
    const sends = inputs.flatMap((input) => this.#take(input))
    return { sends, events: [], registry: this.#state.registry, rejected: undefined, tickAfterMs: null }
  }

  note(event: RegistryEvent): void {
    const { sql, log } = this.#parts
    sql.transaction(() => log.record(event))
  }

  consider(input: RegistryInput): RegistryStep {
    return registryStep(this.#state, input, this.context())
  }

  context(): RegistryContext {
    const { clock } = this.#parts
    return { now: clock.now(), wallClock: clock.wallNow() }
  }

  #take(input: RegistryInput): readonly RegistrySend[] {
    const { registry } = this.#state
    if (HEARD.has(input.kind)) {
      const heard = registryStep(this.#state, input, this.context())
      this.#state = { registry, hearing: heard.state.hearing }
      return heard.send.filter(({ kind }) => TOLD.has(kind))
    }
    if (input.kind === 'create') this.#create(input)
    else if (input.kind === 'memberSeen') this.#see(input.member)
    if (!('from' in input)) return []
    const { cluster } = this.#parts.cluster
    const why = `the arbiter nodes of ${cluster} decide about its registry, not the control plane: send the request to them (MJ1)`
    const outcome: Outcome = { ok: false, code: 'PEER_UNEXPECTED', why, retryAfterMs: null }
    return [{ kind: 'reply', to: input.from, outcome }]
  }

  #create(input: Extract<RegistryInput, { readonly kind: 'create' }>): void {
    if (this.#state.registry.status === 'absent') this.#state = registryStep(this.#state, input, this.context()).state
  }

  /** Until a registry is mirrored, node lists show the nodes that have connected. The founder gets no grant here (RG2). */
  #see(registered: RegisteredNode): void {
    const { registry } = this.#state
    if (registry.status !== 'unfounded') return
    const nodes = new Map(registry.nodes).set(registered.node, registered)
    this.#state = { ...this.#state, registry: { ...registry, nodes: nodes } }
  }

  #isNews(registry: FoundedRegistry): boolean {
    const known = this.#state.registry
    return known.status !== 'founded' || isNewer(registry, known)
  }

  #show({ registry, proof }: ProvenValue): void {
    this.#proofs.set(registry, proof)
    this.#newest = proof
    this.#state = { ...this.#state, registry }
  }
}
