/** The HTTP API of a node: the API thread, and what the main thread answers to it (API16). */
import { LIMITS } from '@baton/shared/limits'
import { reportTo } from '../../api/answer.ts'
import type { ClientTurns } from '../../api/client-turns.ts'
import type { NodeService, TransactionService } from '../../api/node-service.ts'
import { officeOf } from '../../api/office.ts'
import type { Address } from '../../config/types.ts'
import type { OfficeCalls } from '../api-thread/calls.ts'
import { type Desk, startDesk } from '../api-thread/start.ts'
import type { DiskRoomWatch } from '../host/disk-room.ts'
import type { Base } from './base.ts'

export interface ApiPart {
  listen(): Promise<Address>
  stop(): Promise<void>
}

export interface ApiNeeds {
  readonly node: NodeService
  readonly transactions: TransactionService
  readonly turns: ClientTurns
  readonly disk: Pick<DiskRoomWatch, 'room'>
  readonly fail: (error: unknown) => void
}

export function apiPart(base: Base, needs: ApiNeeds): ApiPart {
  const { config, log, metrics, refusals, genesisState } = base
  const { node, transactions, turns, disk, fail } = needs
  let used = performance.eventLoopUtilization()
  const calls: OfficeCalls = {
    ...officeOf(node, transactions, turns, reportTo(log)),
    log: async (level, fields, sentence) => log[level](fields, sentence),
    refused: async (request) => refusals.refused(request),
    certificateExpires: async (atSeconds) => metrics.set('baton_api_certificate_expires_seconds', atSeconds),
    async load() {
      const { utilization } = performance.eventLoopUtilization(used)
      used = performance.eventLoopUtilization()
      return { isBusy: utilization > LIMITS.indexBusyPart, room: disk.room }
    },
  }
  let thread: Desk | null = null
  return {
    async listen() {
      const { api, listen, advertise, dataFolder, indexTransactions, fetchHistory, genesis } = config
      const clusters = genesis.clusters.map(({ cluster }) => cluster)
      const network = { clusters, genesisResult: genesisState.tip.result }
      const settings = { api, listen, advertise, dataFolder, indexTransactions, fetchHistory, ...network }
      thread = await startDesk(settings, calls, fail)
      return thread.address
    },
    stop: async () => await thread?.stop(),
  }
}
