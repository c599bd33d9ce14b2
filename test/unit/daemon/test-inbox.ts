/** The inbox of a daemon with real signatures. The test gives the state, and whatever else it wants to replace. */

import type { NodeId, UnixMs } from '@baton/shared/base/ids'
import type { NodeInput } from '@baton/shared/core/node/io'
import { PEER_PROTOCOL, type PeerMessage } from '@baton/shared/formats/peer-messages'
import { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import {
  MessageVerifier,
  type MessageVerifierPorts,
} from '../../../node-runtime/src/daemon/chain/verification/message-verifier.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { PeerInbox } from '../../../node-runtime/src/daemon/links/peer-inbox.ts'
import type { Node } from '../../../node-runtime/src/daemon/node.ts'
import { DEFAULT_LIMITS } from '../../../node-runtime/src/platform/memory-budget.ts'
import { GENESIS } from '../../support/samples/fixed-network.ts'
import { encodePeer } from '../../support/whole-forms.ts'

type Given = Partial<MessageVerifierPorts & Pick<Node, 'enqueue' | 'deliver' | 'reached'>>

export function testInbox(given: Given = {}) {
  const inputs: NodeInput[] = []
  const refused: { readonly from: NodeId; readonly code: string }[] = []
  const ended: NodeId[] = []
  const ports = {
    state() {
      throw new Error('the test has given no state')
    },
    genesis: GENESIS,
    wallNow: () => 0 as UnixMs,
    verifier: ed25519Verifier(),
    credentials: new Credentials(GENESIS),
    verifiedTransaction: () => undefined,
    enqueue(input: NodeInput, taken = () => {}) {
      inputs.push(input)
      queueMicrotask(taken)
    },
    deliver: () => undefined,
    memory: DEFAULT_LIMITS,
    reached() {},
    emit() {},
    refused: (from: NodeId, code: string) => refused.push({ from, code }),
    ...given,
  }
  const verifier = new MessageVerifier(ports)
  const inbox = new PeerInbox(ports, verifier, (peer) => ended.push(peer))
  const sendFrame = (from: NodeId, frame: Uint8Array) => inbox.receiveFrame(from, frame, PEER_PROTOCOL.max)
  const send = (from: NodeId, message: PeerMessage) => sendFrame(from, encodePeer(message))
  const codes = () => refused.map(({ code }) => code)
  return { inbox, verifier, send, sendFrame, inputs, refused, codes, ended }
}
