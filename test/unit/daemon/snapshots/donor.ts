/** A node that takes the state and the earlier blocks of a peer. The link between them is a function that can alter pages. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, Jws, NodeId } from '@baton/shared/base/ids'
import { type ChainOrigin, type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import type { NodeState } from '@baton/shared/core/node/state'
import { PEER_PROTOCOL, type PeerMessage, type StatePage, type WantState } from '@baton/shared/formats/peer-messages'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { HistoryFetcher } from '../../../../node-runtime/src/daemon/chain/snapshots/history-fetcher.ts'
import { StateQuestions } from '../../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { StateServer } from '../../../../node-runtime/src/daemon/chain/snapshots/state-server.ts'
import { StateTaker, type StateTakerOptions } from '../../../../node-runtime/src/daemon/chain/snapshots/state-taker.ts'
import { Credentials } from '../../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import type { Node } from '../../../../node-runtime/src/daemon/node.ts'
import { openSqliteStore, type SqliteStore } from '../../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { waitFor } from '../../../../node-runtime/src/trial/local-network/wait.ts'
import { testNode } from '../../../support/test-node.ts'

const DONOR = 'c1-1' as NodeId

/** What a node knows in a network in which no node drops blocks. */
export const KEEPS_ALL: StateTakerOptions['copies'] = {
  own: { t: 'keeping', first: 1 as Height, height: 0 as Height, drops: false, lasts: true, archived: null },
  mayGiveUpBlocks: true,
  hasLastCopy: false,
  onlyIn: () => [],
  hasDropped: () => false,
}

export interface Donor {
  readonly folder: string
  readonly store: SqliteStore
  readonly chain: ChainState
  readonly origin: ChainOrigin
  /** What the taking node knows, with its proofs of changes of the members. */
  readonly trust: BookTrust
  readonly changes: readonly Jws[]
  /** Of the taking node. Default: the newest. */
  readonly protocol?: number
}

export type Alter = (page: StatePage, of: PeerMessage) => StatePage

/** The outcome is `taken`, or why not. `missed` is what the taker has told with it. */
export async function takeState(donor: Donor, own: string, alter?: Alter) {
  openSqliteStore({ folder: own }).close()
  const outcome: string[] = []
  const { node, questions, stop } = linkedTo(donor, alter, {
    config: { dataFolder: own },
    state: () => stateOf(genesisChain(sha256, donor.origin), donor.chain.tip.height),
    log: { warn: (_: unknown, why: string) => void outcome.push(why) },
    store: { bucketLeaves: () => null },
  })
  new StateTaker(node, questions, { aheadMin: 2, copies: KEEPS_ALL, restart: () => void outcome.push('taken') })
  node.jobs.start()
  try {
    const first = await waitFor('the end', 20_000, () => outcome[0])
    return { own, outcome: first, missed: node.carried.missedBlocks ?? null }
  } finally {
    await stop()
  }
}

/** Until the node wants no more, or `isEnough`. */
export async function fetchHistory(
  donor: Donor,
  store: SqliteStore,
  config = {},
  isEnough = () => false,
): Promise<void> {
  const driver = { commitExecuted: () => isEnough() && node.jobs.stop() }
  const { node, questions, stop } = linkedTo(donor, undefined, { store, config: { history: {}, ...config }, driver })
  const fetcher = new HistoryFetcher(node, questions, { fits: () => true })
  node.jobs.start()
  try {
    await waitFor('the earlier blocks', 20_000, () => !fetcher.isWanted || isEnough())
  } finally {
    await stop()
  }
}

/** A node whose one peer is the donor. */
export function linkedTo(donor: Donor, alter: Alter | undefined, given: Parameters<typeof testNode>[0]) {
  const { folder, store, chain, trust, changes, protocol = PEER_PROTOCOL.max } = donor
  let last: WantState
  const giving = testNode({
    config: { dataFolder: folder },
    state: () => stateOf(chain, chain.tip.height),
    store,
    links: () => ({ open: () => [{ node: 'own', protocol }] }),
    genesisState: { tip: { result: chain.genesisResult } },
    send: (_: NodeId, page: StatePage) => void node.deliver(DONOR, alter?.(page, last) ?? page),
  })
  const server = new StateServer(giving, () => {})
  const node: Node = testNode({
    ...given,
    notices: { trust, changes: () => changes },
    credentials: new Credentials(trust),
    links: () => ({ open: () => [{ node: DONOR, protocol: 6 }] }),
    send(_: NodeId, message: WantState) {
      last = message
      void giving.deliver('own' as NodeId, message)
      return true
    },
  })
  const questions = new StateQuestions(node)
  const stop = () => {
    node.jobs.stop()
    questions.stop()
    return server.stop()
  }
  return { node, questions, stop }
}

/** What the two sides look at. */
export function stateOf(chain: ChainState, peerHeight: number): NodeState {
  return {
    chain,
    guard: { role: { kind: 'following' } },
    election: { view: {}, peers: new Map(), log: { complete: false } },
    peers: { heights: new Map([[DONOR, peerHeight]]) },
    log: { catchUp: null },
    results: { verifying: null },
  } as unknown as NodeState
}
