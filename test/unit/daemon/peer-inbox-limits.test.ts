/** What waits in the inbox of a node when one peer sends too much. */
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { PEER_PROTOCOL, type PeerMessage } from '@baton/shared/formats/peer-messages'
import { encodePeer } from '@baton/shared/wire/peer-codec'
import { expect, test } from 'vitest'
import { PeerInbox, type PeerInboxPorts } from '../../../node-runtime/src/daemon/links/peer-inbox.ts'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'

const [LOUD, QUIET] = ['c2-n1', 'c3-n1'] as [NodeId, NodeId]

function inboxWith(ports: object) {
  const refused: string[] = []
  const all = {
    hash: sha256,
    emit() {},
    refused: (from: string, code: string) => refused.push(`${from} ${code}`),
    ...ports,
  }
  const inbox = new PeerInbox(all as unknown as PeerInboxPorts)
  const send = (from: NodeId, message: PeerMessage) => inbox.receive(from, encodePeer(message), PEER_PROTOCOL.max)
  return { inbox, refused, send }
}

test('[LM3] early proposals of one cluster do not displace that of another', async () => {
  const message = PEER_SAMPLES.proposal
  const { proposal } = message
  const tip = { height: proposal.height - 2 }
  const peers = {
    masterships: new Map([[proposal.cluster, proposal]]),
    links: new Map([
      [LOUD, 'c2'],
      [QUIET, 'c3'],
    ]),
  }
  const { inbox, refused, send } = inboxWith({
    state: () => ({ chain: { tip }, peers }),
    verifier: { proposal: () => false },
  })
  for (const from of [...Array<NodeId>(20).fill(LOUD), QUIET, ...Array<NodeId>(20).fill(LOUD)]) {
    send(from, message)
    await new Promise(setImmediate)
  }
  tip.height++
  inbox.heightExecuted()
  await expect.poll(() => refused.length).toBe(16)
  expect(refused).toContain(`${QUIET} PEER_SIGNATURE`)
})

test('[LM3] a link that brings more than can be verified is closed, and other links go on', () => {
  const ended: NodeId[] = []
  const heard: NodeId[] = []
  const { refused, send } = inboxWith({
    deliver: (from: NodeId, { t }: PeerMessage) => (t === 'arbiter' ? new Promise(() => {}) : void heard.push(from)),
    endLink: (from: NodeId) => ended.push(from),
  })
  send(LOUD, { t: 'arbiter', message: '{}' })
  const transactions = Array.from({ length: 16 }, () => new Uint8Array(LIMITS.transactionBytes))
  for (let sent = 0; sent < LIMITS.peerQueueBytes; sent += 16 * LIMITS.transactionBytes)
    send(LOUD, { t: 'transactions', transactions })
  send(QUIET, { t: 'transactions', transactions })
  expect([ended, refused, heard]).toEqual([[LOUD], [`${LOUD} BUSY`], [QUIET]])
})
