/** The membership of a node as its daemon runs it, with a real folder. Its links and messages are lists. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, NodeId, PublicKey } from '@baton/shared/base/ids'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { NodeView } from '@baton/shared/formats/registry-view'
import type { Mastership, NodeCertificate } from '@baton/shared/formats/statements/types'
import { peekCertificate, verifyCertificate } from '@baton/shared/trust/certificate-chain'
import { policiesOf } from '@baton/shared/trust/policy-changes'
import { signStatement } from '@baton/shared/trust/statements'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { onTestFinished } from 'vitest'
import type { LoggedRefusal } from '../../../node-runtime/src/daemon/links/refusal-log.ts'
import { Membership } from '../../../node-runtime/src/daemon/membership/membership.ts'
import { consensusDefaults } from '../../../node-runtime/src/setup/config/timing.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { C1, C1B, DELEGATE, GENESIS, NODE, OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'

export const NOW = PAYLOADS.certificate.issuedAt

export async function certificateOf(change: Partial<NodeCertificate>, by: KeyPair = OWNER_C1) {
  const jws = await signStatement('certificate', { ...PAYLOADS.certificate, ...change }, by.privateKey)
  const read = peekCertificate(jws)
  if (!read.ok) throw new Error(read.why)
  return { jws, certificate: read.value }
}

/** A certificate of c1-b for this key, issued with a join token. */
export async function underToken(key: PublicKey) {
  const token = await signStatement('joinToken', PAYLOADS.joinToken, OWNER_C1.privateKey)
  return certificateOf({ node: C1B, key, token }, DELEGATE)
}

export function memberOf(node: NodeId, certificate: Jws, peerAddress = 'host:1'): NodeView {
  return {
    ...{ node, certificate, peerAddress },
    apiAddress: 'host:2',
    site: PAYLOADS.certificate.site,
    priority: 0,
    noFailover: false,
  }
}

export async function opened() {
  const dataFolder = mkdtempSync(join(tmpdir(), 'baton-membership-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true, force: true }))
  const own = await certificateOf({})
  const masterships = new Map<string, Mastership>()
  const open: LinkedPeer[] = []
  const terminated: NodeId[] = []
  const fed: NodeInput[] = []
  const told: (readonly Jws[])[] = []
  const refused: LoggedRefusal[] = []
  let orders: readonly { readonly node: NodeId }[] = []
  const sent: { readonly to: NodeId; readonly nodes: number; readonly notices: number }[] = []
  const links = {
    open: () => open,
    terminate: (node: NodeId) => void terminated.push(node),
    setPeers: () => {},
  }
  const wire = {
    send(to: NodeId, message: PeerMessage) {
      if (message.t === 'roster') sent.push({ to, nodes: message.nodes.length, notices: message.notices.length })
      return true
    },
  }
  const notices = new NodeNotices({ genesis: GENESIS, dataFolder, onTaken: () => {} })
  const config = {
    genesis: GENESIS,
    dataFolder,
    node: 'c1-a',
    cluster: C1,
    peers: [],
    consensus: consensusDefaults(50, {}),
    consensusSet: {},
    advertise: { peer: 'self:1' },
    links: { relays: [] },
    authorityUrl: 'http://127.0.0.1:1',
  }
  const node = testNode({
    config,
    identity: { keys: NODE, certificateJws: own.jws },
    notices,
    state: () => ({
      chain: { members: notices.trust.members },
      config: { policies: policiesOf(GENESIS) },
      peers: { masterships },
      election: { view: { orders } },
    }),
    enqueue: (input: NodeInput) => void fed.push(input),
    links: () => links,
    send: wire.send,
    clock: { wallNow: () => NOW, now: () => 0 },
    credentials: { certificate: (jws: string) => verifyCertificate(GENESIS, jws) },
    refusals: { refused: (refusal: LoggedRefusal) => void refused.push(refusal) },
  })
  const ordered = (...nodes: NodeId[]) => {
    orders = nodes.map((node) => ({ node }))
  }
  const authority = { tellNotices: (fresh: readonly Jws[]) => void told.push(fresh), learnAgain() {}, leave() {} }
  const membership = await Membership.open(
    node,
    () => authority,
    () => {},
  )
  return { node, membership, notices, dataFolder, masterships, open, terminated, sent, fed, told, refused, ordered }
}

export const revocationOf = (node: NodeId, key: PublicKey) =>
  signStatement(
    'revocation',
    { ...PAYLOADS.revocation, id: `of-${node}`, subject: { kind: 'node', node, key } },
    OWNER_C1.privateKey,
  )
