/** The API of a node of a simulated network, for the tests of one file, and a valid request for each route. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { NO_SEAT, startArbiter } from '@baton/shared/core/mastership/arbiter/machine'
import type { ArbiterState } from '@baton/shared/core/mastership/arbiter/types'
import { NoticeBook } from '@baton/shared/trust/notice-book'
import { Revocations } from '@baton/shared/trust/notices'
import { afterAll, expect } from 'vitest'
import type { OperatorService } from '../../../node-runtime/src/api/operator-service.ts'
import { chainService } from '../../../node-runtime/src/daemon/chain/api-thread/chain-service.ts'
import { TransactionIndex } from '../../../node-runtime/src/daemon/chain/api-thread/transaction-index.ts'
import { BlockRepair } from '../../../node-runtime/src/daemon/chain/snapshots/block-repair.ts'
import { StateQuestions } from '../../../node-runtime/src/daemon/chain/snapshots/state-questions.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { Submissions } from '../../../node-runtime/src/daemon/chain/transactions/submissions.ts'
import { transactionService } from '../../../node-runtime/src/daemon/chain/transactions/transactions.ts'
import { StoredReceipts } from '../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { Greetings } from '../../../node-runtime/src/daemon/links/greetings.ts'
import { ArbiterOperators } from '../../../node-runtime/src/daemon/mastership/arbiter/arbiter-operators.ts'
import { AvailabilityRecorder } from '../../../node-runtime/src/daemon/status/availability/recorder.ts'
import { nodeService } from '../../../node-runtime/src/daemon/status/node-service.ts'
import { systemClock } from '../../../node-runtime/src/platform/clock.ts'
import { OWNER_C1, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { startedJobs } from '../../support/started-jobs.ts'
import { testNode } from '../../support/test-node.ts'
import { settledWorld } from '../../support/world/settled.ts'
import { storedBlocksOf, UNWATCHED } from '../daemon/stored-blocks.ts'
import { startApi } from './start-api.ts'

export interface Sample {
  readonly path: string
  readonly type?: string
  readonly body?: Uint8Array | Readonly<Record<string, unknown>>
}

export function bodyOf({ body }: Sample): Uint8Array | undefined {
  return body instanceof Uint8Array || body === undefined ? body : Buffer.from(JSON.stringify(body))
}

/** It stops after the tests of the file. */
export async function realNode() {
  const world = settledWorld()
  const { id, bytes } = world.submit('c1-n1', 'key')
  world.run(2_000, () => world.acknowledged.has(id))
  const host = world.host('c1-n1')
  const mempool = new Mempool()
  const reported: unknown[] = []
  const receipts = new StoredReceipts(sha256, host.store, () => world.now)
  const shared = { state: () => host.state, application: world.application, hash: sha256, mempool, receipts }
  const submissions = new Submissions({
    ...shared,
    reader: host.store,
    verifier: ed25519Verifier(),
    send: () => false,
    spread: () => {},
    hasWork: () => {},
  })
  // Everything that this node has executed counts as held, so it is answered at once.
  submissions.held(Number.MAX_SAFE_INTEGER as Height)

  /**
   * Every caller is an operator here, and the result of an operation does not matter: a request that cannot be read must never
   * get that far. Tokens, and operations that arbiter nodes decide, are tested in
   * `daemon/arbiter/operator-requests.property.test.ts`.
   */
  const operators: OperatorService = Object.assign(
    new ArbiterOperators({
      cluster: host.cluster,
      trust: world.genesis,
      revocations: new Revocations(),
      clock: systemClock,
      state: () => arbiterState(),
      engines: () => [],
      ask: async () => ({ outcome: { ok: true }, events: [] }),
    }),
    { admit: async () => PAYLOADS.operatorToken },
  )

  /** An arbiter node that knows the decided value: the registry of the cluster. */
  function arbiterState(): ArbiterState {
    const { registry } = world.authorities.get(host.cluster)!.state
    if (registry.status !== 'founded') throw new Error('not founded')
    const { network, cluster, founder, policy, nodes: members } = registry
    const names = [...members.keys()].sort()
    const config = { self: members.get(host.node)!, network, cluster, founder, policy, nodes: names }
    const started = startArbiter(config, NO_SEAT, 'a-life', world.now)
    return { ...started, decided: { ballot: { counter: 1, node: founder }, value: { registry, proof: null } } }
  }

  const folder = mkdtempSync(join(tmpdir(), 'baton-mutations-'))
  const index = new TransactionIndex({
    folder,
    reader: host.store,
    ...UNWATCHED,
    log: { warn: (fields) => reported.push(fields) },
  })

  const chain = { progress: () => ({ lastBlockMsAgo: null, stands: null }), isInTouch: () => true }
  const trust = new NoticeBook(world.genesis).trust
  const revocations = new Revocations()
  const node = testNode({
    ...shared,
    applications: { next: () => world.application } as never,
    config: {
      node: host.node,
      cluster: host.cluster,
      site: 'x',
      dataFolder: folder,
      // The simulator needs no key of the authority.
      genesis: { ...world.genesis, authorityKeys: [OWNER_C1.publicKey] },
      advertise: { api: 'h:1' },
      links: { dialOnly: false, relays: [] },
      timing: {},
    },
    genesisState: host.state.chain,
    store: host.store,
    driver: { commitExecuted() {} },
    links: () => ({ open: () => [], isHeard: () => false }),
    send: () => false,
    clock: { now: () => world.now },
    log: { warn: (fields: unknown) => reported.push(fields) },
    notices: { aboutKeys: () => [], continuations: () => [], all: () => [], trust, revocations },
  })
  node.status('chain', chain.progress)
  node.status('split', () => undefined)
  node.status('voting', () => undefined)
  node.status('authority', () => ({ connected: true, heardMsAgo: null }))
  node.status('arbiter', () => ({ kind: 'majority', inReach: true }))
  node.status('peers', () => ({ connected: 0, configured: 0, programs: {}, unreached: [] }))
  node.status('links', () => ({ dialOnly: false, relays: [], relayed: [] }))
  node.status('roundTrips', () => ({ sites: [], controlPlaneMs: null }))
  node.status('mempool', () => mempool.size)
  node.status('verifier', ed25519Verifier().name)
  const availability = new AvailabilityRecorder(node, chain)
  availability.tick()

  const [peers, seenPeers] = [new Map(), new Map()]
  const ofMainThread = nodeService(node, {
    // `daemon/policies.test.ts` has the notices that are stored.
    membership: { book: { peers: () => peers }, takeNotice: async () => false, departure: () => null },
    seenPeers,
    takeover: () => undefined,
    greetings: new Greetings(node),
    engine: { reports: () => [] },
    chain: { otherResults: () => [], movesUnreached: () => false, isInDoubt: () => false },
    askToStop: async () => null,
    disks: { isStopped: () => false, isFull: () => false },
    operators,
    availability,
    repair: new BlockRepair(node, new StateQuestions(node)),
  })
  const service = {
    ...ofMainThread,
    ...transactionService(node, submissions, mempool),
    ...chainService(host.store, storedBlocksOf(host.store), () => host.state.chain.members, index),
  }

  const listen = { host: '127.0.0.1', port: 0 }
  const api = await startApi(service, { listen, report: (error) => reported.push(error), refused: () => {} })
  index.start(startedJobs())
  afterAll(async () => {
    submissions.stop()
    index.stop()
    await api.stop(0)
    rmSync(folder, { recursive: true })
    expect(reported).toEqual([])
  })

  const CLUSTER = `/v1/networks/${world.genesis.network}/clusters/${host.cluster}`
  const text = Buffer.from(bytes).toString('base64url')
  const SAMPLES: Readonly<Record<string, readonly Sample[]>> = {
    'POST /v1/transactions': [
      { path: '/v1/transactions', type: 'application/cbor', body: bytes },
      { path: '/v1/transactions', type: 'application/json', body: { signed: text } },
    ],
    'POST /v1/transactions/batch': [
      { path: '/v1/transactions/batch', type: 'application/cbor', body: encodeCanonical([bytes, bytes]) },
      { path: '/v1/transactions/batch', type: 'application/json', body: { signed: [text, text] } },
    ],
    'GET /v1/transactions': [
      { path: '/v1/transactions?key=k&limit=5&before=9.1' },
      { path: `/v1/transactions?account=${'A'.repeat(43)}` },
    ],
    'GET /v1/transactions/:id': [{ path: `/v1/transactions/${id}` }],
    'GET /v1/blocks': [{ path: '/v1/blocks?from=1&to=1' }, { path: '/v1/blocks' }],
    'GET /v1/blocks/:height': [{ path: '/v1/blocks/1' }],
    'GET /v1/blocks/latest': [{ path: '/v1/blocks/latest' }],
    'GET /v1/blocks/stream': [{ path: '/v1/blocks/stream?from=1' }],
    'GET /openapi.json': [{ path: '/openapi.json' }],
    'GET /v1/blocks/:height/header': [{ path: '/v1/blocks/1/header' }],
    'GET /v1/query': [{ path: '/v1/query?path=record/key' }, { path: '/v1/query?path=history/key' }],
    'GET /v1/masters': [{ path: '/v1/masters' }],
    'GET /v1/members': [{ path: '/v1/members' }],
    'GET /v1/members/proofs': [{ path: '/v1/members/proofs?after=0' }],
    'GET /v1/overview': [{ path: '/v1/overview' }],
    'GET /v1/availability/hour': [{ path: '/v1/availability/hour' }],
    'GET /v1/availability/day': [{ path: '/v1/availability/day' }],
    'GET /v1/notices': [{ path: '/v1/notices' }],
    'POST /v1/notices': [{ path: '/v1/notices', type: 'application/json', body: { statement: 'a.b.c' } }],
    'GET /v1/genesis': [{ path: '/v1/genesis' }],
    'GET /v1/blocks/summaries': [{ path: '/v1/blocks/summaries?to=1&limit=2' }],
    'GET /v1/status': [{ path: '/v1/status' }],
    'GET /health': [{ path: '/health' }],
    'GET /live': [{ path: '/live' }],
    'GET /ready': [{ path: '/ready' }],
    'GET /can-stop': [{ path: '/can-stop?refusal=200' }],
    'POST /v1/stop-turn': [{ path: '/v1/stop-turn' }],
    'GET /master': [{ path: '/master' }],
    'GET /standby': [{ path: '/standby' }],
    'GET /metrics': [{ path: '/metrics' }],
    'GET /v1/networks/:network/clusters/:cluster': [{ path: CLUSTER }],
    'GET /v1/networks/:network/clusters/:cluster/explain': [{ path: `${CLUSTER}/explain` }],
    'POST /v1/networks/:network/clusters/:cluster/acts/:act': [
      { path: `${CLUSTER}/acts/pause`, type: 'application/json', body: { why: 'a test', forMs: 1_000 } },
      { path: `${CLUSTER}/acts/order`, type: 'application/json', body: { why: 'a test', id: 'o1', node: 'c1-n1' } },
      { path: `${CLUSTER}/acts/resume`, type: 'application/json', body: { why: 'a test', dryRun: true } },
    ],
  }

  return { api, host, mempool, peers, seenPeers, reported, revocations, service, SAMPLES }
}
