/** What the holder of a share needs of its node, and of the cryptography. */

import type { Hash, Instant, NodeId, Token } from '../../../../base/ids.ts'
import type { SignLock, SignPlace } from '../../../../formats/log/sign-state.ts'
import type { EngineAsk, ShareEntry, ShareMessage, Vouched } from '../../../../formats/share-messages.ts'

/** The commitment of each holder that takes part, for one text. */
export type Signers = Readonly<Record<string, string>>

/** A second `sign` with one nonce would give the share away. */
export interface Nonce {
  readonly commitment: string
  /** Null if the commitments are unusable. */
  sign(signers: Signers, text: Uint8Array): string | null
}

/** This node's share of one split of the key. */
export interface Share {
  readonly split: string
  readonly threshold: number
  readonly holders: readonly NodeId[]
  nonce(): Nonce
  isCommitment(commitment: string): boolean
  /** A signature only if it verifies under the validator's key. */
  combine(
    signers: Signers,
    text: Uint8Array,
    parts: Readonly<Record<string, string>>,
  ): { readonly signature: Uint8Array } | { readonly liars: readonly NodeId[] }
  vouch(entry: ShareEntry): string
  isVouched(vouched: Vouched): boolean
}

/** What a holder has on its disk for one chain. Another node has vouched for `last`. */
export interface Recorded {
  readonly last: Vouched | null
  readonly lock: SignLock | null
  /** Something else may be signed up to this place. Only the content `except` in that very place is known to be safe. */
  readonly closed?: (SignPlace & { readonly except: Hash | null }) | undefined
}

export interface ReadAsk {
  readonly request: Omit<ShareEntry, 'token'>
  readonly texts: readonly Uint8Array[]
}

export interface SharePorts {
  readonly self: NodeId
  /** Newest first. */
  readonly shares: () => readonly Share[]
  /** Under the highest token that this node has stored. */
  readonly master: () => { readonly node: NodeId; readonly token: Token } | null
  /** The node has a link with this one, and its heartbeats come. */
  readonly hears: (node: NodeId) => boolean
  readonly patienceMs: () => number
  readonly now: () => Instant
  /** The last block of this chain that the node's own engine has; null while it is not in step. */
  readonly decided: (chain: string) => number | null
  /** A text says why this node helps with no such request. */
  readonly read: (ask: EngineAsk) => ReadAsk | string
  readonly send: (to: NodeId, message: ShareMessage) => void
  readonly disk: {
    /** Null for a chain that is not this node's. */
    read(chain: string): Recorded | null
    /** `read` shows it at once. */
    write(chain: string, recorded: Recorded): void
    /** Calls back when all earlier writes would survive a loss of power. */
    synced(done: () => void): void
  }
  /** This node has proof that the holder lies, or has seen it hold others up. */
  readonly blame: (node: NodeId, why: string) => void
}
