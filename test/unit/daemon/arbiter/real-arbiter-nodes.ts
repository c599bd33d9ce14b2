/** Three arbiter nodes as their daemons run them: real keys, signatures and disks. The links between them are function calls. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { ErrorCode } from '@baton/shared/base/errors'
import {
  compareTokens,
  type Epoch,
  type Jws,
  type LogIndex,
  type NodeId,
  type SiteId,
  type Token,
  type UnixMs,
} from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { ArbiterEvent } from '@baton/shared/core/mastership/arbiter/messages'
import type { RegisteredNode } from '@baton/shared/core/mastership/registry/types'
import type { NodeInput } from '@baton/shared/core/node/io'
import { PEER_PROTOCOL, type PeerMessage } from '@baton/shared/formats/peer-messages'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type {
  ArbiterKey,
  Claim,
  Mastership,
  NodeCertificate,
  OperatorRole,
  Reshape,
} from '@baton/shared/formats/statements/types'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { Revocations } from '@baton/shared/trust/notices'
import { signStatement } from '@baton/shared/trust/statements'
import type { ControlNotice } from '@baton/shared/wire/control-link'
import { Credentials } from '../../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import { ArbiterNode } from '../../../../node-runtime/src/daemon/mastership/arbiter/arbiter-node.ts'
import { EdgeMirror } from '../../../../node-runtime/src/daemon/mastership/arbiter/edge-mirror.ts'
import { RegistryViews } from '../../../../node-runtime/src/daemon/mastership/authority/registry-views.ts'
import { systemClock } from '../../../../node-runtime/src/platform/clock.ts'
import { waitFor } from '../../../../node-runtime/src/trial/local-network/wait.ts'
import { ARBITER_KEYS, C1C, trustWith } from '../../../support/samples/arbiter-nodes.ts'
import { C1, C1A, C1B, LAN, NETWORK, OWNER_C1 } from '../../../support/samples/fixed-network.ts'
import { openSeatStore } from '../../../support/seat-store.ts'

export const NAMES = [C1A, C1B, C1C] as const
export const TRUST = trustWith(NAMES)
const POLICY = { ...LAN, masterTtlMs: 60_000, startupGraceMs: 1 }
const EXPIRES = 4_000_000_000_000 as UnixMs
const BOUND_MS = 20_000

export interface Refused {
  readonly from: NodeId
  readonly code: ErrorCode
  readonly why: string
}

/** One arbiter node, with everything that its machine, its log and the control plane were sent. */
export interface RealArbiterNode {
  readonly bridge: ArbiterNode
  readonly folder: string
  readonly certificate: NodeCertificate
  readonly certificateJws: Jws
  /** The notices of owners that it knows. */
  readonly book: NoticeBook
  readonly inputs: NodeInput[]
  readonly events: ArbiterEvent[]
  readonly refused: Refused[]
  readonly toEdge: ControlNotice[]
  readonly failures: unknown[]
}

export class RealArbiterNodes {
  readonly #arbiterNodes = new Map<NodeId, RealArbiterNode>()
  readonly #folders: string[] = []
  /** Changes a message between two nodes. Null: the message is lost. */
  tamper: (from: NodeId, to: NodeId, text: string) => string | null = (_from, _to, text) => text

  readonly revocations = new Revocations()

  static async start(): Promise<RealArbiterNodes> {
    const arbiterNodes = new RealArbiterNodes()
    for (const node of NAMES) await arbiterNodes.begin(node)
    arbiterNodes.#linkAll()
    return arbiterNodes
  }

  /** The cluster is founded by C1A, has C1B in its sync set, and all nodes have reported. */
  async found(): Promise<void> {
    await this.known((view) => view.epoch === 1 && view.members.length === NAMES.length)
    const { generation, epoch, version, network, cluster } = this.view(C1A)!
    const reshape: Reshape = { network, cluster, generation, epoch, version, node: C1A, syncSet: [C1A, C1B] }
    await this.of(C1A).bridge.reshape(reshape)
    await this.known((view) => view.syncSet.length === 2)
    this.report(1)
  }

  /** Waits until all running nodes know a registry that fits. */
  async known(fits: (view: RegistryView) => boolean, names: readonly NodeId[] = NAMES): Promise<void> {
    await waitFor('a registry that fits', BOUND_MS, () => {
      const views = names.map((node) => this.view(node))
      if (views.every((view) => view !== null && fits(view))) return true
      // The arbiter acts only on what it hears, so reports must keep coming.
      this.report(100)
      return false
    })
  }

