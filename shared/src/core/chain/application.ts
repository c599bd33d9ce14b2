/**
 * The interface of an application. It is a pure, deterministic function of the transaction, its context and the state. All its state is in that
 * key-value view, which the chain stores and can prove.
 */

import type { ClusterId, Hash, Height, PublicKey } from '../../base/ids.ts'
import type { LongWork } from '../../base/long-work.ts'
import type { Arguments } from './transactions/actions.ts'
import type { AnyTransaction, Receipt, Sender, TransactionPart } from './types.ts'

/** The state during a block. Reads see the writes of earlier transactions of the same block. */
export interface StateView {
  /** The returned value is shared and must not be changed. */
  get(key: string): Uint8Array | null
  /** From version 2 of the rules on: the key that made a record under version 1; null: there was none. */
  creator?(record: string): PublicKey | null
  /** From version 2 of the rules on: the cluster for which a key could mint at the end of the previous block; null: for none. */
  mintsFor?(key: PublicKey): ClusterId | null
  /** From version 3 of the rules on: the members at the height of the block. Null: those of genesis, with their keys. */
  changedMembers?(): ChangedMembers | null
  /** LE35: counts a read or write that does not reach this view, because it stays in a draft on top of it. */
  count?(value: Uint8Array | null): void
}

export interface ChangedMembers {
  readonly voters: readonly ClusterId[]
  /** Also observers and former members. */
  readonly everyone: readonly ClusterId[]
  /** Keys that minted until their member left, or until they were replaced as lost. */
  readonly ended: readonly PublicKey[]
}

/** `value: null` removes the key. Keys that begin with `sys/` belong to the chain, and writing them fails. */
export interface StateWrite {
  readonly key: string
  readonly value: Uint8Array | null
}

/** The place of a transaction in the chain. `time` is the proposer's clock in ms, and informative only. */
export interface ExecutionContext {
  readonly id: Hash
  readonly height: Height
  readonly index: number
  readonly time: number
  /** The version of the rules that is in force. Missing: 1. */
  readonly rules?: number
}

/**
 * `code` is an upper-case word of the application with up to 64 characters. `why` is a text for people. Both are in the receipt, and so in the result
 * hash: all nodes must give the same text, so it must not change between versions.
 */
export interface ApplicationFailure {
  readonly ok: false
  readonly code: string
  readonly why: string
}
export type CheckResult = { readonly ok: true } | ApplicationFailure
export type ExecutionOutcome =
  { readonly ok: true; readonly writes: readonly StateWrite[]; readonly data?: unknown } | ApplicationFailure

/**
 * From version 4 of the rules on, `surcharge` is called after the execution if its work counts as more bytes than the transaction has. It gets the
 * difference. Its writes take effect also when the transaction has failed.
 */
export type Acceptance = ExecutionOutcome & { readonly surcharge?: (bytes: number) => readonly StateWrite[] }

/** The state after the last executed block. */
export interface TipView extends StateView {
  /** The version of the ledger rules for the next block. Missing: 1. */
  readonly rules?: number
}

/** What a query may read: the state and the executed transactions. */
export interface QueryView extends TipView {
  /**
   * @internal API35: up to `limit` entries whose keys begin with `prefix` and follow `after`, in the order of their keys. A reader gets those that the
   * node proves, and no proof shows that none is missing.
   */
  listed?(prefix: string, after: string | null, limit: number): Iterable<readonly [key: string, value: Uint8Array]>
  /** Null: it was not executed. A node that lacks its block throws `NOT_HERE`, and the client asks another one. */
  executed(id: Hash): { readonly transaction: AnyTransaction; readonly receipt: Receipt } | null
}

/**
 * `value` is plain data, or null if there is none. `key` names the state entry that proves it, or is null if no single entry does. `rest` returns the
 * same value in steps, for values that take long to read. It must not read the state, because blocks are executed between its steps.
 */
export type QueryOutcome =
  | { readonly ok: true; readonly value: unknown; readonly key: string | null; readonly rest?: LongWork<unknown> }
  | ApplicationFailure

/** `count` is an integer from 0. `account` is a public key, and `hash` has 64 hex digits. */
export type ArgumentKind = 'text' | 'integer' | 'count' | 'flag' | 'account' | 'hash'
/** With `[]`: a list. With `?`: it may be missing. */
export type ArgumentType = `${ArgumentKind}${'' | '[]'}${'' | '?'}`

/** Clients find events by the beginning of their topic, such as `shipment/4711/`. `data` is plain data. */
export interface ApplicationEvent {
  readonly topic: string
  readonly data?: unknown
}

export type CallOutcome =
  (Extract<ExecutionOutcome, { ok: true }> & { readonly events?: readonly ApplicationEvent[] }) | ApplicationFailure

/** LE37: an action of the application's own, which a transaction names with `call`. */
export interface OwnAction {
  /** The chain refuses a call with other arguments, before `execute`. */
  readonly arguments: Readonly<Record<string, ArgumentType>>
  execute(given: Arguments, context: ExecutionContext & Omit<TransactionPart, 'action'>, view: StateView): CallOutcome
}

export interface Application {
  readonly name: string
  /**
   * The layout of the state, as `name/number`. It is part of the genesis result, so that nodes with different layouts disagree from the start. A
   * snapshot can be restored only by an application with the same layout (GU5).
   */
  readonly snapshot: string
  /** Refuses a transaction that cannot succeed any more, before it enters the mempool. May accept too much, and changes nothing. */
  check(transaction: TransactionPart, view: TipView): CheckResult
  /**
   * Executes a transaction. All its writes take effect, or none if it fails. An exception gives a failed receipt. A transaction of format 2 is executed
   * action by action, and again all writes take effect, or none.
   */
  execute(transaction: TransactionPart, context: ExecutionContext, view: StateView): ExecutionOutcome
  /**
   * From version 2 of the rules on: whether the sender may use the chain. The writes take effect even when the transaction fails afterwards. Without this
   * method, everybody may.
   */
  accept?(sender: Sender, context: ExecutionContext, view: StateView): Acceptance
  /** From version 4 of the rules on: whether the application can decode this entry. A transaction that writes another one fails (LE34). */
  canRead?(key: string, value: Uint8Array): boolean
  /** From version 4 of the rules on: its own actions, by name. They pass `accept`, but neither `check` nor `execute`. */
  readonly actions?: Readonly<Record<string, OwnAction>>
  /** `path` is `kind/rest`. An unknown kind fails with `BAD_REQUEST`. */
  query(path: string, view: QueryView): QueryOutcome
}

export function applicationFailure(code: string, why: string): ApplicationFailure {
  return { ok: false, code, why }
}
