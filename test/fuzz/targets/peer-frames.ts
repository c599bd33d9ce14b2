/** The messages of peers, in every version of the protocol. */
import assert from 'node:assert/strict'
import { PEER_PROTOCOL } from '@baton/shared/formats/peer-messages'
import { decodePeer, encodePeerAs } from '@baton/shared/wire/peer-codec'
import { goldenBytes, plainBytes } from '../target.ts'

export function seeds() {
  return goldenBytes('peer-frames', 'peer-frames-10')
}

export function check(input: Buffer): void {
  const frame = plainBytes(input)
  for (let version: number = PEER_PROTOCOL.min; version <= PEER_PROTOCOL.max; version++) {
    const decoded = decodePeer(frame, version)
    if (decoded.ok) assert.deepEqual(encodePeerAs(version, decoded.message), frame)
  }
}
