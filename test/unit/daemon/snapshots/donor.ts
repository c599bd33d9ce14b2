/** A node that takes the state and the earlier blocks of a peer. The link between them is a function that can alter pages. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Jws, NodeId } from '@baton/shared/base/ids'
import { type ChainOrigin, type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { readHistoryPlace } from '@baton/shared/core/chain/state/first-block'
import type { NodeState } from '@baton/shared/core/node/state'
import type { PeerMessage, StatePage } from '@baton/shared/formats/peer-messages'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { TimeSlices } from '../../../../node-runtime/src/api/time-slices.ts'
import { HistoryFetcher } from '../../../../node-runtime/src/daemon/chain/snapshots/history-fetcher.ts'
import { StateQuestions } from '../../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { StateServer } from '../../../../node-runtime/src/daemon/chain/snapshots/state-server.ts'
import { StateTaker } from '../../../../node-runtime/src/daemon/chain/snapshots/state-taker.ts'
import { Credentials } from '../../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { waitFor } from '../../../../node-runtime/src/trial/local-network/wait.ts'

const DONOR = 'c1-1' as NodeId

export interface Donor {
  readonly folder: string
  readonly store: SqliteStore
  readonly chain: ChainState
  readonly origin: ChainOrigin
  /** What the taking node knows, with its proofs of changes of the members. */
  readonly trust: BookTrust
  readonly changes: readonly Jws[]
}

export type Alter = (page: StatePage, of: PeerMessage) => StatePage

/** The outcome is `taken`, or why not. `missed` is what the taker has told with it. */
export async function takeState(donor: Donor, own: string, alter?: Alter) {
  openSqliteStore({ folder: own }).close()
  const outcome: string[] = []
  let missed: number | null = null
  const link = between(donor, alter)
  const taker = new StateTaker({
    ...link.asking,
    folder: own,
    state: () => stateOf(genesisChain(sha256, donor.origin), donor.chain.tip.height),
    changes: () => donor.changes,
    log: { info: () => {}, warn: (_, why) => void outcome.push(String(why)) },
    aheadMin: 2,
    store: { bucketLeaves: () => null },
    missed: 0,
    taken(blocks) {
      missed = blocks
      outcome.push('taken')
    },
  })
  taker.start()
  try {
    return { own, outcome: await waitFor('the end', 20_000, () => outcome[0]), missed }
  } finally {
    taker.stop()
    await link.stop()
  }
}

export async function fetchHistory(donor: Donor, store: SqliteStore): Promise<void> {
  const link = between(donor)
  const log = { info: () => {}, warn: () => {} }
  const history = new HistoryFetcher({ ...link.asking, store, commit: () => {}, log })
  history.start()
  try {
    await waitFor('the earlier blocks', 20_000, () => readHistoryPlace(store) === null)
  } finally {
    history.stop()
    await link.stop()
  }
}

function between(donor: Donor, alter: Alter = (page) => page) {
  const { folder, store, chain, trust } = donor
  let last: PeerMessage
  const server = new StateServer({
    folder,
    state: () => stateOf(chain, chain.tip.height),
    store,
    hash: sha256,
    genesisResult: chain.genesisResult,
    slices: new TimeSlices(),
    failed: () => {},
    log: { warn: () => {} },
    send: (_, message) => {
      questions.onPeer(DONOR, alter(message as StatePage, last))
      return true
    },
  })
  const questions = new StateQuestions((_, message) => {
    last = message
    if (message.t === 'wantState') void server.onPeer('own' as NodeId, message)
    return true
  })
  const links = () => [{ node: DONOR, protocol: 6 } as LinkedPeer]
  return {
    asking: { genesis: trust, links, credentials: new Credentials(trust), questions, hash: sha256, note: () => {} },
    stop() {
      questions.stop()
      return server.stop()
    },
  }
}

/** What the two sides look at. */
export function stateOf(chain: ChainState, peerHeight: number): NodeState {
  return {
    chain,
    guard: { role: { kind: 'following' } },
    election: { view: {}, peers: new Map() },
    peers: { heights: new Map([[DONOR, peerHeight]]) },
    log: { catchUp: null },
    results: { verifying: null },
  } as unknown as NodeState
}
