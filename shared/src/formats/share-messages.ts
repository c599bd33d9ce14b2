/** SH: what the holders of the shares of a validator's key tell each other. Values of the cryptography are text that only its adapter reads. */

import type { Hash, NodeId, Token } from '../base/ids.ts'
import type { SignPlace } from './log/sign-state.ts'

/** One vote or proposal that a master wants signed. */
export interface ShareEntry extends SignPlace {
  readonly chain: string
  readonly content: Hash
  readonly block: Hash | null
  readonly token: Token
}

/** A holder has signed the entry with a key of its own, so a third holder need not believe the node that passes it on. That key is the same in every split. */
export interface Vouched {
  readonly entry: ShareEntry
  readonly by: NodeId
  readonly voucher: string
}

/** A request as the engine has encoded it, and the date under which it is signed. Each holder reads it by itself. */
export interface EngineAsk {
  readonly bytes: string
  readonly date: string
}

/** The commitments of each holder that takes part: one for each text that a request can need signed. */
export type Commitments = Readonly<Record<string, readonly string[]>>

export type ShareMessage =
  /** Every second, and after each answer. Only the master of `token` gets commitments. */
  | {
      readonly k: 'offer'
      readonly token: Token | null
      readonly splits: readonly { readonly split: string; readonly commitments: readonly string[] | null }[]
      readonly last: Vouched | null
      /** Something else than `last` may be signed in its place. */
      readonly isContested?: boolean | undefined
    }
  | {
      readonly k: 'ask'
      readonly id: number
      readonly split: string
      readonly token: Token
      readonly ask: EngineAsk
      readonly voucher: string
      readonly commitments: Commitments
    }
  | { readonly k: 'parts'; readonly id: number; readonly parts: readonly string[]; readonly voucher: string }
  | { readonly k: 'refusal'; readonly id: number; readonly why: string }
  /** SH3: a holder shows the others what it is about to sign. They answer with their last entry. */
  | { readonly k: 'echo'; readonly id: number; readonly vouched: Vouched }
  | { readonly k: 'echoed'; readonly id: number; readonly last: Vouched | null }

export type ShareMessageOf<Kind extends ShareMessage['k']> = Extract<ShareMessage, { readonly k: Kind }>

/** A precommit has a second signature, that of its extension. */
export const TEXTS_MOST = 2
/** The present split, and those that it replaces. */
export const SPLITS_MOST = 4
