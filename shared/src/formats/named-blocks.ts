/** FL7: messages that name large blocks instead of carrying them, and the messages with which the receiver gets the bytes. */

import type { Hash, Height, NodeId } from '../base/ids.ts'

export interface BlockName {
  readonly height: Height
  readonly block: Hash
  /** The hash of all its bytes. It is cheaper to check than the Merkle tree behind `block`. */
  readonly digest: Hash
}

/** A block that was left out of a message. */
export interface LeftOutBlock extends BlockName {
  /** Its position among the entries or blocks of the message. */
  readonly at: number
  readonly length: number
  /** Nodes at the receiver's site that have it on disk. */
  readonly holders: readonly NodeId[]
}

export interface Named<Message> {
  readonly t: 'named'
  /** With no bytes in the places of `names`. */
  readonly message: Message
  readonly names: readonly LeftOutBlock[]
  /** A vote waits for the message. */
  readonly isAwaited: boolean
}

export interface WantBody extends BlockName {
  readonly t: 'wantBody'
  readonly isAwaited: boolean
}

/** `coming`: the sender is fetching the block itself, and answers again. */
export const BODY_ANSWERS = ['here', 'coming', 'lacking'] as const

export interface Body {
  readonly t: 'body'
  readonly digest: Hash
  readonly isAwaited: boolean
  readonly answer: (typeof BODY_ANSWERS)[number]
  /** Empty unless the answer is `here`. */
  readonly bytes: Uint8Array
}
