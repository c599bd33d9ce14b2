/** The HTTP API of a node: the API thread, and what the main thread answers to it (API16). */

import { LIMITS } from '@baton/shared/base/limits'
import { reportTo } from '../../api/answer.ts'
import { mainThreadOf } from '../../api/main-thread.ts'
import type { NodeService, TransactionService } from '../../api/node-service.ts'
import type { TimeSlices } from '../../api/time-slices.ts'
import type { Address } from '../../platform/sockets/address.ts'
import type { MainThreadCalls } from '../chain/api-thread/calls.ts'
import { type ApiThread, startApiThread } from '../chain/api-thread/start.ts'
import type { BlockRepair } from '../chain/snapshots/block-repair.ts'
import type { DiskRoomWatch } from '../host/disk-room.ts'
import type { Base } from './base.ts'

export interface ApiPart {
  listen(): Promise<Address>
  readAgain(): void
  stop(): Promise<void>
}

export interface ApiNeeds {
  readonly node: NodeService
  readonly transactions: TransactionService
  readonly slices: TimeSlices
  readonly disk: Pick<DiskRoomWatch, 'room'>
  readonly repair: Pick<BlockRepair, 'found'>
  readonly isMaster: () => boolean
  readonly fail: (error: unknown) => void
}

export function apiPart(base: Base, needs: ApiNeeds): ApiPart {
  const { config, log, metrics, refusals, work, kept } = base
  const { node, transactions, slices, disk, repair, fail } = needs
  let used = performance.eventLoopUtilization()
  const calls: MainThreadCalls = {
    ...mainThreadOf(node, transactions, slices, reportTo(log)),
    log: async (level, fields, sentence) => log[level](fields, sentence),
    refused: async (request) => refusals.refused(request),
    reached: async (limit, times) => metrics.add('baton_limit_reached_total', times, { limit }),
    async filesInUse({ texts, expiresAtSeconds }) {
      kept.apiTexts = texts
      metrics.set('baton_api_certificate_expires_seconds', expiresAtSeconds)
    },
    noteWork: async (name, why) => work.note(name, why),
    blockDamaged: async (height, why) => repair.found(height, why),
    async load() {
      const { utilization } = performance.eventLoopUtilization(used)
      used = performance.eventLoopUtilization()
      return { isBusy: utilization > LIMITS.indexBusyPart, room: disk.room, isMaster: needs.isMaster() }
    },
  }
  let thread: ApiThread | null = null
  return {
    async listen() {
      const { api, listen, advertise, dataFolder, indexTransactions } = config
      const founding = base.genesisState.members
      const settings = { api, listen, advertise, dataFolder, indexTransactions, founding, apiTexts: kept.apiTexts }
      thread = await startApiThread({ ...settings, connections: base.files.clients }, calls, fail)
      return thread.address
    },
    readAgain: () => thread?.readAgain(),
    stop: async () => await thread?.stop(),
  }
}
