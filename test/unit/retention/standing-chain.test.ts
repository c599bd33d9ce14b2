/** Four members, of which c4 is behind the retention of the others. Their last block is in their tables, and none follows. */
import { cpSync, globSync } from 'node:fs'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, NodeId } from '@baton/shared/base/ids'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { decidedHeader } from '@baton/shared/core/chain/proofs/decided-header'
import { decodeStateHead, encodeSaidResult, encodeStateHead } from '@baton/shared/core/chain/state/state-pages'
import { loadChain } from '@baton/shared/core/chain/state/stored-chain'
import { PEER_PROTOCOL, type StatePage, type WantState } from '@baton/shared/formats/peer-messages'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { accepted } from '../../../node-runtime/src/daemon/chain/snapshots/accepted.ts'
import { StateQuestions } from '../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { StateServer } from '../../../node-runtime/src/daemon/chain/snapshots/state-server.ts'
import { StateTaker } from '../../../node-runtime/src/daemon/chain/snapshots/state-taker.ts'
import { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import type { Node } from '../../../node-runtime/src/daemon/node.ts'
import { keepNextHeader } from '../../../node-runtime/src/daemon/store/next-header.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { adoptStateFile } from '../../../node-runtime/src/daemon/store/state-file.ts'
import { useLimits } from '../../support/limits.ts'
import { startJobs, testNode } from '../../support/test-node.ts'
import { KEEPS_ALL, stateOf } from '../daemon/snapshots/donor.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { genesis } from './archived.ts'
import { freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 60_000 }
const TIP = 4 as Height

beforeEach(() => useLimits({ strandedMs: 0, nextBlockMs: 0, stateProofMs: 0 }))

type Lie = (from: string, of: WantState['page'], page: Uint8Array) => Uint8Array

/** The next block comes while the backup is taken. */
async function backUp(network: SignedConsortium, running: string): Promise<string> {
  const copy = freshFolder()
  cpSync(running, copy, { recursive: true })
  await network.put('later')
  keepNextHeader(copy, decidedHeader(sha256, network.store, (TIP + 1) as Height))
  network.store.close()
  return copy
}

/** @param linked the first one gives the state. Masters end with `-1`, and c5 is no voter. */
async function takeFrom(
  linked: readonly string[],
  lie: Lie = (_from, _of, page) => page,
  { lasts = false, isRestored = false } = {},
) {
  const [running, own, outcome] = [freshFolder(), freshFolder(), [] as string[]]
  const network = new SignedConsortium(genesis, running)
  for (let block = 1; block <= TIP; block++) await network.put(`record/${block}`)
  const { chain, origin } = network
  network.store.flush()
  const folder = isRestored ? await backUp(network, running) : running
  const store = isRestored ? openSqliteStore({ folder }) : network.store
  openSqliteStore({ folder: own }).close()
  const asked = new Map<number, WantState['page']>()
  const giving = testNode({
    config: { dataFolder: folder },
    state: () => stateOf(chain, TIP),
    store,
    links: () => ({ open: () => [] }),
    genesisState: { tip: { result: chain.genesisResult } },
    send: (as: NodeId, answer: StatePage) =>
      void node.deliver(as, { ...answer, page: lie(as, asked.get(answer.request)!, answer.page) }),
  })
  const server = new StateServer(giving, () => {})
  onTestFinished(() => server.stop().finally(() => store.close()))
  const { trust } = new NoticeBook(genesis)
  const empty = genesisChain(sha256, origin)
  const behind = stateOf({ ...empty, tip: { ...empty.tip, height: 1 as Height } }, TIP)
  const masterships = new Map(['c1', 'c2', 'c3', 'c5'].map((cluster) => [cluster, { node: `${cluster}-1` }]))
  const node: Node = testNode({
    config: { dataFolder: own, archive: null },
    state: () => ({ ...behind, peers: { ...behind.peers, masterships }, results: { differing: null } }),
    log: { warn: (_: unknown, why: string) => void outcome.push(why) },
    store: { bucketLeaves: () => null },
    notices: { trust, changes: () => [] },
    credentials: new Credentials(trust),
    links: () => ({
      open: () =>
        linked.map((node) => ({ node, cluster: node.slice(0, 2), certificate: {}, protocol: PEER_PROTOCOL.max })),
    }),
    send(to: NodeId, message: WantState) {
      asked.set(message.request, message.page)
      void giving.deliver(to, message)
      return true
    },
  })
  const copies = { ...KEEPS_ALL, own: { ...KEEPS_ALL.own, drops: !lasts, lasts }, hasDropped: () => true }
  new StateTaker(node, new StateQuestions(node), { copies, restart: () => void outcome.push('taken') })
  startJobs(node)
  const first = await vi.waitUntil(() => outcome[0], SLOWLY)
  node.jobs.stop()
  return { outcome: first, own, network }
}

test(
  '[RT8] while the chain stands, a node takes the state that the masters of more than f voters say',
  SLOWLY,
  async () => {
    const { outcome, own, network } = await takeFrom(['c1-1', 'c2-1', 'c3-1'], (from, _of, page) =>
      from === 'c3-1' ? encodeSaidResult({ block: sha256(), result: sha256() }) : page,
    )
    expect(outcome).toBe('taken')
    adoptStateFile(own)
    const store = openSqliteStore({ folder: own })
    onTestFinished(() => store.close())
    expect(loadChain(sha256, network.origin, store).tip).toEqual(network.chain.tip)
  },
)

test('[RT8] a standby, and the master of a cluster without a vote, confirm no result', SLOWLY, async () => {
  expect((await takeFrom(['c1-1', 'c1-2', 'c2-2', 'c5-1'])).outcome).toContain('1 of 2 needed masters')
})

test('[RT8] a peer cannot give another state for the last block', SLOWLY, async () => {
  const { outcome } = await takeFrom(['c1-1', 'c2-1', 'c3-1'], (_from, of, page) =>
    of === 'head' ? encodeStateHead({ ...accepted(decodeStateHead(page)), receipts: sha256() }) : page,
  )
  expect(outcome).toContain('0 of 2 needed masters')
})

test('[RT7] a node whose blocks were to last keeps its database aside', SLOWLY, async () => {
  const { own } = await takeFrom(['c1-1', 'c2-1'], undefined, { lasts: true })
  expect(globSync('aside-*/node.db', { cwd: own })).toHaveLength(1)
})

test(
  '[RT8, BK8] the state of a restored node needs no master, because its backup has the next header',
  SLOWLY,
  async () => {
    expect((await takeFrom(['c1-2'], undefined, { isRestored: true })).outcome).toBe('taken')
  },
)
