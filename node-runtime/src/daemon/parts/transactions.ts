/** Transactions of clients, from their arrival until they are answered. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { storedState } from '@baton/shared/core/chain/execution/block-state'
import { certifiedParts } from '@baton/shared/core/chain/proofs/queries'
import type { NodeInput } from '@baton/shared/core/node/io'
import { votingMasters } from '@baton/shared/core/node/peers/masters'
import type { NodeState } from '@baton/shared/core/node/state'
import type { TransactionService } from '../../api/node-service.ts'
import { TimeSlices } from '../../api/time-slices.ts'
import { mempoolDemands } from '../chain/application/load.ts'
import { Activation } from '../chain/transactions/activation.ts'
import { BlockFiller } from '../chain/transactions/block-filler.ts'
import { CertifyingBlock } from '../chain/transactions/certifying-block.ts'
import { Gossip, type GossipPorts, nextProposer } from '../chain/transactions/gossip.ts'
import { Mempool } from '../chain/transactions/mempool.ts'
import { Submissions } from '../chain/transactions/submissions.ts'
import { transactionService } from '../chain/transactions/transaction-service.ts'
import { nodeSigner } from '../chain/verifier/signer.ts'
import { ed25519Verifier } from '../chain/verifier/verifier.ts'
import type { PeerWire } from '../links/peer-wire.ts'
import type { Base } from './base.ts'

export interface TransactionPart {
  readonly mempool: Mempool
  readonly filler: BlockFiller
  readonly certifying: CertifyingBlock
  readonly gossip: Gossip
  readonly submissions: Submissions
  readonly activation: Activation
  /** For the API. */
  readonly service: TransactionService
  /** The share of the thread that clients get. */
  readonly slices: TimeSlices
  readonly verifier: ReturnType<typeof ed25519Verifier>
  stop(): void
}

export interface TransactionNeeds {
  readonly state: () => NodeState
  readonly enqueue: (input: NodeInput) => void
  readonly send: PeerWire['send']
  readonly hasRoom: GossipPorts['hasRoom']
  /** Why the chain has stalled, or null. */
  readonly whyStalled: () => string | null
  readonly clientWaited: (ms: number) => void
}

export function transactionPart(base: Base, needs: TransactionNeeds): TransactionPart {
  const { store, application, config, clock, metrics } = base
  const { state, enqueue, send, hasRoom, whyStalled } = needs
  const mempool = new Mempool(mempoolDemands(application, config.genesis, () => storedState(store, state().chain)))
  const filler = new BlockFiller(mempool, () => state().config.timeouts.proposeMs, config.gatherMs)
  const certifying = new CertifyingBlock(
    () => state().chain.tip.height > 0 && certifiedParts(sha256, store, state().chain) === null,
    () => state().chain.nextTokens.announces !== null,
    () => enqueue({ kind: 'work' }),
  )
  const slices = new TimeSlices(base.reached)
  const verifier = ed25519Verifier()
  const gossip = new Gossip({
    masters: () => votingMasters(state()).map(({ node }) => node),
    proposer: () => nextProposer(state()),
    mempool,
    send,
    hasRoom,
  })
  const submissions = new Submissions({
    reached: base.reached,
    state,
    reader: store,
    application,
    hash: sha256,
    verifier,
    mempool,
    send,
    spread: (signed) => gossip.spread(signed),
    hasWork() {
      filler.arrived()
      enqueue({ kind: 'work' })
    },
    whyStalled,
    slices,
  })
  const activation = new Activation({
    state,
    signer: nodeSigner(base.identity.keys),
    submissions,
    note: (why) => base.work.note('activation', why),
  })
  return {
    mempool,
    filler,
    certifying,
    gossip,
    submissions,
    activation,
    service: transactionService({ submissions, mempool, metrics, now: clock.now, waited: needs.clientWaited }),
    slices,
    verifier,
    stop() {
      activation.stop()
      filler.stop()
      certifying.stop()
      gossip.stop()
      submissions.stop()
    },
  }
}
