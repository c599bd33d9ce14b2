/** Measures what each stage costs a master for one transaction, in µs of its thread: with the real database, without sockets. */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Epoch, Generation, Jws, NetworkId, NodeId, PublicKey, Round } from '@baton/shared/base/ids'
import { finish } from '@baton/shared/base/long-work'
import type { Result } from '@baton/shared/base/result'
import { admitTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import { lookupIn } from '@baton/shared/core/chain/blocks/check-certificate'
import { openTransactions } from '@baton/shared/core/chain/blocks/open-transactions'
import { objectionTo, Trial } from '@baton/shared/core/chain/blocks/trial'
import { validateBlock } from '@baton/shared/core/chain/blocks/validate-block'
import { type ChainState, genesisChain } from '@baton/shared/core/chain/chain'
import { decodeBlock } from '@baton/shared/core/chain/codec/block'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import { KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import type { Action, Block, CommitCertificate } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { foundingMembers } from '@baton/shared/formats/members/member-list'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { openSqliteStore, type SqliteStore } from '../../node-runtime/src/daemon/store/sqlite-store.ts'
import { buildProposal } from '../support/unpaused.ts'
import { encodeSigned } from '../support/whole-forms.ts'
import { FOUNDING } from '../unit/ledger/ledger-network.ts'
import { round } from './statistics.ts'

const NETWORK = 'bench' as NetworkId
const CLUSTERS = ['c1', 'c2', 'c3', 'c4'] as ClusterId[]
const OWNER = toBase64Url(new Uint8Array(32).fill(1)) as PublicKey
const ACCOUNTS = Array.from({ length: 200 }, (_, n) => toBase64Url(new Uint8Array(32).fill(n + 2)) as PublicKey)
const TRANSACTIONS = 30_000
const BLOCK = 500
const application = new RecordsAndTransfers({
  clusters: [{ cluster: 'c1', ownerKeys: [OWNER] } as never],
  rules: KNOWN_RULES,
})

const MASTERS = CLUSTERS.map((cluster): Mastership => {
  const token = { generation: 0 as Generation, epoch: 1 as Epoch }
  const credential = { grant: `g.g.${cluster}` as Jws, certificate: `c.c.${cluster}` as Jws }
  return { cluster, ...token, node: `${cluster}-a` as NodeId, key: OWNER, recovering: false, credential }
})

function commit({ hash, header }: Block): CommitCertificate {
  const votes = MASTERS.map(({ cluster, generation, epoch }) => {
    return { cluster, generation, epoch, signature: new Uint8Array(64) }
  })
  return { height: header.height, round: 0 as Round, block: hash, votes, credentials: [] }
}

/** µs by workload and stage. */
export type StageFigures = Readonly<Record<string, Readonly<Record<string, number>>>>

function encode(sender: PublicKey, action: Action, nonce: number): Uint8Array {
  return encodeSigned({ network: NETWORK, sender, nonce: String(nonce), action }, new Uint8Array(64).fill(7))
}

const WORKLOADS: Record<string, (n: number) => Uint8Array> = {
  // New records of about 256 B, as the demo writes them.
  records: (n) => encode(OWNER, { kind: 'put', key: `invoice/${n}`, value: 'v'.repeat(80) }, n),
  transfers: (n) => {
    const sender = n % ACCOUNTS.length
    const sequence = Math.floor(n / ACCOUNTS.length)
    const to = ACCOUNTS[(sender + 7) % ACCOUNTS.length]!
    return encode(ACCOUNTS[sender]!, { kind: 'transfer', to, amount: 1, sequence }, n)
  },
}

export function measureStages(): StageFigures {
  const inStore = (workload: string) => {
    const folder = mkdtempSync(join(tmpdir(), 'baton-stages-'))
    const store = openSqliteStore({ folder })
    try {
      return [workload, run(workload, store)] as const
    } finally {
      store.close()
      rmSync(folder, { recursive: true })
    }
  }
  // Compiles the code.
  inStore('records')
  return Object.fromEntries(Object.keys(WORKLOADS).map(inStore))
}

function run(workload: string, store: SqliteStore): StageFigures[string] {
  const transactions = Array.from({ length: TRANSACTIONS }, (_, n) => WORKLOADS[workload]!(n))
  const context = { hash: sha256, reader: store, application }
  const spent = new Map<string, number>()
  let chain: ChainState = genesisChain(sha256, {
    members: foundingMembers({ ...FOUNDING, network: NETWORK }, sha256()),
    application,
    rules: KNOWN_RULES,
  })
  let lastCommit: CommitCertificate | null = null

  const timed = <T>(stage: string, work: () => T): T => {
    const start = cpuMicroseconds()
    const done = work()
    spent.set(stage, (spent.get(stage) ?? 0) + cpuMicroseconds() - start)
    return done
  }
  const step = (received: readonly Uint8Array[]) => {
    const batch = timed('decode', () => received.map((bytes) => value(decodeSigned(sha256, bytes))))
    timed('admit', () => batch.map((signed) => admitTransaction(sha256, chain, signed, store, application)))
    const mempool = new Map(batch.map((signed) => [signed.id, signed]))
    const input = { proposer: CLUSTERS[0]!, time: 0, transactions: batch, masterships: MASTERS, lastCommit }
    const proposal = timed('propose', () => buildProposal(chain, input, context))
    const block = timed('read the block', () => value(decodeBlock(sha256, proposal.block.bytes)))
    const opened = timed('read the block', () =>
      value(openTransactions(sha256, block.transactions, (id) => mempool.get(id))),
    )
    const verified = {
      block,
      transactions: opened,
      masterships: proposal.masterships,
      certificateVerified: true,
      mastershipOf: lookupIn(),
    }
    const judged = timed('validate', () => validateBlock(chain, verified, context))
    if (!judged.ok) throw new Error(judged.why)
    timed('try', () => finish(objectionTo(Trial.of(chain, 0, context)!, opened)))
    lastCommit = commit(block)
    const certificate = encodeCertificate(lastCommit)
    const executed = timed('execute', () => executeBlock(chain, { ...verified, certificate }, context))
    timed('write rows', () => store.apply(executed.writes))
    timed('commit', () => store.commit())
    chain = executed.chain
  }
  step(ACCOUNTS.map((to, n) => encode(OWNER, { kind: 'mint', to, amount: 1_000_000 }, -1 - n)))
  spent.clear()
  for (let at = 0; at < TRANSACTIONS; at += BLOCK) step(transactions.slice(at, at + BLOCK))
  return Object.fromEntries([...spent].map(([stage, us]) => [stage, round(us / TRANSACTIONS)]))
}

/** Measures only this thread, so that other processes on the machine do not count. */
function cpuMicroseconds(): number {
  const { user, system } = process.threadCpuUsage()
  return user + system
}

function value<T>(result: Result<T>): T {
  if (!result.ok) throw new Error(result.why)
  return result.value
}
