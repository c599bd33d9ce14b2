/** Turns events into findings against masters of other clusters, in the form that the audit takes (NW4, NW5). */
import type { ClusterId, NodeId, Token } from '../../../base/ids.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import { isProposersFault } from '../../chain/blocks/judgement.ts'
import type { AuditInput, ConsensusAct, Reporter } from '../../mastership/audit/types.ts'
import type { NodeEvent } from '../io.ts'

type Finding = Extract<AuditInput, { readonly kind: 'evidence' | 'accusation' }>

/** The node that held a token according to the grants that are known; null if none is. */
export type HolderOf = (cluster: ClusterId, token: Token) => NodeId | null

/** Null if the event accuses no master, or one whose node is not known. */
export function findingOf(event: NodeEvent, by: Reporter, holderOf: HolderOf): Finding | null {
  if (event.kind === 'equivocation') {
    const { first, second } = event.evidence
    const [a, b] = [said(first, holderOf), said(second, holderOf)]
    return a === null || b === null ? null : { kind: 'evidence', act: actOf(first), first: a, second: b }
  }
  if (event.kind === 'invalid-proposal' && isProposersFault(event.fault)) {
    const { cluster, token, height, round } = event
    const node = holderOf(cluster, token)
    return node === null
      ? null
      : { kind: 'accusation', by, against: { cluster, ...tokenOf(token), node }, height, round }
  }
  return null
}

function said(act: Vote | Proposal, holderOf: HolderOf): Extract<AuditInput, { kind: 'evidence' }>['first'] | null {
  const { cluster } = act
  const node = holderOf(cluster, act)
  return node === null ? null : { by: { cluster, ...tokenOf(act), node }, value: act.block }
}

function actOf(act: Vote | Proposal): ConsensusAct {
  const { height, round } = act
  return { height, round, type: 'type' in act ? act.type : 'proposal' }
}

function tokenOf({ generation, epoch }: Token): Token {
  return { generation, epoch }
}
