/** Types of the chain: transactions, blocks and certificates. Their encodings are in `codec`. */

import type {
  ClusterId,
  Credential,
  Epoch,
  Generation,
  Hash,
  Height,
  NetworkId,
  PublicKey,
  Round,
} from '../../base/ids.ts'
import { isMemberAction, type MemberAction } from '../../formats/members/change.ts'
import type { CommitVote } from '../../formats/votes/messages.ts'
import type { Bundle, BundleAction, OwnedAction } from './transactions/actions.ts'

/** The signed part of a transaction of format 1. Its hash is the transaction's id, and each id executes only once. */
export interface Transaction {
  readonly network: NetworkId
  readonly sender: PublicKey
  /** Chosen by the sender to distinguish otherwise equal transactions. */
  readonly nonce: string
  readonly action: Action
}

export type Action =
  /** Writes a record. With `ifVersion`, fails unless the record has this version (0: it must not exist). */
  | { readonly kind: 'put'; readonly key: string; readonly value: string; readonly ifVersion?: number }
  /** Transfers an amount from the sender's account. `sequence` is the account's next sequence number. */
  | { readonly kind: 'transfer'; readonly to: PublicKey; readonly amount: number; readonly sequence: number }
  /** Creates an amount and credits it to an account. Only minters may do this: at first the owner keys of genesis. */
  | { readonly kind: 'mint'; readonly to: PublicKey; readonly amount: number }
  /** Replaces the sender as minter with another key. The sender can never mint again. */
  | { readonly kind: 'replace-minter'; readonly to: PublicKey }

/** A transaction with one of its actions. */
export interface TransactionPart extends Omit<Transaction, 'action'> {
  readonly action: Action | OwnedAction
}

/** The signed part of a transaction of either format. */
export type AnyTransaction = Transaction | Bundle

export interface SignedTransaction {
  readonly id: Hash
  readonly transaction: AnyTransaction
  readonly signature: Uint8Array
  /** The exact bytes that were received. They are never encoded again. */
  readonly bytes: Uint8Array
}

/** An entry of the token table: the token of a cluster that a block knows (NW3). */
export interface TokenEntry {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly recovering: boolean
}

export interface BlockHeader {
  readonly network: NetworkId
  readonly height: Height
  readonly previous: Hash
  /** Wall clock of the proposer in ms, but not below the time of the previous block (NW6). Informative only. */
  readonly time: number
  readonly proposer: ClusterId
  readonly transactionsRoot: Hash
  /** Hash of the block's credentials. Without it, one block hash could have several bodies. */
  readonly credentials: Hash
  /** Hash of the token table after `credentials` were applied to the previous block's table. */
  readonly tokens: Hash
  /** Result hash after the previous block; for height 1 the one of genesis. */
  readonly result: Hash
  /** Hash of the certificate of the previous block; zeros for height 1. */
  readonly lastCommit: Hash
}

export interface Block {
  readonly hash: Hash
  readonly header: BlockHeader
  /** Encoded signed transactions. */
  readonly transactions: readonly Uint8Array[]
  /** The credentials of all tokens that are not in the previous block's token table (ID8). */
  readonly credentials: readonly Credential[]
  /** The proposer's certificate of the previous block. */
  readonly lastCommit: CommitCertificate | null
  /** The whole encoded block. */
  readonly bytes: Uint8Array
}

/** Precommits of more than two thirds of the clusters for one block, sorted by cluster. */
export interface CommitCertificate {
  readonly height: Height
  readonly round: Round
  readonly block: Hash
  readonly votes: readonly CommitVote[]
  /** Credentials for votes whose tokens are above the block's token table. */
  readonly credentials: readonly Credential[]
}

/** The result of executing a transaction. */
export type Receipt =
  | { readonly id: Hash; readonly height: Height; readonly index: number; readonly ok: true; readonly data?: unknown }
  | {
      readonly id: Hash
      readonly height: Height
      readonly index: number
      readonly ok: false
      readonly code: string
      readonly why: string
    }

/** Whether a transaction has format 2. */
export function isBundle(transaction: AnyTransaction): transaction is Bundle {
  return 'actions' in transaction
}

export function actionsOf(transaction: AnyTransaction): readonly (Action | BundleAction)[] {
  return isBundle(transaction) ? transaction.actions : [transaction.action]
}

/** Null for a transaction that the application executes. */
export function memberActionOf(transaction: AnyTransaction): MemberAction | null {
  const first = isBundle(transaction) ? transaction.actions[0]! : transaction.action
  return isMemberAction(first) ? first : null
}

/** The actions that the application executes: all, unless the transaction is about members. */
export function applicationActions(transaction: AnyTransaction): readonly TransactionPart['action'][] {
  return memberActionOf(transaction) === null ? (actionsOf(transaction) as readonly TransactionPart['action'][]) : []
}

/** A transaction with one of its actions, as the application executes it. */
export function partOf({ network, sender, nonce }: AnyTransaction, action: TransactionPart['action']): TransactionPart {
  return { network, sender, nonce, action }
}

export function senderOf({ transaction, bytes }: Pick<SignedTransaction, 'transaction' | 'bytes'>): Sender {
  const approves: Hash[] = []
  for (const action of actionsOf(transaction)) if (action.kind === 'approve') approves.push(action.proposal)
  return { key: transaction.sender, format: isBundle(transaction) ? 2 : 1, bytes: bytes.length, approves }
}

/** Who has signed a transaction, and how much room it takes in the chain. */
export interface Sender {
  readonly key: PublicKey
  readonly format: 1 | 2
  readonly bytes: number
  /** The proposals that it approves. */
  readonly approves?: readonly Hash[]
}

/** Prefix of the chain's own entries. They are stored with the application's state. Only some of them are in the state tree. */
export const SYSTEM_PREFIX = 'sys/'
