import type { IncomingMessage } from 'node:http'
import type { BatonError } from '@baton/shared/base/errors'
import type { ReportLimit } from '../platform/metrics/table.ts'
import type { ApiReports } from './answer.ts'
import type { StreamBounds } from './block-stream/subscribers.ts'
import type { MainThread } from './main-thread.ts'
import type { ChainService } from './node-service.ts'
import type { OpenRequests } from './open-requests.ts'
import type { TimeSlices } from './time-slices.ts'

/** Everything that the routes of the API use. */
export interface ApiPorts extends ApiReports {
  readonly mainThread: MainThread
  /** Made at the first read: its modules need memory, and many nodes have no readers. */
  readonly chain: () => Promise<ChainService>
  readonly slices: TimeSlices
  readonly open: OpenRequests
  readonly reached: ReportLimit
  /** Why this request may not use the API now; null if it may. */
  readonly refusal: (request: IncomingMessage) => BatonError | null
  /** Aborted when the server begins to stop. */
  readonly stopping: AbortSignal
  readonly streamBounds: Partial<StreamBounds>
}
