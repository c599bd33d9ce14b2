/** A registry under test. Every step is checked against the invariants. */

import type {
  ClusterId,
  Epoch,
  Generation,
  Instant,
  Jws,
  LogIndex,
  NetworkId,
  NodeId,
  PublicKey,
  SiteId,
  Token,
  UnixMs,
  Version,
} from '@baton/shared/base/ids'
import { brokenInvariants } from '@baton/shared/core/mastership/registry/invariants/invariants'
import { registryStep } from '@baton/shared/core/mastership/registry/machine'
import type {
  OperatorAction,
  Outcome,
  RecoveredBy,
  RegistryInput,
  RegistryStep,
  Report,
  RequestRef,
} from '@baton/shared/core/mastership/registry/messages'
import {
  type Created,
  type FoundedRegistry,
  type RegisteredNode,
  type Registry,
  type RegistryState,
  type Shown,
  type StoredGrant,
  startAuthority,
} from '@baton/shared/core/mastership/registry/types'
import type { ClusterPolicy } from '@baton/shared/formats/genesis/genesis'
import { POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import type { Offer, RegistryMemory } from '@baton/shared/formats/registry-memory'
import type { SessionProof } from '@baton/shared/formats/statements/session-proof'
import type { Claim, ClaimEvidence, Grant, Reshape, Resignation } from '@baton/shared/formats/statements/types'
import { expect } from 'vitest'
import { ARBITER_KEYS } from '../../support/samples/arbiter-nodes.ts'
import { NO_MEMORY } from '../../support/samples/no-memory.ts'

export const NETWORK = 'testnet' as NetworkId
export const CLUSTER = 'c1' as ClusterId
export const [A, B, C, D] = ['c1-a', 'c1-b', 'c1-c', 'c1-d'] as unknown as [NodeId, NodeId, NodeId, NodeId]
export const REQUEST: RequestRef = { channel: 'test', request: 1 }

export const POLICY: ClusterPolicy = {
  heartbeatMs: 50,
  suspectAfterMs: 500,
  masterTtlMs: 1_000,
  ...POLICY_DEFAULTS,
  startupGraceMs: 2_000,
  durability: 'preferred',
  syncReplicas: 1,
}

export function registeredNode(node: NodeId, overrides: Partial<RegisteredNode> = {}): RegisteredNode {
  return {
    node,
    site: 'x' as SiteId,
    certificate: `certificate.of.${node}` as Jws,
    key: ARBITER_KEYS.get(node)?.publicKey ?? (`key-of-${node}` as PublicKey),
    expiresAt: 9_999_999_999_999 as UnixMs,
    peerAddress: `${node}:1`,
    apiAddress: `${node}:2`,
    priority: 0,
    noFailover: false,
    ...overrides,
  }
}

export function token(epoch: number, generation = 0): Token {
  return { generation: generation as Generation, epoch: epoch as Epoch }
}

/** What a node shows besides its grant and reshape. */
export type Kept = Partial<RegistryMemory<Offer>> & Pick<Shown, 'record'>

export class RegistryUnderTest {
  state: RegistryState
  /** Virtual time in ms. */
  now = 10_000
  last: RegistryStep | undefined
  /** Every grant written, in order. */
  readonly granted: StoredGrant[] = []
  private sessions = 0

  readonly policy: ClusterPolicy

  constructor(policy: Partial<ClusterPolicy> = {}) {
    this.policy = { ...POLICY, ...policy }
    this.state = startAuthority({ status: 'absent' }, this.now as Instant)
  }

  send(input: RegistryInput): RegistryStep {
    const before = this.state
    const taken = registryStep(before, input, { now: this.now as Instant, wallClock: this.now as UnixMs })
    expect(brokenInvariants(before, taken)).toEqual([])
    this.state = taken.state
    this.last = taken
    for (const write of taken.write) if (write.kind === 'grant') this.granted.push(write.grant)
    return taken
  }

  create(): RegistryStep {
    return this.send({ kind: 'create', network: NETWORK, cluster: CLUSTER, founder: A, policy: this.policy })
  }

  /** Registers a node with a new session. */
  register(
    node: NodeId,
    overrides: Partial<RegisteredNode> = {},
    proof: Pick<SessionProof, 'hasGrant' | 'firstNodes'> = {},
  ): RegistryStep {
    this.sessions += 1
    const session = `session-${this.sessions}`
    const seen = this.send({
      kind: 'memberSeen',
      member: registeredNode(node, overrides),
      nonce: `challenge-${session}`,
      ...proof,
    })
    this.send({ kind: 'sessionOpened', node, session })
    return seen
  }

  session(node: NodeId): string {
    const session = this.state.hearing.sessions.get(node)
    if (session === undefined) throw new Error(`${node} has no session`)
    return session.id
  }

  close(node: NodeId): RegistryStep {
    return this.send({ kind: 'sessionClosed', node, session: this.session(node) })
  }

  report(node: NodeId, overrides: Partial<Report> = {}): RegistryStep {
    const { registry } = this.state
    const report: Report = {
      report: 1,
      token: registry.status === 'founded' ? this.token : token(0),
      role: registry.status === 'founded' && node === registry.master ? 'master' : 'follower',
      stalled: false,
      durableIndex: 10 as LogIndex,
      height: 1,
      heardMasterMs: null,
      heardSyncSetMs: null,
      policy: 0,
      ...overrides,
    }
    return this.send({ kind: 'report', node, session: this.session(node), report })
  }

  claimOf(node: NodeId, evidence: ClaimEvidence, overrides: Partial<Claim> = {}): Claim {
    const { generation, epoch, version } = this.registry
    return {
      network: NETWORK,
      cluster: CLUSTER,
      generation,
      epoch: (epoch + 1) as Epoch,
      version,
      node,
      nonce: `nonce-of-${node}-${epoch + 1}`,
      evidence,
      durableIndex: 10 as LogIndex,
      coming: null,
      ...overrides,
    }
  }

  claim(node: NodeId, evidence: ClaimEvidence, overrides: Partial<Claim> = {}): Outcome {
    const claim = this.claimOf(node, evidence, overrides)
    return outcomeOf(this.send({ kind: 'claim', from: REQUEST, claim, resignation: null }))
  }

  reshape(syncSet: readonly NodeId[], overrides: Partial<Reshape> = {}): Outcome {
    const { generation, epoch, version, master } = this.registry
    const reshape: Reshape = {
      network: NETWORK,
      cluster: CLUSTER,
      generation,
      epoch,
      version,
      node: master,
      syncSet,
      ...overrides,
    }
    return outcomeOf(this.send({ kind: 'reshape', from: REQUEST, reshape, statement: 'signed.reshape.x' as Jws }))
  }

  /** The master resigns to `node`, which claims with the resignation. */
  handOver(node: NodeId, overrides: Partial<Claim> = {}, marks: Pick<Resignation, 'unable'> = {}): Outcome {
    const { master, lastGrant } = this.registry
    // After a restore, the master acts under its old token (RG8).
    const { generation, epoch } = lastGrant
    const resignation: Resignation = {
      network: NETWORK,
      cluster: CLUSTER,
      generation,
      epoch,
      node: master,
      to: node,
      ...marks,
    }
    const claim = this.claimOf(node, { kind: 'resigned', resignation: 'x.y.z' as Jws }, overrides)
    return outcomeOf(this.send({ kind: 'claim', from: REQUEST, claim, resignation }))
  }

  order(id: string, node: NodeId): RegistryStep {
    return this.send({ kind: 'order', id, node, cause: 'threshold', why: 'too many errors' })
  }

  operator(action: OperatorAction): Outcome {
    return outcomeOf(this.send({ kind: 'operator', from: REQUEST, by: 'ann', why: 'maintenance', action }))
  }

  verified(node: NodeId, at = this.token): Outcome {
    return outcomeOf(this.send({ kind: 'verified', from: REQUEST, node, token: at, height: 7 }))
  }

  /** The node shows in its current session what it holds. It has promised the registry's offer, if there is one. */
  shows(
    node: NodeId,
    grant: StoredGrant | null,
    reshape: Partial<Reshape> | null = null,
    kept: Kept = {},
  ): RegistryStep {
    const { generation, offer: id } = this.state.registry as Created
    const promised = id === undefined ? null : { network: NETWORK, cluster: CLUSTER, generation, id }
    const { record, ...memory } = kept
    return this.send({
      kind: 'shown',
      node,
      session: this.session(node),
      grant: grant && grantOf(grant),
      reshape: reshape && grant && reshapeOf(grant, reshape),
      memory: { ...NO_MEMORY, promised, isCurrent: false, ...memory },
      record,
    })
  }

  /** RG13: the registry is frozen, and all its nodes answer with this grant, so it makes an offer. */
  offer(grant = this.registry.lastGrant): void {
    this.operator({ act: 'freeze' })
    const nodes = [...(this.state.registry as Created).nodes.keys()]
    const { at = 0, pauseMs = 0 } = this.state.hearing.offered ?? {}
    this.now = Math.max(this.now, at + pauseMs)
    for (const node of nodes) this.register(node)
    for (const node of nodes) this.shows(node, grant)
    this.report(A, { token: grant })
    expect(this.state.registry).toMatchObject({ frozen: null, restore: {} })
  }

  fence(...nodes: NodeId[]): Outcome {
    return this.operator({ act: 'fence', nodes })
  }

  /** The storage is put back to an earlier state, and the authority starts with that older registry. */
  restore(registry: Registry): void {
    this.state = startAuthority(registry, this.now as Instant)
  }

  recovered(node: NodeId, by: RecoveredBy, at = this.token): Outcome {
    return outcomeOf(this.send({ kind: 'recovered', from: REQUEST, node, token: at, by }))
  }

  /** Reports of other clusters about the votes of this one, combined by the directory. */
  elsewhere(silentForMs: number, reporters = 3, clusters = 4): RegistryStep {
    return this.send({ kind: 'foreignSilence', reporters, clusters, silentForMs })
  }

  /** The authority restarts with the same disk. */
  restart(): void {
    this.state = startAuthority(this.state.registry, this.now as Instant)
  }

  get registry(): FoundedRegistry {
    if (this.state.registry.status !== 'founded') throw new Error('not founded')
    return this.state.registry
  }
  get token(): Token {
    return { generation: this.registry.generation, epoch: this.registry.epoch }
  }
  get version(): Version {
    return this.registry.version
  }
}

export function grantOf(stored: StoredGrant): Grant {
  const { certificate: _, ...grant } = stored
  return { network: NETWORK, cluster: CLUSTER, ...grant }
}

/** A reshape made by the holder of `grant` under its token. */
export function reshapeOf(grant: StoredGrant, overrides: Partial<Reshape>): Reshape {
  const { generation, epoch, version, node, syncSet } = grant
  return { network: NETWORK, cluster: CLUSTER, generation, epoch, version, node, syncSet, ...overrides }
}

export function outcomeOf(taken: RegistryStep): Outcome {
  const reply = taken.send.find((send) => send.kind === 'reply')
  if (reply === undefined) throw new Error('no reply')
  return reply.outcome
}

/** A founded cluster: A is master of epoch 1, A and B are the sync set, C follows. All sessions are open, and the grace time is over. */
export function foundedCluster(policy: Partial<ClusterPolicy> = {}): RegistryUnderTest {
  const cluster = new RegistryUnderTest(policy)
  cluster.create()
  for (const node of [A, B, C]) cluster.register(node)
  cluster.reshape([A, B])
  cluster.now += POLICY.startupGraceMs
  cluster.report(A)
  cluster.report(B)
  cluster.report(C)
  return cluster
}

/** A and B, the whole sync set, have been silent for longer than `recoverAfter`, also for other clusters. C is running and reports. */
export function lostCluster(policy: Partial<ClusterPolicy> = {}): RegistryUnderTest {
  const cluster = foundedCluster(policy)
  cluster.close(A)
  cluster.close(B)
  cluster.now += cluster.policy.recoverAfterMs
  cluster.report(C)
  cluster.elsewhere(cluster.policy.recoverAfterMs)
  return cluster
}
