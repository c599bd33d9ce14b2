/** Nodes with real identities and real TLS links. Each records its events. */

import { randomUUID } from 'node:crypto'
import { exportPrivatePem, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Instant, Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { signStatement } from '@baton/shared/trust/statements'
import type { LinkCloseReason, PeerAddress, RefusedLink } from '@baton/shared/wire/peer-links'
import type { ProtocolRange } from '@baton/shared/wire/versions'
import { onTestFinished } from 'vitest'
import { peerLinks, type TlsLinks } from '../../../../node-runtime/src/daemon/links/peer-links.ts'
import type { Outside } from '../../../../node-runtime/src/daemon/links/transport/dialing.ts'
import type { TlsIdentity } from '../../../../node-runtime/src/platform/sockets/tls-options.ts'
import { createX509 } from '../../../../node-runtime/src/setup/identity/x509-create.ts'
import { C1, GENESIS, NETWORK, OWNER_C1, SITE_X } from '../../../support/samples/fixed-network.ts'

export const NOW = 1_770_000_000_000 as UnixMs
export const DAY_MS = 86_400_000

export interface Certified {
  readonly keys: KeyPair
  readonly jws: Jws
  readonly tls: TlsIdentity
}

/** The certificate of a node of cluster c1, signed by its owner. `overrides` and `owner` can make it invalid. */
export async function certify(
  node: string,
  { owner = OWNER_C1, ...overrides }: Partial<NodeCertificate> & { owner?: KeyPair } = {},
): Promise<Certified> {
  const keys = await generateKeyPair()
  const payload: NodeCertificate = {
    network: NETWORK,
    cluster: C1,
    node: node as NodeId,
    key: keys.publicKey,
    site: SITE_X,
    issuedAt: (NOW - DAY_MS) as UnixMs,
    expiresAt: (NOW + DAY_MS) as UnixMs,
    ...overrides,
  }
  const jws = await signStatement('certificate', payload, owner.privateKey)
  return { keys, jws, tls: { key: await exportPrivatePem(keys), cert: await createX509(keys, jws) } }
}

export interface TestNode {
  readonly id: NodeId
  readonly links: TlsLinks
  /** `+node`, `-node reason`, in order; with the words of the peer, if it gave any. */
  readonly events: string[]
  readonly frames: { readonly from: NodeId; readonly frame: Uint8Array }[]
  readonly refused: RefusedLink[]
  address(): string
}

export interface TestNodeOptions {
  readonly identity?: Certified
  readonly genesis?: Trust
  /** MB42: what it hands to a peer that does not know its member, and what it does with the lines of such a node. */
  readonly statements?: readonly string[]
  readonly onStatements?: (lines: readonly string[]) => Promise<boolean>
  readonly now?: UnixMs
  readonly host?: string
  readonly port?: number
  readonly protocol?: ProtocolRange
  readonly handshakeMs?: number
  readonly strangers?: number
  readonly onFrame?: (from: NodeId, frame: Uint8Array) => void
  readonly revoked?: (certificate: NodeCertificate) => string | null
  /** ID9: the id of this process, which a test may change later; its place is `at ID`. Default: a new one. */
  readonly instance?: string
  readonly answerMs?: number
  readonly lateMs?: () => number
  readonly silentMs?: number
  readonly outside?: Outside
}

/** A listening node without peers. It is stopped when the test ends. */
export async function startNode(id: string, options: TestNodeOptions = {}): Promise<TestNode> {
  const identity = options.identity ?? (await certify(id))
  const events: string[] = []
  const frames: TestNode['frames'] = []
  const refused: RefusedLink[] = []
  const { instance = randomUUID(), answerMs, silentMs, lateMs } = options
  const links = peerLinks({
    instance: () => ({ id: options.instance ?? instance, place: `127.0.0.1 at ${instance}` }),
    ...(answerMs === undefined ? {} : { answerMs }),
    ...(lateMs === undefined ? {} : { lateMs }),
    ...(silentMs === undefined ? {} : { silentMs }),
    ...(options.outside === undefined ? {} : { outside: options.outside }),
    self: id as NodeId,
    genesis: options.genesis ?? GENESIS,
    tls: identity.tls,
    clock: { now: () => performance.now() as Instant, wallNow: () => options.now ?? NOW },
    listen: { host: options.host ?? '127.0.0.1', port: options.port ?? 0 },
    peers: new Map(),
    ...(options.protocol === undefined ? {} : { protocol: options.protocol }),
    ...(options.handshakeMs === undefined ? {} : { handshakeMs: options.handshakeMs }),
    ...(options.strangers === undefined ? {} : { strangers: options.strangers }),
    objection: (certificate) => {
      const why = options.revoked?.(certificate) ?? null
      return why === null ? null : { reason: 'revoked', why }
    },
    statements: () => options.statements ?? [],
    handler: {
      onStatements: options.onStatements ?? (async () => false),
      onOpen: ({ node }) => void events.push(`+${node}`),
      onMessage: (from, frame) => {
        if (options.onFrame) options.onFrame(from, frame)
        else frames.push({ from, frame })
      },
      onClose: (node: NodeId, reason: LinkCloseReason, said = '') =>
        void events.push(`-${node} ${reason}${said === '' ? '' : `: ${said}`}`),
      onRefused: (one) => void refused.push(one),
      onTwin: (by, place) => void events.push(`twin ${place} by ${by}`),
    },
  })
  await links.start()
  onTestFinished(() => links.stop())
  return { id: id as NodeId, links, events, frames, refused, address: () => `127.0.0.1:${links.port()}` }
}

/** Tells every node the addresses of all others. */
export function introduce(...nodes: readonly TestNode[]): void {
  for (const node of nodes) node.links.setPeers(peersOf(nodes.filter((other) => other !== node)))
}

export function peersOf(nodes: readonly TestNode[]): Map<NodeId, PeerAddress> {
  return new Map(nodes.map((node) => [node.id, { address: node.address(), cluster: C1 }]))
}

export function peerAt(node: string, address: string, cluster: ClusterId = C1): Map<NodeId, PeerAddress> {
  return new Map([[node as NodeId, { address, cluster }]])
}
