/** The state of the chain and its earlier blocks, given to other nodes and taken from them (LE20). */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { NodeId } from '@baton/shared/base/ids'
import type { NodeState } from '@baton/shared/core/node/state'
import type { StatePage, WantState } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer, PeerLinks } from '@baton/shared/wire/peer-links'
import type { TimeSlices } from '../../api/time-slices.ts'
import { BlockRepair } from '../chain/snapshots/block-repair.ts'
import { HistoryFetcher } from '../chain/snapshots/history-fetcher.ts'
import { StateQuestions } from '../chain/snapshots/state-questions.ts'
import { StateServer } from '../chain/snapshots/state-server.ts'
import { StateTaker } from '../chain/snapshots/state-taker.ts'
import { storedSignatures } from '../chain/verification/stored-signatures.ts'
import type { PeerWire } from '../links/peer-wire.ts'
import { catchUpObstacle } from '../status/obstacles.ts'
import type { Base } from './base.ts'

export interface SnapshotPart {
  /** While a state is taken, the node asks for no blocks. */
  isTaking(): boolean
  readonly repair: Pick<BlockRepair, 'damaged' | 'found' | 'failed' | 'alert'>
  onPeer(from: NodeId, message: WantState | StatePage): void
  pageArriving(from: NodeId): void
  start(): void
  stop(): Promise<void>
}

export interface SnapshotNeeds {
  readonly state: () => NodeState
  readonly send: PeerWire['send']
  readonly linked: PeerLinks['open']
  readonly slices: TimeSlices
  readonly commitExecuted: () => void
  /** Starts this node again, with the state that it has taken from a peer. */
  readonly restart: () => void
}

export function snapshotPart(base: Base, needs: SnapshotNeeds): SnapshotPart {
  const { config, log, notices, store, credentials, genesisState, metrics, work, kept } = base
  const { state, send, linked, slices, restart, commitExecuted: commit } = needs
  const here = { folder: config.dataFolder, state, hash: sha256, log }
  const server = new StateServer({
    ...here,
    store,
    send,
    genesisResult: genesisState.tip.result,
    slices,
    reached: base.reached,
    failed: (error) => repair.failed(error),
  })
  const questions = new StateQuestions(send)
  // GU5: peers at the site of this node come first.
  const isFar = ({ certificate }: LinkedPeer) => Number(certificate.site !== config.site)
  const links = () => linked().toSorted((a, b) => isFar(a) - isFar(b))
  const asking = { genesis: notices.trust, links, credentials, questions }
  const taker = new StateTaker({
    ...here,
    ...asking,
    changes: () => notices.changes(),
    note: (why) => work.note('snapshot', why),
    store,
    missed: kept.missedBlocks ?? 0,
    taken(missed) {
      kept.missedBlocks = missed
      restart()
    },
  })
  const writing = { ...asking, store, commit, hash: sha256, log }
  const history = new HistoryFetcher({ ...writing, note: (why) => work.note('history', why) })
  const checkSignatures = storedSignatures(store, () => state().chain.members)
  const repair = new BlockRepair({
    ...writing,
    slices,
    checkSignatures,
    metrics,
    note: (why) => work.note('repair', why),
  })
  work.watch(
    'catch-up',
    catchUpObstacle(state, () => taker.isTaking),
  )
  return {
    isTaking: () => taker.isTaking,
    repair,
    onPeer(from, message) {
      if (message.t === 'wantState') void server.onPeer(from, message)
      else questions.onPeer(from, message)
    },
    pageArriving: (from) => questions.arriving(from),
    start() {
      server.start()
      taker.start()
      if (config.fetchHistory) history.start()
    },
    stop() {
      questions.stop()
      taker.stop()
      history.stop()
      repair.stop()
      return server.stop()
    },
  }
}
