/** Real relays, and nodes with real links that use them. All end with the test. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, Instant, Jws, NodeId } from '@baton/shared/base/ids'
import type { Log, LogFields } from '@baton/shared/base/log'
import { signStatement } from '@baton/shared/trust/statements'
import type { PeerAddress } from '@baton/shared/wire/peer-links'
import { expect, onTestFinished } from 'vitest'
import { NodeRelays } from '../../../node-runtime/src/daemon/links/relay/node/node-relays.ts'
import { type Relay, type RelayOptions, startRelay } from '../../../node-runtime/src/daemon/links/relay/server/relay.ts'
import type { ProxyOf } from '../../../node-runtime/src/daemon/links/transport/way.ts'
import { C1, GENESIS, OWNER_C1, OWNER_C2, PAYLOADS } from '../../support/samples/fixed-network.ts'
import {
  type Certified,
  certify,
  NOW,
  startNode,
  type TestNode,
  type TestNodeOptions,
} from '../adapters/peer-links/mesh.ts'

/** Nothing listens there. */
export const NOWHERE = '127.0.0.1:1'

export interface TestRelay {
  readonly relay: Relay
  readonly address: string
  readonly dataFolder: string
  readonly logged: LogFields[]
}

export async function openRelay(options: Partial<RelayOptions> = {}): Promise<TestRelay> {
  const dataFolder = options.dataFolder ?? mkdtempSync(join(tmpdir(), 'baton-relay-'))
  const logged: LogFields[] = []
  const note = (fields: LogFields) => void logged.push(fields)
  const log: Log = { debug: note, info: note, warn: note, error: note, fatal: note, with: () => log }
  const relay = await startRelay({
    genesis: GENESIS,
    dataFolder,
    listen: { host: '127.0.0.1', port: 0 },
    monitor: null,
    places: { strangers: 64, streams: 64 },
    clock: { now: () => performance.now() as Instant, wallNow: () => NOW },
    log,
    ...options,
  })
  onTestFinished(async () => {
    await relay.stop()
    rmSync(dataFolder, { recursive: true, force: true })
  })
  return { relay, address: `127.0.0.1:${relay.port()}`, dataFolder, logged }
}

function clusterOf(node: string): ClusterId {
  return node.split('-')[0] as ClusterId
}

/** For a node of c1 or c2, by its name. */
export function certifyNode(node: string): Promise<Certified> {
  return certify(node, { cluster: clusterOf(node), owner: clusterOf(node) === C1 ? OWNER_C1 : OWNER_C2 })
}

/** Of a node of c1. */
export function revocationOf(node: string, { keys }: Certified, by = OWNER_C1): Promise<Jws> {
  const subject = { kind: 'node', node: node as NodeId, key: keys.publicKey } as const
  return signStatement('revocation', { ...PAYLOADS.revocation, subject }, by.privateKey)
}

export interface RelayedOptions extends TestNodeOptions {
  readonly dialOnly?: boolean
  readonly relays?: readonly string[]
  readonly proxyOf?: ProxyOf
  readonly statements?: readonly string[]
}

export interface RelayedNode extends TestNode {
  readonly relays: NodeRelays
}

export async function openNode(id: string, options: RelayedOptions = {}): Promise<RelayedNode> {
  const { dialOnly = false, proxyOf = () => null, statements = [], silentMs = 3_000 } = options
  const identity = options.identity ?? (await certifyNode(id))
  const own = options.relays ?? []
  const relays = new NodeRelays({
    own,
    tls: identity.tls,
    proxyOf,
    statements: () => statements,
    silentMs: () => silentMs,
    onLost() {},
  })
  const outside = { cluster: clusterOf(id), isDialOnly: dialOnly, proxyOf, detours: relays }
  return { ...(await startNode(id, { instance: id, ...options, identity, outside })), relays }
}

/** `node` has `peer` as its only peer. */
export function knows(
  node: TestNode,
  peer: Pick<TestNode, 'id'>,
  address: string,
  more: Partial<PeerAddress> = {},
): void {
  node.links.setPeers(new Map([[peer.id, { address, cluster: clusterOf(peer.id), ...more }]]))
}

/** How the only link of a node runs: `direct`, the address of a relay, or null. */
export function wayOf({ links }: TestNode): string | null {
  const [link] = links.open()
  return link === undefined ? null : (link.relay ?? 'direct')
}

export async function untilSessions(...nodes: readonly RelayedNode[]): Promise<void> {
  await expect
    .poll(() => nodes.flatMap(({ relays }) => relays.states()).filter(({ problem }) => problem !== null))
    .toEqual([])
}
