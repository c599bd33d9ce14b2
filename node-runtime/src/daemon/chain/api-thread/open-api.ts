/** The HTTP API of a node: the API thread, and what the main thread answers to it (API16). */

import { LIMITS } from '@baton/shared/base/limits'
import { reportTo } from '../../../api/answer.ts'
import { mainThreadOf } from '../../../api/main-thread.ts'
import type { NodeService, TransactionService } from '../../../api/node-service.ts'
import type { Address } from '../../../platform/sockets/address.ts'
import type { DiskRoomWatch } from '../../host/disk-room.ts'
import type { Node } from '../../node.ts'
import type { BlockRepair } from '../snapshots/block-repair.ts'
import type { MainThreadCalls } from './calls.ts'
import { type ApiThread, startApiThread } from './start.ts'

export interface Api {
  listen(): Promise<Address>
  readAgain(): void
  stop(): Promise<void>
}

interface Services {
  readonly status: NodeService
  readonly transactions: TransactionService
  readonly disk: Pick<DiskRoomWatch, 'room'>
  readonly repair: Pick<BlockRepair, 'found'>
}

export function openApi(node: Node, { status, transactions, disk, repair }: Services): Api {
  const { config, log, metrics, refusals, work, carried, slices, state, fail } = node
  let used = performance.eventLoopUtilization()
  const calls: MainThreadCalls = {
    ...mainThreadOf(status, transactions, slices, reportTo(log)),
    log: async (level, fields, sentence) => log[level](fields, sentence),
    refused: async (request) => refusals.refused(request),
    reached: async (limit, times) => metrics.add('baton_limit_reached_total', times, { limit }),
    async filesInUse({ texts, expiresAtSeconds }) {
      carried.apiTexts = texts
      metrics.set('baton_api_certificate_expires_seconds', expiresAtSeconds)
    },
    noteWork: async (name, why) => work.note(name, why),
    blockDamaged: async (height, why) => repair.found(height, why),
    async load() {
      const { utilization } = performance.eventLoopUtilization(used)
      used = performance.eventLoopUtilization()
      return {
        isBusy: utilization > LIMITS.indexBusyPart,
        room: disk.room,
        isMaster: state().election.role.kind === 'master',
      }
    },
  }
  let thread: ApiThread | null = null
  return {
    async listen() {
      const { api, listen, advertise, dataFolder, indexTransactions } = config
      const founding = node.genesisState.members
      const settings = { api, listen, advertise, dataFolder, indexTransactions, founding, apiTexts: carried.apiTexts }
      thread = await startApiThread({ ...settings, connections: node.files.clients }, calls, fail)
      return thread.address
    },
    readAgain: () => thread?.readAgain(),
    stop: async () => await thread?.stop(),
  }
}
