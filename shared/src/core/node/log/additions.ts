/**
 * RG4: a master writes into its log which node it adds, before the request leaves. If its disk is put back to a state before the request, it finds the
 * addition in the logs of its sync set (RG2).
 *
 * The addition is the text of a barrier, so that followers of every version accept it. The text of a new process contains no `+`.
 */
import {
  type Epoch,
  type Generation,
  type LogIndex,
  type NodeId,
  sameToken,
  type Token,
  type Version,
} from '../../../ids.ts'
import { requiredOthers } from '../../guard/held.ts'
import type { GuardSend } from '../../guard/machine-types.ts'
import type { GuardState } from '../../guard/state.ts'

export type SyncSetRequest = Extract<GuardSend, { readonly kind: 'reshape' }>

interface Addition extends Token {
  /** The version of the sync set that the request names. */
  readonly version: Version
  readonly node: NodeId
}

export interface LoggedAddition extends Addition {
  readonly index: LogIndex
}

/** The addition that a request makes; null for a removal. Requests of a returning master repeat what is in the log. */
export function additionIn({ role }: GuardState, { token, version, syncSet }: SyncSetRequest): Addition | null {
  if (role.kind !== 'leading') return null
  const node = syncSet.find((one) => !role.required.syncSet.includes(one))
  return node === undefined ? null : { ...token, version, node }
}

export function isNamed(addition: Addition, logged: LoggedAddition | null): boolean {
  return (
    logged !== null &&
    sameToken(logged, addition) &&
    logged.version === addition.version &&
    logged.node === addition.node
  )
}

/** Whether a node that answers has yet to store this entry. The request does not wait for others: they may be the reason for it. */
export function isAwaited({ role, policy }: GuardState, index: LogIndex): boolean {
  if (role.kind !== 'leading') return false
  return requiredOthers(policy, role).some((node) => {
    const follower = role.followers.get(node)
    return follower !== undefined && !role.suspects.has(node) && follower.acked.index < index
  })
}

export function describeAddition({ generation, epoch, version, node }: Addition): string {
  return `+${node}/${generation}.${epoch}/${version}`
}

/** The newest addition that the log names, after the barrier at `index` with this text. */
export function newestAddition(known: LoggedAddition | null, index: LogIndex, text: string): LoggedAddition | null {
  const parts = /^\+([^/]+)\/(\d+)\.(\d+)\/(\d+)$/.exec(text)
  if (parts === null) return known
  const [, node, generation, epoch, version] = parts
  return {
    index,
    node: node as NodeId,
    generation: Number(generation) as Generation,
    epoch: Number(epoch) as Epoch,
    version: Number(version) as Version,
  }
}
