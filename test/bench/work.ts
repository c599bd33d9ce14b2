/**
 * Searches for the transaction and the block that cost a node most: for each kind of heavy transaction, the largest that the limit of work allows. The
 * times are those of the main thread, with the real database.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { finish } from '@baton/shared/base/long-work'
import { objectionTo, Trial } from '@baton/shared/core/chain/blocks/trial'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { executeBlock } from '@baton/shared/core/chain/execution/execute-block'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import type { CommitCertificate, SignedTransaction } from '@baton/shared/core/chain/types'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { openSqliteStore, type SqliteStore } from '../../node-runtime/src/daemon/store/sqlite-store.ts'
import { ageing, HEAVY } from '../support/heavy-transactions.ts'
import { buildProposal } from '../support/unpaused.ts'
import {
  bundle,
  CLUSTERS,
  certificateFor,
  FIRST_MASTERS,
  FOUNDING,
  ORIGIN,
  OWNERS,
} from '../unit/ledger/ledger-network.ts'

export interface WorkFigures {
  readonly kind: string
  readonly actions: number
  readonly work: number
  /** Medians: the execution with its writes, of one such transaction and of a block full of them; the trial of that block on a master. */
  readonly transactionMs: number
  readonly blockMs: number
  readonly trialMs: number
}

const RUNS = 5

export function measureWork(kinds: readonly string[] = Object.keys(HEAVY)): readonly WorkFigures[] {
  return kinds.map((kind) => {
    const folder = mkdtempSync(join(tmpdir(), 'baton-work-'))
    const store = openSqliteStore({ folder })
    try {
      return measure(kind, store)
    } finally {
      store.close()
      rmSync(folder, { recursive: true })
    }
  })
}

function measure(kind: string, store: SqliteStore): WorkFigures {
  const { application, age } = ageing(new RecordsAndTransfers({ ...FOUNDING, rules: 4 }))
  const context = { hash: sha256, reader: store, application }
  let chain = genesisChain(sha256, { members: ORIGIN.members, application, rules: 4 })
  let lastCommit: CommitCertificate | null = null
  const signed = (sender: PublicKey, actions: readonly OwnedAction[]) =>
    bundle(sender, actions, { until: (chain.tip.height + 10) as Height })
  function execute(transactions: readonly SignedTransaction[]) {
    const input = { proposer: CLUSTERS[0]!, time: 0, transactions, masterships: FIRST_MASTERS, lastCommit }
    const proposal = buildProposal(chain, input, context)
    lastCommit = certificateFor(proposal.block)
    const executed = executeBlock(chain, { ...proposal, certificate: encodeCertificate(lastCommit) }, context)
    store.apply(executed.writes)
    store.commitWithoutSync()
    chain = executed.chain
    return executed.receipts
  }
  const heavy = HEAVY[kind]!({
    owner: OWNERS[0]!,
    age,
    turns: 4 * RUNS,
    send(sender, actions) {
      const [receipt] = execute([signed(sender, actions)])
      if (!receipt!.ok) throw new Error(`${kind}: ${receipt!.why}`)
      return receipt!.id
    },
  })

  let turn = 100
  const next = (count: number) => signed(heavy.sender, heavy.actions(count, turn++))
  const trial = () => Trial.of(chain, 0, context)!
  function workOf(count: number): number {
    const one = trial()
    try {
      one.take(next(count))
    } catch {
      // It has more bytes than a transaction may have.
      return Number.POSITIVE_INFINITY
    }
    return one.work
  }
  let actions = 1
  for (let step = 512; step >= 1; step /= 2) if (workOf(actions + step) < LIMITS.transactionWork) actions += step
  const work = workOf(actions)
  /** Its last transaction takes what the others leave. */
  function fullBlock(): readonly SignedTransaction[] {
    const left = Math.floor((0.98 * actions * (LIMITS.blockWork % work)) / work)
    const block = Array.from({ length: Math.floor(LIMITS.blockWork / work) }, () => next(actions))
    return left > 0 ? [...block, next(left)] : block
  }
  return {
    kind,
    actions,
    work,
    transactionMs: medianMs(() => [next(actions)], execute),
    blockMs: medianMs(fullBlock, execute),
    trialMs: medianMs(fullBlock, (block) => finish(objectionTo(trial(), block))),
  }
}

function medianMs<Input>(prepare: () => Input, run: (input: Input) => unknown): number {
  const times = Array.from({ length: RUNS }, () => {
    const input = prepare()
    const before = process.threadCpuUsage()
    run(input)
    const { user, system } = process.threadCpuUsage(before)
    return (user + system) / 1_000
  })
  return Math.round(times.sort((a, b) => a - b)[RUNS >> 1]!)
}
