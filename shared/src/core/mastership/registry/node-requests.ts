/** What a node asks of its arbiter, and the inputs that the registry gets for it. */

import type { Credential, Hash, Jws, NodeId, Token, Version } from '../../../base/ids.ts'
import type { RegistryMemory } from '../../../formats/registry-memory.ts'
import type { OrderView } from '../../../formats/registry-view.ts'
import type { OperatorToken } from '../../../formats/statements/types.ts'
import type { EventPage } from './event-chain.ts'
import type {
  MasterError,
  MastersTally,
  OperatorInput,
  Outcome,
  RecoveredBy,
  RegistryEvent,
  RegistryInput,
  Report,
  RequestRef,
} from './messages.ts'
import type { ForeignSilence } from './types.ts'

/** From a node to the authority. */
export type ToAuthority =
  /** ID3: the `record` that lists this node admits it, also to a registry that has forgotten its join. */
  | { readonly t: 'hello'; readonly certificate: Jws; readonly proof: Jws; readonly record?: Jws | undefined }
  | ({ readonly t: 'report' } & Report)
  | { readonly t: 'claim'; readonly request: number; readonly claim: Jws }
  | { readonly t: 'reshape'; readonly request: number; readonly reshape: Jws }
  /** Asks whether this node is still master. The authority decides it with a write (RG7). */
  | { readonly t: 'confirm'; readonly request: number; readonly token: Token }
  /** The master's recovery has ended (RC3). The authority records it and answers. */
  | {
      readonly t: 'recovered'
      readonly request: number
      readonly token: Token
      readonly by: RecoveredBy
    }
  /** A barred node has re-synced, and every block matches its certificate (RG9). */
  | { readonly t: 'verified'; readonly request: number; readonly token: Token; readonly height: number }
  /** The master of `token` asks for a planned switchover to `to`, under an `id` of its own (EL8). */
  | {
      readonly t: 'switchover'
      readonly request: number
      readonly token: Token
      readonly id: string
      readonly to: NodeId
      readonly why: string
    }
  | ({ readonly t: 'masterError'; readonly request: number } & MasterError)
  /**
   * RG8: sent at the start of a session, and after `wantShown`. The node's highest verified grant of the cluster, and the newest sync-set
   * statement under it that the registry has recorded.
   */
  | {
      readonly t: 'shown'
      readonly credential: Credential | null
      readonly reshape: Jws | null
      readonly memory: RegistryMemory
    }
  /** Results of decided heights (a signed `ResultReport`). */
  | { readonly t: 'results'; readonly report: Jws }
  /** Errors that a master has found in others (signed `Findings`, NW4). */
  | { readonly t: 'findings'; readonly findings: Jws }
  /** RG11: the last event that this node keeps; 0 for none. Answered by `events` if the authority has later ones, or by `wantEvents` if it lacks this one. */
  | { readonly t: 'getEvents'; readonly seq: number; readonly hash: Hash }
  /** The answer to `wantEvents`. */
  | { readonly t: 'events'; readonly page: EventPage }
  /** Asks for the master table (NW2). */
  | { readonly t: 'getMasters' }
  /**
   * MJ1: the newest decided registry value that this arbiter node knows, written by `writeValue`, and the registry's
   * events since the last one. Sent after `welcome` and after every change.
   */
  | { readonly t: 'mirror'; readonly value: string; readonly events: readonly RegistryEvent[] }
  /** MJ1: the outcome of an `ask`. A `mirror` with the resulting value is sent first. */
  | {
      readonly t: 'asked'
      readonly request: number
      readonly outcome: Outcome
      readonly events: readonly RegistryEvent[]
    }
  /** Notices that this node knows, because a restored control plane may have lost them (RG8). */
  | NoticesFrame
  /** ID9: answers `twin`: this process runs. */
  | { readonly t: 'here'; readonly question: string }

/**
 * An order or a tally of the directory (NW5), or an operation with the operator's own token: the arbiter nodes do not accept
 * the word of the control plane alone (ID7).
 */
export type EdgeAsk =
  | { readonly kind: 'order'; readonly order: OrderView; readonly bars: boolean }
  | ({ readonly kind: 'tally' } & MastersTally)
  | ({ readonly kind: 'operator'; readonly authorization: Jws } & Pick<OperatorInput, 'why' | 'action' | 'against'>)

export type SilenceElsewhere = Omit<ForeignSilence, 'at'>

export interface NoticesFrame {
  readonly t: 'notices'
  readonly notices: readonly Jws[]
}

type WithoutNumber<Request> = Request extends unknown ? Omit<Request, 'request'> : never

/** A request without a signature. The arbiter knows the node that asks by its session. */
export type UnsignedRequest = WithoutNumber<
  Extract<ToAuthority, { t: 'confirm' | 'recovered' | 'verified' | 'switchover' | 'masterError' }>
>

export function unsignedInput(node: NodeId, from: RequestRef, request: UnsignedRequest): RegistryInput {
  const common = { from, node, token: request.token }
  switch (request.t) {
    case 'confirm':
      return { kind: 'confirm', ...common }
    case 'recovered':
      return { kind: 'recovered', ...common, by: request.by }
    case 'verified':
      return { kind: 'verified', ...common, height: request.height }
    case 'switchover':
      return { kind: 'switchover', ...common, id: request.id, to: request.to, why: request.why }
    case 'masterError': {
      const { error, why, forMs, couldDoBetter } = request
      return { kind: 'masterError', ...common, error, why, forMs, couldDoBetter }
    }
  }
}

/** ID7: the caller has verified the token of the operator, and its role. `against` is null or missing for any version of the registry. */
export function operatorInput(
  { name: by, role, id: token }: OperatorToken,
  { why, action, against }: Pick<OperatorInput, 'why' | 'action'> & { readonly against?: Version | null | undefined },
): Omit<OperatorInput, 'from'> {
  return { kind: 'operator', by, why, action, role, token, ...(typeof against === 'number' && { against }) }
}
