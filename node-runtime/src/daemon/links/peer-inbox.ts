/** Decodes the frames of peers, and runs the inbox of the core on them. */

import { AssertionFailure } from '@baton/shared/base/assert'
import type { NodeId } from '@baton/shared/base/ids'
import { failure } from '@baton/shared/base/result'
import { Inbox } from '@baton/shared/core/node/inbox/inbox'
import { refuse } from '@baton/shared/core/node/inbox/verdicts'
import type { NamedBlocks } from '@baton/shared/core/node/peers/named-blocks'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import type { MessageVerifier } from '../chain/verification/message-verifier.ts'
import type { Node } from '../node.ts'

export class PeerInbox extends Inbox {
  readonly #refused: Node['refused']
  readonly #first: Pick<Inbox, 'receive'>

  constructor(
    node: Pick<Node, 'enqueue' | 'deliver' | 'emit' | 'refused' | 'reached'> & {
      readonly memory: Pick<Node['memory'], 'linkBytes'>
    },
    verifier: MessageVerifier,
    endLink: (peer: NodeId) => void,
    named?: Pick<NamedBlocks, 'receive' | 'proposed'>,
  ) {
    const { enqueue, deliver, emit, refused, reached } = node
    super({
      context: verifier.context,
      sharedBytes: node.memory.linkBytes,
      verify: (work, done) =>
        void verifier.run(work).then(done, (error: unknown) => done(refuse(failure('INTERNAL', String(error))))),
      deliver(from, message, done) {
        const failed = (error: unknown) => refused(from, 'INTERNAL', String(error))
        try {
          const handling = deliver(from, message)
          if (handling !== undefined) return void handling.catch(failed).then(done)
        } catch (error) {
          if (error instanceof AssertionFailure) throw error
          failed(error)
        }
        done()
      },
      feed: enqueue,
      shareUsed: () => reached('peer-messages'),
      pause: setImmediate,
      heard: (from, message) => emit('heard', from, message),
      proposed: (from, message) => named?.proposed(from, message),
      refused,
      endLink,
    })
    this.#refused = refused
    this.#first = named ?? this
  }

  /** @param protocol version of the link that the frame came on */
  receiveFrame(from: NodeId, frame: Uint8Array, protocol: number): void {
    const decoded = decodePeer(frame, protocol)
    if (decoded.ok) this.#first.receive(from, decoded.message, frame.length)
    else this.#refused(from, decoded.code, decoded.why)
  }
}
