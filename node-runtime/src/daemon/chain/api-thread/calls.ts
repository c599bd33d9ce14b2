/** What the two threads of a node call on each other (API16). */

import type { Height } from '@baton/shared/base/ids'
import type { LogFields } from '@baton/shared/base/log'
import type { Heights } from '@baton/shared/core/chain/retention/copies'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { FilesInUse } from '../../../api/access/access.ts'
import type { RefusedRequest } from '../../../api/answer.ts'
import type { MainThread } from '../../../api/main-thread.ts'
import type { Stale } from '../../../api/stale.ts'
import type { MemoryLimits } from '../../../platform/memory-budget.ts'
import type { SharedLimit } from '../../../platform/metrics/table.ts'
import type { Address } from '../../../platform/sockets/address.ts'
import type { ApiTexts } from '../../../setup/config/api-secrets.ts'
import type { NodeConfig } from '../../../setup/config/types.ts'
import type { NoteObstacle, Work } from '../../status/background-work.ts'
import type { NodeLoad } from './transaction-index.ts'

export interface ApiThreadSettings
  extends Pick<
    NodeConfig,
    'api' | 'listen' | 'advertise' | 'dataFolder' | 'indexTransactions' | 'archive' | 'genesis' | 'cluster' | 'node'
  > {
  /** The members before any change. */
  readonly founding: MemberList
  /** AR9. */
  readonly historyFrom?: string | undefined
  /** LM2. */
  readonly connections: number
  readonly memory: MemoryLimits
  /** What the files under `[api]` contained for the API thread before this one. */
  readonly apiTexts?: ApiTexts | undefined
}

export interface ApiThreadCalls {
  /** @throws BatonError PORT_TAKEN, CONFIG_INVALID */
  open(settings: ApiThreadSettings, pulse: SharedArrayBuffer): Promise<Address>
  /** API25: called at each change. Until the first call the node counts as cut off. */
  noteStale(stale: Stale | null): Promise<void>
  /** Reads certificates and tokens now. */
  readAgain(): Promise<void>
  /** Also after `open` has failed. */
  close(): Promise<void>
}

export interface MainThreadCalls extends MainThread {
  log(level: 'info' | 'warn' | 'error', fields: LogFields, sentence: string): Promise<void>
  refused(request: RefusedRequest): Promise<void>
  reached(limit: SharedLimit, times: number): Promise<void>
  /** ID11: why a signed token is refused, or null. */
  checkToken(source: string, token: string): Promise<string | null>
  filesInUse(files: FilesInUse): Promise<void>
  /** As in `AccessPorts`. */
  unknownName(why: string): Promise<void>
  /** As `BackgroundWork.note`. */
  noteWork(work: Work, ...obstacle: Parameters<NoteObstacle>): Promise<void>
  blockDamaged(height: Height, why: string): Promise<void>
  stateDamaged(why: string): Promise<void>
  /** AR1: the archive folder has these blocks. */
  archived(heights: Heights | null, isChecked: boolean): Promise<void>
  /** Since the last call. */
  load(): Promise<NodeLoad>
}
