/** A real peer frame with one or more of its fields or bytes changed. */
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { PEER_MESSAGES } from '@baton/shared/wire/peer-messages-codec'
import { encodePeer } from '../whole-forms.ts'
import { exchangeLeaves, type Mutation, mutateBytes, mutateTree } from './mutations.ts'

/** Changes bytes of the encoded frame where a changed field cannot be encoded. */
export function spoiltFrame(
  message: PeerMessage,
  way: 'bytes' | 'tree' | 'leaves',
  changes: readonly Mutation[],
): Uint8Array {
  const { number, write } = PEER_MESSAGES[message.t] as {
    number: number
    write: (m: PeerMessage) => readonly unknown[]
  }
  const frame = encodePeer(message)
  if (way === 'bytes') return mutateBytes(frame, changes)
  const fields = [number, ...write(message)]
  try {
    return encodeCanonical(way === 'tree' ? mutateTree(fields, changes) : exchangeLeaves(fields, changes))
  } catch {
    return mutateBytes(frame, changes)
  }
}
