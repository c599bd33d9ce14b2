import type { ApiReports } from './answer.ts'
import type { ClientTurns } from './client-turns.ts'
import type { ChainService } from './node-service.ts'
import type { Office } from './office.ts'
import type { OpenRequests } from './open-requests.ts'

/** Everything that the routes of the API use. */
export interface ApiPorts extends ApiReports {
  readonly office: Office
  /** Made at the first read: its modules need memory, and many nodes have no readers. */
  readonly chain: () => Promise<ChainService>
  readonly turns: ClientTurns
  readonly open: OpenRequests
}
