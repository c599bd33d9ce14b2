/**
 * SH1 to SH4: the messages between the nodes that hold shares of a validator's key. Cryptographic values are opaque
 * strings here; only the FROST adapter of the daemon decodes them.
 */

import type { Hash, NodeId, Token } from '../base/ids.ts'
import type { SignPlace } from './log/sign-state.ts'

/** One vote or proposal that a master wants signed. */
export interface ShareEntry extends SignPlace {
  readonly chain: string
  readonly content: Hash
  readonly block: Hash | null
  readonly token: Token
}

/**
 * An entry with a voucher: the signature of the holder `by` under its own voucher key. A third holder can verify it
 * without trusting the node that relays it. A holder's voucher key is the same in every split.
 */
export interface Vouched {
  readonly entry: ShareEntry
  readonly by: NodeId
  readonly voucher: string
  /**
   * The validator's signatures of the earlier steps of the entry's round. No holder signs below its last entry, so a new
   * master repeats those steps with these. The voucher does not cover them: they are verified when they are used.
   */
  readonly earlier?: readonly string[] | undefined
}

/**
 * A sign request as the engine has encoded it, and the timestamp to sign with, both in base64. Each holder parses the
 * request itself.
 */
export interface EngineAsk {
  readonly bytes: string
  readonly date: string
  /** True if the master wants no signature of the vote extension. */
  readonly skipsExtension?: boolean | undefined
}

/** The nonce commitments of each holder in a session, by node: one for each message that a request may need signed. */
export type Commitments = Readonly<Record<string, readonly string[]>>

export type ShareMessage =
  /**
   * A holder sends an offer every second, and after each answer. Only the master that has `token` gets nonce
   * commitments in it.
   */
  | {
      readonly k: 'offer'
      readonly token: Token | null
      readonly splits: readonly { readonly split: string; readonly commitments: readonly string[] | null }[]
      readonly last: Vouched | null
      /** True if content that conflicts with `last` may have been signed at the same height, round and step. */
      readonly isContested?: boolean | undefined
      /** The chain and the last height of the sender's engine; missing while that is not caught up. */
      readonly tip?: { readonly chain: string; readonly height: number } | undefined
    }
  | {
      readonly k: 'ask'
      readonly id: number
      readonly split: string
      readonly token: Token
      readonly ask: EngineAsk
      readonly voucher: string
      readonly commitments: Commitments
      readonly earlier?: Vouched['earlier']
    }
  | { readonly k: 'parts'; readonly id: number; readonly parts: readonly string[]; readonly voucher: string }
  | { readonly k: 'refusal'; readonly id: number; readonly why: string }
  /**
   * SH3: before a holder signs, it sends the entry to the other holders as `echo`. Each replies with its own last entry
   * as `echoed`.
   */
  | { readonly k: 'echo'; readonly id: number; readonly vouched: Vouched }
  | { readonly k: 'echoed'; readonly id: number; readonly last: Vouched | null }

/** SH6: the public values of a node's shard of Horcrux. The nodes exchange them until each has made its share. */
export interface ShardMessage {
  readonly k: 'shard'
  /** The number of the cosigner, from 1. */
  readonly index: number
  readonly publicShare: string
  readonly voucherKey: string
  /** The split that the sender has derived from the values of all nodes; null while it lacks some. */
  readonly split: string | null
  /** True if the sender has made its share, and only replies. */
  readonly isDone: boolean
}

export type ShareMessageOf<Kind extends ShareMessage['k']> = Extract<ShareMessage, { readonly k: Kind }>

/** The most messages that one request needs signed: a precommit and its vote extension. */
export const TEXTS_MOST = 2
/** The most splits of the key that a node has shares of: the newest split, and older ones that are not deleted yet. */
export const SPLITS_MOST = 4
