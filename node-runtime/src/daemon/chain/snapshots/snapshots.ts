/** The state of the chain and its earlier blocks, given to other nodes and taken from them (LE20). */

import type { DiskRoomWatch } from '../../host/disk-room.ts'
import type { Node } from '../../node.ts'
import { catchUpObstacle } from '../../status/obstacles.ts'
import type { Copies } from '../retention/copies.ts'
import { BlockRepair } from './block-repair.ts'
import { HistoryFetcher } from './history-fetcher.ts'
import { fetchKeptBlocks } from './kept-blocks.ts'
import { LastBlock } from './last-block.ts'
import { ServedBlocks } from './served-blocks.ts'
import { StateQuestions } from './state-questions.ts'
import { scanState } from './state-scan.ts'
import { StateServer } from './state-server.ts'
import { StateTaker } from './state-taker.ts'

export interface Snapshots {
  /** While a state is taken, the node asks for no blocks. */
  isTaking(): boolean
  readonly repair: BlockRepair
  readonly served: ServedBlocks
  /** RT7: the first block that a peer needs after the state that it takes here. */
  readonly neededByPeers: () => number
  stop(): Promise<void>
}

/** @param restart starts this node again, with the state that it has taken from a peer */
export function openSnapshots(node: Node, copies: Copies, restart: () => void, disk: DiskRoomWatch): Snapshots {
  const questions = new StateQuestions(node)
  const repair = new BlockRepair(node, questions)
  const server = new StateServer(node, repair.failed, new LastBlock(node), () => disk.isShort)
  scanState(node, repair.failed)
  const taker = new StateTaker(node, questions, { restart, copies })
  if (node.config.fetchHistory) new HistoryFetcher(node, questions, disk)
  if (node.config.fetchHistory && node.config.retention !== null) fetchKeptBlocks(node, questions, copies, disk)
  const isTaking = () => taker.isTaking
  node.work.watch('catch-up', catchUpObstacle(node.state, isTaking))
  return {
    isTaking,
    repair,
    neededByPeers: () => server.neededFrom,
    served: new ServedBlocks(node, repair.failed),
    stop() {
      questions.stop()
      return server.stop()
    },
  }
}
