/**
 * Inputs of the election machine. The driver has verified all statements inside. Peers are nodes of the same cluster, as their mutually
 * authenticated links prove (ID5).
 */
import type { ErrorCode } from '../../../base/errors.ts'
import type { Jws, NodeId, Token, Version } from '../../../base/ids.ts'
import type { Heartbeat, PreVote, PreVoteAnswer } from '../../../formats/peer-messages.ts'
import type { RegistryView } from '../../../formats/registry-view.ts'
import type { OwnToken } from '../store.ts'
import type { ElectionTimer } from './outputs.ts'
import type { ElectionConfig, KnownGrant, LogStatus } from './types.ts'

/** A grant arrives as `grantSeen` before the `claimReply`, which only says how the arbiter judged the claim. */
export type ElectionInput =
  | {
      readonly kind: 'started'
      /** From disk (EL5). */
      readonly own: OwnToken | null
      /** RG2: this node is the node of `own` and the guard has found its required set on disk. */
      readonly resume: boolean
      /** Random, unique per process start. */
      readonly nonceSeed: string
      readonly log: LogStatus
    }
  /** A verified grant of this cluster, from any source (EL5). */
  | ({
      readonly kind: 'grantSeen'
      /** ID4: why a grant to this node contradicts what masters of its cluster have signed; null or absent if it does not. */
      readonly doubt?: string | null | undefined
    } & KnownGrant)
  /** A view of the registry; a hint (RG7). The driver also feeds the grant inside as `grantSeen`. */
  | { readonly kind: 'view'; readonly view: RegistryView }
  | {
      readonly kind: 'claimReply'
      readonly request: number
      readonly outcome:
        | { readonly ok: true; readonly state: RegistryView }
        | {
            readonly ok: false
            /** `UNREACHABLE` if no route led to the arbiter. */
            readonly code: ErrorCode
            readonly why: string
            readonly retryAfterMs: number | null
            readonly state: RegistryView | null
          }
    }
  | { readonly kind: 'linkUp'; readonly peer: NodeId }
  | { readonly kind: 'linkDown'; readonly peer: NodeId }
  | { readonly kind: 'probeResult'; readonly peer: NodeId; readonly result: 'refused' | 'open' | 'timeout' }
  | { readonly kind: 'heartbeat'; readonly from: NodeId; readonly message: Heartbeat }
  | { readonly kind: 'preVote'; readonly from: NodeId; readonly message: PreVote }
  | { readonly kind: 'preVoteAnswer'; readonly from: NodeId; readonly message: PreVoteAnswer }
  /** `token` and `to` are those of the verified resignation, signed by `from`. */
  | {
      readonly kind: 'handover'
      readonly from: NodeId
      readonly token: Token
      readonly to: NodeId
      readonly resignation: Jws
    }
  /**
   * The arbiter asks this node to prove its identity, which `answerChallenge` does. The founder's first grant repeats the challenge instead
   * of a claim's nonce (RG2).
   */
  | { readonly kind: 'challenged'; readonly challenge: string }
  /** The session with the arbiter is open (`welcome` has arrived). Fed before the view and grant that came with it. */
  | { readonly kind: 'authorityUp' }
  | { readonly kind: 'authorityDown' }
  /** ID8: all nodes of this cluster that are known to have a revoked key. Fed after the start and after every change. */
  | { readonly kind: 'revoked'; readonly nodes: readonly NodeId[] }
  /** The policy of the cluster has changed (PO1). */
  | { readonly kind: 'configured'; readonly config: ElectionConfig }
  /** A hint from the arbiter: its session with `node` has closed. */
  | { readonly kind: 'sessionClosed'; readonly node: NodeId }
  /** RG3: the arbiter asks for a report now. */
  | { readonly kind: 'wantReport' }
  /** Answer to a report. */
  | {
      readonly kind: 'heardByAuthority'
      readonly report: number
      readonly version: Version
      readonly claimAfterMs?: number | undefined
    }
  | { readonly kind: 'logStatus'; readonly log: LogStatus }
  /** RG2: this returning master runs from a stale disk. */
  | { readonly kind: 'logLost' }
  /** A stall of this length of the event loop or the disk, over or still going (EL2). */
  | { readonly kind: 'stalled'; readonly ms: number }
  /** Resign in favor of `to`; null: of the best candidate. `leaving`: the process ends afterwards. `why` is for people. */
  | { readonly kind: 'resign'; readonly to: NodeId | null; readonly leaving: boolean; readonly why?: string }
  /** The guard releases nothing more under this token. */
  | { readonly kind: 'sealed'; readonly token: Token }
  /** Answer to `signResignation`. */
  | { readonly kind: 'resignationSigned'; readonly token: Token; readonly resignation: Jws }
  | { readonly kind: 'timer'; readonly name: ElectionTimer }

export type InputName = ElectionInput['kind']
export type Input<Name extends InputName> = Extract<ElectionInput, { readonly kind: Name }>
