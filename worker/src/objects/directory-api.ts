/** The methods of the network's directory for authorities and the Worker. They return results and never throw. */

import type { ClusterId, Credential, Epoch, Generation, Jws, NodeId } from '@baton/shared/base/ids'
import type { Result } from '@baton/shared/base/result'
import type { Cut, Move } from '@baton/shared/core/mastership/placement/witness'
import type { ChainedEvent } from '@baton/shared/core/mastership/registry/event-chain'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import type { MemberSet } from '@baton/shared/formats/members/member-list'
import type { LastResult } from '@baton/shared/insight/overview'
import type { Split } from '@baton/shared/wire/split'
import type { EventSearch, FoundEvents } from '../adapters/event-search.ts'
import type { UsageCounts } from '../metrics/usage.ts'
import type { Running } from '../version.ts'
import type { UnreadRequest } from './authority-api.ts'

export interface DirectoryEntry {
  readonly cluster: ClusterId
  readonly generation: Generation
  readonly epoch: Epoch
  readonly node: NodeId
  readonly recovering: boolean
  /** `host:port` for clients, as the node reports it. Not covered by a signature. Null when unknown. */
  readonly apiAddress: string | null
}

export interface DirectoryTable {
  readonly version: number
  /** The signed master table. */
  readonly table: Jws
  readonly masters: readonly DirectoryEntry[]
  /** The last masters of former members, which the signed table leaves out. A retired key of the authority must still prove their grants (MB44). */
  readonly former: readonly DirectoryEntry[]
  /** Tally of the notices in the directory, changes of the members included (ID8). Callers with another number request the notices. */
  readonly notices: number
  readonly running?: Running
}

/** An admitted node, as its authority identifies it. */
export interface SessionOf {
  readonly cluster: ClusterId
  readonly node: NodeId
}

/** `used`: by a version that did not look at other jurisdictions. */
export type DirectoryUse = 'empty' | 'used' | 'settled'

export interface DirectoryApi {
  /** CP8: for the same directory in another jurisdiction. Leaves an empty one empty. */
  use(): Promise<DirectoryUse>
  /** CP8: fails if the network has its objects in another jurisdiction. */
  checkPlace(): Promise<Result<null>>
  /** Stores a grant and the address where its node serves clients. Repeats and any order are fine (NW2). */
  learn(credential: Credential, apiAddress?: string): Promise<Result<DirectoryTable>>
  /** @param known the caller's version. A restored directory continues above it, because its tables would otherwise look old */
  table(known?: number): Promise<Result<DirectoryTable>>
  /** A master's signed results (NW4). @param from the session that sent it, for the event when it is refused */
  results(report: Jws, from: SessionOf): Promise<Result<null>>
  /** Errors that a master has found in others, signed (NW4). */
  findings(findings: Jws, from: SessionOf): Promise<Result<null>>
  /** What an authority knows of the cut that has stranded its master; null: it has ended. The answer is the move that the cluster must make, if any (SP2). */
  cut(cluster: ClusterId, cut: Cut | null): Promise<Result<Move | null>>
  /** What the authorities hear of a split, for people. However many callers ask, the authorities are asked once a second at most. */
  split(): Promise<Result<Split | null>>
  /** From the same overview as `split`. */
  diagnosis(): Promise<Result<DiagnosisSummary>>
  /** Of each master, the result of the highest block that it has reported (NW4). */
  lastResults(): Promise<Result<readonly LastResult[]>>
  /** The members after the newest change that is proven here (MB42). */
  members(): Promise<Result<MemberSet>>
  /** Stores an owner-signed notice, or the proof of a change of the members, from any sender. Repeats are idempotent (ID8). @param source for the event when it is refused */
  notice(statement: Jws, source: string, isPassedOn?: boolean): Promise<Result<{ readonly added: boolean }>>
  notices(): Promise<Result<readonly Jws[]>>
  /** RG11: records the refusal, unless its source already has too many. */
  unread(request: UnreadRequest, source: string): Promise<Result<null>>
  /** Usage of this object, including this call. */
  usage(): Promise<Result<UsageCounts>>
  searchEvents(search: EventSearch): Promise<Result<FoundEvents>>
  events(after: number, limit: number): Promise<Result<readonly ChainedEvent[]>>
}
