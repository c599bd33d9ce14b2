/** RG4: decides whether a requested sync set is allowed. */

import { type NodeId, sameToken } from '../../../../base/ids.ts'
import { LIMITS } from '../../../../base/limits.ts'
import type { Reshape } from '../../../../formats/statements/types.ts'
import { isKeptOut } from '../eligibility/bars.ts'
import type { Refusal } from '../messages.ts'
import { type FoundedRegistry, tokenOf } from '../types.ts'

export type ReshapeVerdict =
  | { readonly kind: 'apply' }
  /** The sync set is already the requested one (RG1). */
  | { readonly kind: 'repeat' }
  | { readonly kind: 'refuse'; readonly refusal: Refusal }

export function judgeReshape(registry: FoundedRegistry, reshape: Reshape): ReshapeVerdict {
  if (reshape.network !== registry.network || reshape.cluster !== registry.cluster) {
    return refuse('STATEMENT_INVALID', `the statement is for ${reshape.network}/${reshape.cluster}`)
  }
  if (reshape.node !== registry.master || !sameToken(reshape, tokenOf(registry))) {
    return refuse('NOT_CURRENT_MASTER', `epoch ${registry.epoch} belongs to ${registry.master}`)
  }
  if (sameSet(reshape.syncSet, registry.syncSet)) return { kind: 'repeat' }
  if (reshape.version !== registry.version) {
    return refuse('STALE_VERSION', `based on version ${reshape.version}, but the recorded one is ${registry.version}`)
  }
  if (reshape.syncSet.length > LIMITS.nodesPerCluster || new Set(reshape.syncSet).size !== reshape.syncSet.length) {
    return refuse('STATEMENT_INVALID', 'the sync set names a node twice, or too many nodes')
  }
  if (!reshape.syncSet.includes(registry.master)) {
    return refuse('STATEMENT_INVALID', 'the sync set must contain the master')
  }
  for (const node of reshape.syncSet) {
    if (!registry.nodes.has(node)) return refuse('UNKNOWN_NODE', `${node} has never registered`)
    if (isKeptOut(registry, node, registry.policy.durability === 'required') && !registry.syncSet.includes(node)) {
      return refuse('NOT_ELECTABLE', `${node} is quarantined`)
    }
  }
  return { kind: 'apply' }
}

function sameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node)) && b.every((node) => a.includes(node))
}

function refuse(code: Refusal['code'], why: string): ReshapeVerdict {
  return { kind: 'refuse', refusal: { code, why, retryAfterMs: null } }
}
