/** One running node, as its features see it. `create-node.ts` builds it, `life.ts` lists the features, and CONTRIBUTING.md shows how to write one. */

import type { ErrorCode } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import type { ChainState } from '@baton/shared/core/chain/chain'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { NodeAlertCode } from '@baton/shared/insight/alerts'
import type { ArchiveReach } from '../api/node-service.ts'
import type { TimeSlices } from '../api/time-slices.ts'
import type { Lateness } from '../platform/lateness.ts'
import type { MemoryBudget } from '../platform/memory-budget.ts'
import type { ReportLimit } from '../platform/metrics/table.ts'
import type { NodeFiles } from '../platform/sockets/open-files.ts'
import type { ApiTexts } from '../setup/config/api-secrets.ts'
import type { NodeIdentity } from '../setup/identity/load-identity.ts'
import type { NodeNotices } from '../setup/identity/node-notices.ts'
import type { NodeApplications } from './chain/application/node-applications.ts'
import type { Credentials } from './chain/verification/credentials.ts'
import type { StoredReceipts } from './chain/verification/stored-receipts.ts'
import type { Driver } from './driver.ts'
import type { TlsLinks } from './links/peer-links.ts'
import type { RefusalLog } from './links/refusal-log.ts'
import type { NodeBase } from './node-base.ts'
import type { Timing } from './policy-in-force.ts'
import type { Alerts } from './status/alerts.ts'
import type { BackgroundWork } from './status/background-work.ts'
import type { SqliteStore } from './store/sqlite-store.ts'

export interface Node extends NodeBase {
  /** The timings of the policy that is in force. */
  readonly timing: () => Timing
  readonly identity: NodeIdentity
  readonly notices: NodeNotices
  readonly credentials: Credentials
  readonly applications: NodeApplications
  readonly store: SqliteStore
  readonly receipts: StoredReceipts
  /** The chain before its first block. */
  readonly genesisState: ChainState
  readonly files: NodeFiles
  readonly memory: MemoryBudget
  readonly carried: CarriedOver
  /** The share of the thread that clients and other long work get. */
  readonly slices: TimeSlices
  /** `measureSpeed` probes it. */
  readonly lateness: Lateness

  readonly enqueue: Driver['enqueue']
  readonly driver: Pick<Driver, 'committed' | 'commitExecuted'>
  /** Throws until the feature `links` is built. */
  readonly links: () => TlsLinks
  /** False when there is no open link, or when its version does not have this message. */
  readonly send: (to: NodeId, message: PeerMessage) => boolean
  /** Counts and logs a message of a peer that was refused. */
  readonly refused: (from: NodeId, code: ErrorCode, why: string) => void

  readonly refusals: RefusalLog
  readonly reached: ReportLimit
  /** The alert is active while `why` returns a message. */
  readonly alert: (code: NodeAlertCode, why: () => string | null) => void
  readonly alerts: Alerts
  /** Where background work says why it cannot go on. */
  readonly work: BackgroundWork
  /** Ends the node after an error that it cannot survive. */
  readonly fail: (error: unknown) => void
}

/** What a node goes on with when it starts again in the same process. */
export interface CarriedOver {
  /** AR7: when the archive folder last had all that this node has noted as archived. */
  archiveCheckedAt?: number
  /** AR5: the archives that this node has read after its restore. */
  restoredFrom?: readonly ArchiveReach[]
  /** EL13: this process may have the turn to stop. */
  hasAskedForTurn?: true
  /** HO4: these two are in use, whatever the operator's files contain by then. */
  identity?: NodeIdentity
  apiTexts?: ApiTexts
  /** LE20: how far the chain went on while this node took its last state. */
  missedBlocks?: number
  /** LM7: a stop frees the redo files, which must not count as room to go on. The `step` that did not fit comes again. */
  diskStop?: { readonly step: number } | null
}
