/** What the holder of a key share needs from its node (disk, links, clock) and from the FROST implementation. */

import type { Hash, Instant, NodeId, Token } from '../../../../base/ids.ts'
import type { SignLock, SignPlace } from '../../../../formats/log/sign-state.ts'
import type { EngineAsk, ShareEntry, ShareMessage, Vouched } from '../../../../formats/share-messages.ts'

/** The nonce commitment of each holder in a FROST session, by node, for one message to be signed. */
export type Signers = Readonly<Record<string, string>>

/** A FROST nonce, for one use only: calling `sign` twice with the same nonce would reveal the key share. */
export interface Nonce {
  readonly commitment: string
  /** Returns this holder's partial signature of `text`; null if the commitments in `signers` are invalid. */
  sign(signers: Signers, text: Uint8Array): string | null
}

/**
 * This node's share of the validator's key. A split is the set of shares that one run of `baton cometbft split` has
 * made.
 */
export interface Share {
  readonly split: string
  readonly threshold: number
  readonly holders: readonly NodeId[]
  nonce(): Nonce
  isCommitment(commitment: string): boolean
  /**
   * Combines partial signatures. Returns the signature if it verifies under the validator's public key, and otherwise
   * the holders whose partial signatures are invalid.
   */
  combine(
    signers: Signers,
    text: Uint8Array,
    parts: Readonly<Record<string, string>>,
  ): { readonly signature: string } | { readonly liars: readonly NodeId[] }
  /** Whether this is a signature of `text` under the validator's public key. */
  isSignature(signature: string, text: Uint8Array): boolean
  /** Signs the entry with this holder's own voucher key, so that other holders can prove who has agreed to it. */
  vouch(entry: ShareEntry): string
  isVouched(vouched: Vouched): boolean
}

/** What a holder has on its disk for one chain. `last` is its highest entry, with the voucher of another node. */
export interface Recorded {
  readonly last: Vouched | null
  readonly lock: SignLock | null
  /**
   * The holder signs nothing at or below this height, round and step, because a conflicting vote may exist there. If
   * `except` is a hash, the holder may still sign that content at exactly this height, round and step.
   */
  readonly closed?: (SignPlace & { readonly except: Hash | null }) | undefined
}

/** A parsed sign request. `texts` are the bytes to sign: the vote or proposal, then any vote extension. */
export interface ReadAsk {
  readonly request: Omit<ShareEntry, 'token'>
  readonly texts: readonly Uint8Array[]
}

export interface SharePorts {
  readonly self: NodeId
  /** This node's shares, newest first. It has several while the shares are being renewed. */
  readonly shares: () => readonly Share[]
  /** The master according to the highest token that this node has stored; null if it knows none. */
  readonly master: () => { readonly node: NodeId; readonly token: Token } | null
  /** Whether the given node is reachable: its link is open, and its heartbeats arrive. */
  readonly hears: (node: NodeId) => boolean
  readonly patienceMs: () => number
  /** How long the master waits for the holders of its last signature before it asks the others too. */
  readonly hedgeMs: () => number
  readonly now: () => Instant
  /** The last height of this chain that the node's own engine has; null while the engine is not caught up. */
  readonly decided: (chain: string) => number | null
  /** Parses a request of the engine. Returns a string with the reason if it is not a valid vote or proposal. */
  readonly read: (ask: EngineAsk) => ReadAsk | string
  readonly send: (to: NodeId, message: ShareMessage) => void
  /** Sends the queued messages now. Called before long computations, which would hold them up. */
  readonly flush: () => void
  readonly disk: {
    /** The stored record of a chain; null if this node is not set up for that chain, or the record is damaged. */
    read(chain: string): Recorded | null
    /** How long before the start of this process the record of a chain was last written. */
    ageMs(chain: string): number
    /**
     * Replaces the record of a chain. `read` returns the new record at once, but it is not durable until `synced` calls
     * back.
     */
    write(chain: string, recorded: Recorded): void
    /** Calls `done` when all earlier writes would survive a power cut. */
    synced(done: () => void): void
  }
  /** Reports a holder to the operator, because it has provably lied or has delayed the other holders. */
  readonly blame: (node: NodeId, why: string) => void
}