  /** The node's claim for the next epoch. */
  claimOf(node: NodeId): Claim {
    const { network, cluster, generation, epoch, version } = this.view(node)!
    return {
      network,
      cluster,
      generation,
      epoch: (epoch + 1) as Epoch,
      version,
      node,
      nonce: `nonce-of-${node}`,
      evidence: { kind: 'refused' },
      durableIndex: 10 as LogIndex,
      coming: null,
    }
  }

  /** The answers to this node's claims. */
  replies(node: NodeId): readonly Extract<NodeInput, { kind: 'claimReply' }>[] {
    return this.of(node).inputs.flatMap((input) => (input.kind === 'claimReply' ? [input] : []))
  }

  of(node: NodeId): RealArbiterNode {
    const running = this.#arbiterNodes.get(node)
    if (running === undefined) throw new Error(`${node} does not run`)
    return running
  }

  /** Starts a process with its previous disk or an empty one, and with the notices that it knows. */
  async begin(
    node: NodeId,
    folder = this.#emptyDisk(),
    keys: KeyPair = ARBITER_KEYS.get(node)!,
    said: readonly ArbiterKey[] = [],
  ): Promise<void> {
    const book = new NoticeBook(
      TRUST,
      said.map((payload) => ({ kind: 'memberKey' as const, payload })),
    )
    const place = { network: NETWORK, cluster: C1, node, key: keys.publicKey, site: 'x' as SiteId }
    const certificate: NodeCertificate = { ...place, issuedAt: 1 as UnixMs, expiresAt: EXPIRES }
    const jws = await signStatement('certificate', certificate, OWNER_C1.privateKey)
    const told: Omit<RealArbiterNode, 'bridge'> = {
      folder,
      certificate,
      certificateJws: jws,
      book,
      inputs: [],
      events: [],
      refused: [],
      toEdge: [],
      failures: [],
    }
    const enqueue = (input: NodeInput) => {
      told.inputs.push(input)
      // As the node does after it has stored the challenge.
      if (input.kind === 'challenged')
        setImmediate(() => this.#arbiterNodes.get(node)?.bridge.answerChallenge(input.challenge))
    }
    const credentials = new Credentials(book.trust)
    const self: RegisteredNode = {
      node,
      site: certificate.site,
      certificate: jws,
      key: keys.publicKey,
      expiresAt: EXPIRES,
      peerAddress: `${node}:1`,
      apiAddress: `${node}:2`,
      priority: 0,
      noFailover: false,
    }
    const shown = { genesis: book.trust, credentials, enqueue, onClusterNodes: async () => {}, log: SILENT }
    const bridge = new ArbiterNode({
      engines: () => [],
      config: { self, network: NETWORK, cluster: C1, founder: C1A, policy: POLICY, nodes: NAMES },
      life: `${node}/${crypto.randomUUID()}`,
      trust: book.trust,
      privateKey: keys.privateKey,
      clock: systemClock,
      store: openSeatStore({ folder, injectFsyncMs: 0, onCommit: () => {} }),
      self: () => self,
      revocations: this.revocations,
      mastership: () => highestIn(told.inputs),
      enqueue,
      send: (to, message) => this.#carry(node, to, message),
      credentials,
      views: new RegistryViews({ ...shown, shownBy: 'the arbiter nodes' }),
      mirror: new EdgeMirror({ send: (notice) => told.toEdge.push(notice) > 0, log: SILENT }),
      observe: (event) => told.events.push(event),
      refused: (from, code, why) => told.refused.push({ from, code, why }),
      fail: (error) => told.failures.push(error),
      log: SILENT,
    })
    this.#arbiterNodes.set(node, { ...told, bridge })
  }

  /** One side learns of the link. */
  link(node: NodeId, peer: NodeId, change: Partial<NodeCertificate> = {}): void {
    const certificate = { ...this.of(peer).certificate, ...change }
    this.of(node).bridge.linkOpened({
      node: peer,
      cluster: certificate.cluster,
      certificate,
      protocol: PEER_PROTOCOL.max,
    })
  }

  /** A node learns of a notice from its owner. */
  tell(node: NodeId, payload: ArbiterKey): void {
    const { book, bridge } = this.of(node)
    book.add({ kind: 'memberKey', payload })
    bridge.keysChanged()
  }

  /** The process ends, and the others lose their links to it. */
  end(node: NodeId): void {
    const { bridge } = this.of(node)
    this.#arbiterNodes.delete(node)
    bridge.stop()
    for (const { bridge: other } of this.#arbiterNodes.values()) other.linkClosed(node)
  }

  /** Stops all nodes and deletes their disks. */
  stop(): void {
    for (const { bridge } of this.#arbiterNodes.values()) bridge.stop()
    this.#arbiterNodes.clear()
    for (const folder of this.#folders.splice(0)) rmSync(folder, { recursive: true, force: true })
  }

  /** Copies all disks, as a backup does. No process runs meanwhile. */
  async backUp(): Promise<ReadonlyMap<NodeId, string>> {
    const folders = [...this.#arbiterNodes].map(([node, { folder }]) => [node, folder] as const)
    for (const [node] of folders) this.end(node)
    const copies = folders.map(([node, folder]) => {
      const copy = this.#emptyDisk()
      cpSync(folder, copy, { recursive: true })
      return [node, copy] as const
    })
    for (const [node, folder] of folders) await this.begin(node, folder)
    this.#linkAll()
    return new Map(copies)
  }

  /** Ends every process, and starts it again with its own disk or with that in `disks`. @throws BatonError STORAGE_DAMAGED */
  async restart(disks?: ReadonlyMap<NodeId, string>): Promise<void> {
    const folders = disks ?? new Map([...this.#arbiterNodes].map(([node, { folder }]) => [node, folder]))
    for (const node of folders.keys()) this.end(node)
    for (const [node, folder] of folders) await this.begin(node, folder)
    this.#linkAll()
  }

  /** The newest registry that this arbiter machine has reported to its node. */
  view(node: NodeId): RegistryView | null {
    const views = this.of(node).inputs.flatMap((input) => (input.kind === 'view' ? [input.view] : []))
    return views.at(-1) ?? null
  }

  /** All nodes report. The followers' logs are as long as the master's. */
  report(number: number): void {
    for (const [node, { bridge }] of this.#arbiterNodes) {
      const view = this.view(node)
      const token = { generation: view?.generation ?? 0, epoch: view?.epoch ?? 0 } as Token
      const role = view?.master === node ? 'master' : 'follower'
      const log = { durableIndex: 10 as never, height: 1, heardMasterMs: null, heardSyncSetMs: null, policy: 0 }
      bridge.report({ t: 'report', report: number, token, role, stalled: false, roundTripMs: 0, ...log })
    }
  }

  #carry(from: NodeId, to: NodeId, message: PeerMessage): boolean {
    if (message.t !== 'arbiter') throw new Error(`an arbiter node says ${message.t}`)
    const text = this.tamper(from, to, message.message)
    if (text !== null) setImmediate(() => void this.hear(to, from, text))
    return true
  }

  /** Passes on a text from a link, as the inbox of a node does. A rejection counts as an unexpected error. */
  async hear(node: NodeId, from: NodeId, text: string): Promise<void> {
    const running = this.#arbiterNodes.get(node)
    try {
      await running?.bridge.onPeer(from, text)
    } catch (error) {
      running?.refused.push({ from, code: 'INTERNAL', why: String(error) })
    }
  }

  #emptyDisk(): string {
    const folder = mkdtempSync(join(tmpdir(), 'baton-test-'))
    this.#folders.push(folder)
    return folder
  }

  #linkAll(): void {
    for (const node of NAMES) for (const peer of NAMES) if (node !== peer) this.link(node, peer)
  }
}

/** What the node's machine would know of its own cluster. */
function highestIn(inputs: readonly NodeInput[]): Mastership | undefined {
  const grants = inputs.flatMap((input) => (input.kind === 'granted' ? input.grants : []))
  return grants.map(({ mastership }) => mastership).sort((a, b) => compareTokens(b, a))[0]
}

const HOUR_MS = 3_600_000

/** An operator token, signed by the owner of the cluster. */
export async function tokenOf(role: OperatorRole, change: object = {}, by = OWNER_C1): Promise<Jws> {
  const now = Date.now()
  const said = { network: NETWORK, cluster: C1, name: 'Ann at night', id: `token-of-${role}`, role }
  const times = { issuedAt: now as UnixMs, expiresAt: (now + HOUR_MS) as UnixMs }
  return signStatement('operatorToken', { ...said, ...times, ...change }, by.privateKey)
}

/** The answers to operators or the directory. */
export function asked(running: RealArbiterNode): readonly Extract<ControlNotice, { t: 'asked' }>[] {
  return running.toEdge.flatMap((notice) => (notice.t === 'asked' ? [notice] : []))
}

const SILENT: Log = {
  debug: () => {},
  info: () => {},
  warn: () => {},
  error: () => {},
  fatal: () => {},
  with: () => SILENT,
}
