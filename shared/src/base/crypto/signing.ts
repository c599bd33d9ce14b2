/** Plain Ed25519 for votes, proposals and transactions. `trust/statements.ts` signs and verifies statements. */
import type { PublicKey } from '../ids.ts'

export interface Signer {
  readonly publicKey: PublicKey
  /** Returns 64 bytes, synchronously. */
  sign(message: Uint8Array): Uint8Array
}

export interface SignedMessage {
  readonly key: PublicKey
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

export interface BulkOptions {
  /** Goes before all others. */
  readonly isUrgent?: boolean
  /** Asked just before the signature at this place is verified. One that is no longer wanted is not verified, and counts as invalid. */
  readonly isWanted?: (at: number) => boolean
}

/** Strict by ID6. Malformed keys and signatures count as invalid. Never throws. */
export interface Verifier {
  /** Synchronous, on this thread: for single votes. */
  verify(signed: SignedMessage): boolean
  /** Off the event loop (GU4). Answers are in the order of the input. */
  verifyAll(signed: readonly SignedMessage[], options?: BulkOptions): Promise<readonly boolean[]>
}
