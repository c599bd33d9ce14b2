/** What a transaction did, from the transaction and its receipt. An approval names only its proposal, and does what that proposal has. */

import type { Hash, PublicKey } from '../../../base/ids.ts'
import type { ApplicationEvent } from '../application.ts'
import { type Action, type AnyTransaction, actionsOf, applicationActions, type Receipt } from '../types.ts'
import type { Call, PlainAction } from './actions.ts'

/** An action that took effect. */
export interface Effect {
  /** The position, from 0, of the transaction's action that it is, or that executed it. */
  readonly part: number
  readonly action: Action | PlainAction | Call
  /** The key that signed first: it pays, unless the action names another account. */
  readonly signer: PublicKey
  /** The transaction that proposed it, if an approval executed it. */
  readonly proposal: Hash | null
  /** Its part of the receipt. */
  readonly data: unknown
}

/** Finds the transaction that has made a proposal. */
export type Proposals = (id: Hash) => AnyTransaction | null

/** In the order of execution. @param proposals must find those of `executedProposals`, or their effects are missing */
export function effectsOf(transaction: AnyTransaction, receipt: Receipt, proposals: Proposals): readonly Effect[] {
  if (!receipt.ok) return []
  const { sender } = transaction
  return withData(applicationActions(transaction), receipt.data).flatMap(
    ({ action, data }, part): readonly Effect[] => {
      if (action.kind === 'withdraw') return []
      if (action.kind !== 'propose' && action.kind !== 'approve') {
        return [{ part, action, signer: sender, proposal: null, data }]
      }
      if (!isExecuted(data)) return []
      const proposal = action.kind === 'approve' ? action.proposal : null
      const made = proposal === null ? transaction : proposals(proposal)
      if (made === null) return []
      const proposed = actionsOf(made).flatMap((one) => (one.kind === 'propose' ? [one.actions] : []))
      // Of several proposals in one transaction, all but the last were executed at once.
      const actions = action.kind === 'propose' ? action.actions : (proposed.at(-1) ?? [])
      return withData(actions, data.data).map((one) => ({ part, ...one, signer: made.sender, proposal }))
    },
  )
}

/** The proposals that approvals of this transaction have executed. */
export function executedProposals(transaction: AnyTransaction, receipt: Receipt): readonly Hash[] {
  if (!receipt.ok) return []
  return withData(actionsOf(transaction), receipt.data).flatMap(({ action, data }) =>
    action.kind === 'approve' && isExecuted(data) ? [action.proposal] : [],
  )
}

/** An action with what it leaves to its execution: the account that paid, the version that was written, the balance that moved. */
export type SpelledOut = Effect['action'] & {
  readonly from?: PublicKey
  readonly version?: number
  readonly amount?: number
  readonly events?: readonly ApplicationEvent[]
}

export function spelledOut({ action, signer, data }: Effect): SpelledOut {
  const { version, amount } = (data ?? {}) as { readonly version?: number; readonly amount?: number }
  switch (action.kind) {
    case 'pay':
    case 'redeem':
      return { ...action, from: action.from ?? signer }
    case 'transfer':
      return { ...action, from: signer }
    case 'put':
      return version === undefined ? action : { ...action, version }
    case 'move-balance':
      return amount === undefined ? action : { ...action, amount }
    case 'call':
      return { ...action, events: eventsIn({ action, data }) }
    default:
      return action
  }
}

/** LE37: the events that an action has emitted. */
export function eventsIn({ action, data }: Pick<Effect, 'action' | 'data'>): readonly ApplicationEvent[] {
  return (action.kind === 'call' && (data as { readonly events?: readonly ApplicationEvent[] } | null)?.events) || []
}

/** The record to which an action gives other writers; null for any other action. */
export function givenBy(action: Effect['action']): string | null {
  return action.kind === 'give' || action.kind === 'move-record' ? action.key : null
}

/** The data of one action is not in a list (LE15). */
function withData<One>(actions: readonly One[], data: unknown): readonly { action: One; data: unknown }[] {
  return actions.map((action, index) => ({
    action,
    data: actions.length === 1 ? data : (data as readonly unknown[] | undefined)?.[index],
  }))
}

function isExecuted(data: unknown): data is { readonly data?: unknown } {
  return (data as { readonly executed?: unknown } | null | undefined)?.executed === true
}

export interface WrittenVersion {
  readonly key: string
  readonly value: string
  readonly version: number
  /** The transaction that wrote the previous version; null for version 1. */
  readonly previous: Hash | null
}

/** The versions of records that a transaction wrote. */
export function writtenBy(
  transaction: AnyTransaction,
  receipt: Receipt,
  proposals: Proposals = () => null,
): readonly WrittenVersion[] {
  return effectsOf(transaction, receipt, proposals).flatMap(({ action, data }) => {
    const written = putData(data)
    return action.kind === 'put' && written !== null ? [{ key: action.key, value: action.value, ...written }] : []
  })
}

function putData(of: unknown): Pick<WrittenVersion, 'version' | 'previous'> | null {
  const data = of as { version?: unknown; previous?: unknown } | null | undefined
  if (typeof data?.version !== 'number') return null
  return { version: data.version, previous: typeof data.previous === 'string' ? (data.previous as Hash) : null }
}
