/** Outputs of the election machine. */

import type { ErrorCode } from '../../../base/errors.ts'
import type { Ms, NodeId, Token } from '../../../base/ids.ts'
import type { Step } from '../../../base/step.ts'
import type { Handover, Heartbeat, Inform, PreVote, PreVoteAnswer } from '../../../formats/peer-messages.ts'
import type { Claim, Resignation } from '../../../formats/statements/types.ts'
import type { ToAuthority } from '../registry/node-requests.ts'
import type { OwnToken, PromiseWrite } from '../store.ts'
import type { ElectionState, KnownGrant, RoleName, Suspicion } from './types.ts'

export type StepDownReason = 'higherToken' | 'handedOver' | 'resigned' | 'tokenConflict' | 'stopping' | 'logLost'

export type ElectionSend =
  | {
      readonly kind: 'peer'
      readonly peer: NodeId
      readonly message: Heartbeat | PreVote | PreVoteAnswer | Handover | Inform
    }
  | { readonly kind: 'report'; readonly message: Extract<ToAuthority, { readonly t: 'report' }> }
  /** To be signed and sent: over the link, else over HTTP, else relayed by a peer. The answer is `claimReply`. */
  | { readonly kind: 'claim'; readonly request: number; readonly claim: Claim }
  /** Prove this node's identity to the arbiter. A challenge that the founder must keep is on disk by now (EL5). */
  | { readonly kind: 'answerChallenge'; readonly challenge: string }
  /** Ask "Am I still master?" (RG7). The driver feeds the answer as `view` and `grantSeen`. */
  | { readonly kind: 'confirm'; readonly message: Extract<ToAuthority, { readonly t: 'confirm' }> }
  /** Open a TCP connection to the peer's address and close it: answer with `probeResult`, within a heartbeat; one at a time. */
  | { readonly kind: 'probe'; readonly peer: NodeId }
  /** This process is master of a new epoch; its token is on disk by now. */
  | { readonly kind: 'becomeMaster'; readonly grant: KnownGrant }
  /** RG2: resume as master at the token on disk, without a new grant. */
  | { readonly kind: 'resumeMaster'; readonly token: Token }
  /** Stop acting under `token` at once; `successor` is the node to follow, when known. */
  | {
      readonly kind: 'stepDown'
      readonly token: Token
      readonly reason: StepDownReason
      readonly successor: OwnToken | null
    }
  /** Release nothing more under `token`, then answer `sealed`. */
  | { readonly kind: 'sealGuard'; readonly token: Token }
  /** To be signed with the node key; answer `resignationSigned`. Sent only after `sealed`. */
  | { readonly kind: 'signResignation'; readonly resignation: Resignation }

export type ElectionWrite = Extract<PromiseWrite, { readonly kind: 'ownToken' | 'challenges' }>

/**
 * `tick` heartbeat, silence, probes · `report` · `candidacy` better candidates have had their time · `preVote` the round is over · `claim` send
 * again · `handover` no node has taken over
 */
export type ElectionTimer = 'tick' | 'report' | 'candidacy' | 'preVote' | 'claim' | 'handover'

export type ElectionEvent =
  | { readonly kind: 'role'; readonly from: RoleName; readonly to: RoleName; readonly why: string }
  | { readonly kind: 'tokenSeen'; readonly own: OwnToken }
  | { readonly kind: 'suspected'; readonly master: NodeId; readonly why: Suspicion['kind'] }
  | { readonly kind: 'preVoteRefused'; readonly by: NodeId; readonly why: string }
  | { readonly kind: 'claimSent'; readonly request: number; readonly token: Token; readonly why: Suspicion['kind'] }
  | { readonly kind: 'claimRefused'; readonly request: number; readonly code: ErrorCode; readonly why: string }
  | { readonly kind: 'ownStall'; readonly ms: Ms }
  | { readonly kind: 'noSuccessor'; readonly why: string }
  /** RG8: both credentials prove the fraud; the node reports them. */
  | {
      readonly kind: 'tokenConflict'
      readonly code: 'TOKEN_CONFLICT'
      readonly known: OwnToken
      readonly knownGrant: KnownGrant | null
      readonly other: KnownGrant
    }
  /** ID4: the grant to this node contradicts what its predecessor has signed. The node stops, and waits for an operator. */
  | {
      readonly kind: 'grantDoubted'
      readonly code: 'STATEMENT_INVALID'
      readonly grant: KnownGrant
      readonly why: string
    }

export type ElectionStep = Step<ElectionState, ElectionWrite, ElectionSend, ElectionTimer, ElectionEvent>
