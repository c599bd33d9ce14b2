/** States, inputs and outputs of consensus at one height. */
import type { ClusterId, Hash, Height, Instant, Round, Token } from '../../../base/ids.ts'
import type { Equivocation, Proposal, Vote, VoteType } from '../../../formats/votes/messages.ts'
import type { TokenEntry } from '../types.ts'
import type { OwnActs } from './own-acts.ts'
import type { ProposalBook } from './proposal-book.ts'
import type { ResumeState, ValueAtRound } from './resume.ts'
import type { Roster } from './roster.ts'
import type { ConsensusTimeouts, TimeoutKind } from './timeouts.ts'
import type { VoteKeeper } from './vote-keeper.ts'

/** Settings that are fixed for a height. */
export interface HeightSetting {
  readonly roster: Roster
  readonly self: ClusterId
  /** False: the machine only observes. It follows and decides, but requests no vote and no proposal (RC2, MB21). */
  readonly mayVote: boolean
  readonly timeouts: ConsensusTimeouts
}

/** The step of the current round. The timer of a step runs only in that step. */
export type RoundProgress =
  /** `awaitsValue`: the host was asked for a block, and has not answered yet. */
  | { readonly step: 'propose'; readonly awaitsValue: boolean }
  /** `timer`: more than two thirds have prevoted, so the step ends by timeout at the latest (L34). */
  | { readonly step: 'prevote'; readonly timer: boolean }
  | { readonly step: 'precommit' }

export interface IdleState {
  readonly kind: 'idle'
}

interface AtHeight {
  readonly height: Height
  readonly setting: HeightSetting
  /** New tokens of clusters that the host has reported during this height. Votes under older tokens still count. */
  readonly tokens: ReadonlyMap<ClusterId, Token>
}

/** The height has started, but there is nothing to decide yet. */
export interface WaitingState extends AtHeight {
  readonly kind: 'waiting'
}

export interface RunningState extends AtHeight {
  readonly kind: 'running'
  readonly round: Round
  readonly progress: RoundProgress
  /** Whether the precommit timer of this round runs (L47). */
  readonly precommitTimer: boolean
  /** lockedValue and lockedRound of the paper. */
  readonly locked: ValueAtRound | null
  /** validValue and validRound of the paper. */
  readonly valid: ValueAtRound | null
  readonly votes: VoteKeeper
  readonly proposals: ProposalBook
  readonly acts: OwnActs
}

/** The block is final. Late votes complete the certificate and may prove an equivocation. */
export interface DecidedState extends AtHeight {
  readonly kind: 'decided'
  readonly round: Round
  readonly block: Hash
  readonly votes: VoteKeeper
  readonly proposals: ProposalBook
}

export type ConsensusState = IdleState | WaitingState | RunningState | DecidedState
export type StateName = ConsensusState['kind']

export type ConsensusInput =
  | {
      readonly kind: 'start'
      readonly height: Height
      /** Sorted. */
      readonly clusters: readonly ClusterId[]
      readonly self: ClusterId
      readonly resume: ResumeState | null
      readonly mayVote: boolean
      /** Default: `LAN_TIMEOUTS`. */
      readonly timeouts?: ConsensusTimeouts
    }
  /** There are transactions to decide, or the heartbeat block is due. */
  | { readonly kind: 'work' }
  /**
   * A proposal whose signature, sender and block the host has checked. `tokens` is the block's token table (NW3); if it is null, the host sends the
   * proposal again once it knows the table. `needsPolka`: the block is valid, but knows lower tokens than this cluster, so this cluster prevotes it
   * only with a polka (NW3).
   */
  | {
      readonly kind: 'proposal'
      readonly proposal: Proposal
      readonly valid: boolean
      readonly needsPolka?: boolean
      readonly tokens: readonly TokenEntry[] | null
    }
  /** A vote whose signature and token the host has checked. The cluster's own votes arrive in the same way, once they are held. */
  | { readonly kind: 'vote'; readonly vote: Vote }
  | { readonly kind: 'timeout'; readonly timeout: TimeoutKind; readonly height: Height; readonly round: Round }
  /** The host's answer to `getValue`. */
  | { readonly kind: 'value'; readonly height: Height; readonly round: Round; readonly block: Hash }
  /** The cluster has no live master, so waiting for its proposal is useless. */
  | { readonly kind: 'suspectProposer'; readonly cluster: ClusterId }
  /** The cluster has a new, higher token. */
  | { readonly kind: 'repriseTokens'; readonly cluster: ClusterId; readonly token: Token }
export type InputName = ConsensusInput['kind']
export type InputOf<Name extends InputName> = Extract<ConsensusInput, { readonly kind: Name }>

/** `again`: the act is already in the cluster's log. The host signs it under the new token and releases it again (GU7). */
export type ConsensusRequest =
  | { readonly kind: 'getValue'; readonly height: Height; readonly round: Round }
  | {
      readonly kind: 'propose'
      readonly height: Height
      readonly round: Round
      readonly validRound: number
      readonly block: Hash
      readonly again: boolean
    }
  | {
      readonly kind: 'vote'
      readonly height: Height
      readonly round: Round
      readonly type: VoteType
      readonly block: Hash | null
      readonly again: boolean
      /** The prevotes that justify a new precommit for a block. The host writes them to the log before the precommit (GU7). */
      readonly polka?: readonly Vote[]
    }
  /** `votes`: the precommits for the block so far, sorted by cluster. */
  | {
      readonly kind: 'decide'
      readonly height: Height
      readonly round: Round
      readonly block: Hash
      readonly votes: readonly Vote[]
    }

export type ConsensusTimer = `consensus.${TimeoutKind}`

export type ConsensusEvent =
  /** If the proposer has no live master, the host should answer with `suspectProposer`. */
  | {
      readonly kind: 'roundEntered'
      readonly height: Height
      readonly round: Round
      readonly proposer: ClusterId
    }
  | { readonly kind: 'timedOut'; readonly timeout: TimeoutKind; readonly height: Height; readonly round: Round }
  | { readonly kind: 'equivocation'; readonly evidence: Equivocation }
  /**
   * More than two thirds have precommitted a block that this node does not have, or has found invalid. So it cannot decide, and needs the block with
   * its certificate (GU5).
   */
  | {
      readonly kind: 'commitWithoutBlock'
      readonly height: Height
      readonly round: Round
      readonly block: Hash
      readonly reason: 'unknown' | 'invalid'
    }

/** What a step needs besides its input. */
export interface ConsensusContext {
  readonly now: Instant
}
