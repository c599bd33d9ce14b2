/** Transactions of clients, from their arrival until they are answered. */

import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import { sha256 } from '@baton/shared/crypto/hash-node'
import { ed25519Verifier } from '../../adapters/verifier/verifier.ts'
import type { TransactionService } from '../../api/node-service.ts'
import { TimeSlices } from '../../api/time-slices.ts'
import type { PeerWire } from '../peers/peer-wire.ts'
import { foreignMasters } from '../status/known-masters.ts'
import { BlockFiller } from '../transactions/block-filler.ts'
import { Gossip, type GossipPorts, nextProposer } from '../transactions/gossip.ts'
import { Mempool } from '../transactions/mempool.ts'
import { Submissions } from '../transactions/submissions.ts'
import { transactionService } from '../transactions/transaction-service.ts'
import type { Base } from './base.ts'

export interface TransactionPart {
  readonly mempool: Mempool
  readonly filler: BlockFiller
  readonly gossip: Gossip
  readonly submissions: Submissions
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
}

export function transactionPart(base: Base, needs: TransactionNeeds): TransactionPart {
  const { store, application, core, config, clock, metrics } = base
  const { state, enqueue, send, hasRoom, whyStalled } = needs
  const mempool = new Mempool()
  const filler = new BlockFiller(mempool, core.timeouts.proposeMs, config.gatherMs)
  const slices = new TimeSlices()
  const verifier = ed25519Verifier()
  const gossip = new Gossip({
    masters: () => foreignMasters(state()),
    proposer: () => nextProposer(state()),
    mempool,
    send,
    hasRoom,
  })
  const submissions = new Submissions({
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
  return {
    mempool,
    filler,
    gossip,
    submissions,
    service: transactionService({ submissions, mempool, metrics, now: clock.now }),
    slices,
    verifier,
    stop() {
      filler.stop()
      gossip.stop()
      submissions.stop()
    },
  }
}
