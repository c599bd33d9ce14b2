/** A node in memory for tests of the HTTP API. Every transaction gets a block of its own. */

import { createHash } from 'node:crypto'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, NetworkId, Round } from '@baton/shared/base/ids'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import type { AnswerProof } from '@baton/shared/core/chain/proofs/queries'
import type { Block, Receipt } from '@baton/shared/core/chain/types'
import { newestSet } from '@baton/shared/formats/members/member-list'
import type {
  ChainService,
  DecidedBlock,
  MastersAnswer,
  NodeService,
  NodeStatus,
  ProvenTransaction,
  Submitted,
  TransactionService,
} from '../../../node-runtime/src/api/node-service.ts'
import { GENESIS, HASH_A } from '../../support/samples/fixed-network.ts'
import { ORIGIN } from '../ledger/ledger-network.ts'

export interface MemoryService extends NodeService, TransactionService, ChainService {
  readonly submitted: Uint8Array[]
  /** Errors thrown by the next submits, in order. Null lets one succeed. */
  readonly failures: (Error | null)[]
  /** Transactions that wait for a block. */
  readonly waiting: Set<Hash>
  role: NodeStatus['role']
  unhealthy: string | null
  cutOff: boolean
  /** The answer of `/v1/masters`. */
  known: MastersAnswer
}

/** The parts of a status that have nothing to tell. */
export const QUIET_STATUS = {
  chain: { lastBlockMsAgo: null, stands: null },
  blocks: { first: 1 as Height, damaged: [] },
  pendingAlerts: [],
  genesis: HASH_A,
  rules: { version: 1, known: 4, named: {}, from: {} },
  application: { first: null, agreed: [], votes: {}, installed: [] },
  policy: { number: 0, ...GENESIS.clusters[0]!.policy },
  members: { number: 0, voters: [], observers: [], former: [] },
  peers: { connected: 0, configured: 0, programs: {}, unreached: [] },
  links: { dialOnly: false, relays: [], relayed: [] },
  roundTrips: { sites: [], controlPlaneMs: null },
  lastDay: { knownMs: 0, members: [] },
  verifier: 'OpenSSL',
  disk: { state: 'unknown', sizeBytes: null, freeBytes: null, roomBytes: null, bytesPerDay: null, daysLeft: null },
} satisfies Partial<NodeStatus>

export function createMemoryService(node = 'c1-n1'): MemoryService {
  const chain: ProvenTransaction[] = []
  const idOf = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex') as Hash
  const answer = ({ id, height, index, receipt }: ProvenTransaction): Submitted => ({ id, height, index, receipt })
  const find = (id: Hash) => chain.find((proven) => proven.id === id) ?? null

  const service: MemoryService = {
    submitted: [],
    failures: [],
    waiting: new Set(),
    role: 'master',
    unhealthy: null,
    cutOff: false,
    operators: null,
    known: { network: 'trade' as NetworkId, masters: [], nodes: [] },
    async submit(bytes) {
      service.submitted.push(bytes)
      const failure = service.failures.shift() ?? null
      if (failure !== null) throw failure
      if (bytes.length < 4) throw new BatonError('TRANSACTION_MALFORMED', 'too short to be a transaction')
      const known = find(idOf(bytes))
      if (known !== null) return answer(known)
      const proven = prove(idOf(bytes), bytes, chain.length + 1)
      chain.push(proven)
      return answer(proven)
    },
    master: () => ({ node, apiAddress: '127.0.0.1:7201' }) as ReturnType<NodeService['master']>,
    masters: () => service.known,
    *transaction(id) {
      yield
      return find(id)
    },
    header: () => null,
    changeProofs: () => ({ changes: [], more: false }),
    members: (height) => ({ height, set: newestSet(ORIGIN.members), changes: [], open: [], keys: {} }),
    summary: () => null,
    withoutMatch: () => null,
    overview: () => ({
      network: service.known.network,
      at: 0 as never,
      node: node as never,
      controlPlaneUp: true,
      chain: null,
      clusters: [],
    }),
    availability: () => ({ node: node as never, knownMs: 0, members: [], slotMs: 60_000, slots: [] }),
    votesAt: () => null,
    genesis: () => ({ network: service.known.network }) as ReturnType<NodeService['genesis']>,
    notices: () => [],
    takeNotice: async () => false,
    waits: (id) => service.waiting.has(id),
    search: () => null,
    notHere: () => null,
    *transactionsAt() {
      yield
      return []
    },
    readableTip: () => chain.length as Height,
    awaitBlock: async () => undefined,
    *block(height) {
      yield
      const proven = chain[height - 1]
      if (proven === undefined) return null
      return { ...proven, executed: [], votes: [], parts: {} as DecidedBlock['parts'] }
    },
    *query(path) {
      yield
      if (!path.startsWith('record/')) throw new BatonError('BAD_REQUEST', `the application has no path ${path}`)
      const result = '0'.repeat(64) as Hash
      return {
        path,
        height: chain.length as Height,
        result,
        value: { text: 'x' },
        proof: { key: path, value: new Uint8Array([1, 2]), state: { siblings: [] } } as unknown as AnswerProof,
      }
    },
    status: () =>
      ({
        ...QUIET_STATUS,
        node,
        cluster: 'c1',
        network: 'trade',
        role: service.role,
        height: chain.length,
      }) as unknown as NodeStatus,
    health: () => ({
      healthy: service.unhealthy === null,
      reasons: service.unhealthy === null ? [] : [{ code: service.unhealthy, why: 'said the test' }],
      warnings: [],
    }),
    readiness: () => ({ node: service.status().node, ready: !service.cutOff, why: service.cutOff ? 'cut off' : null }),
    async canStop() {
      const { node, role } = service.status()
      return {
        node,
        role,
        linked: !service.cutOff,
        canStop: !service.cutOff,
        why: service.cutOff ? 'no master' : null,
        alerts: [],
        pendingAlerts: [],
      }
    },
    isMaster: () => service.role === 'master',
    isStandby: () => service.role === 'standby',
    stale: () => (service.cutOff ? 'cut-off' : null),
    metrics: async () => 'baton_height 3\n',
  }
  return service
}

function prove(id: Hash, bytes: Uint8Array, height: number): ProvenTransaction {
  const receipt: Receipt = { id, height: height as Height, index: 0, ok: true }
  const block = {
    hash: id,
    header: { height, proposer: 'c1' },
    bytes,
    transactions: [bytes],
    credentials: [],
  } as unknown as Block
  const certificate = encodeCertificate({
    height: height as Height,
    round: 0 as Round,
    block: id,
    votes: [],
    credentials: [],
  })
  const proof = {} as ProvenTransaction['proof']
  return {
    id,
    height: height as Height,
    index: 0,
    bytes,
    receipt,
    receiptBytes: bytes,
    proof,
    block,
    certificate,
    result: id,
    evidence: null,
  }
}
