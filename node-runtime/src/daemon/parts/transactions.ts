/** Transactions of clients, from their arrival until they are answered. */
import { sha256 } from '@baton/shared/crypto/hash-node'
import { ed25519Verifier } from '../../adapters/verifier/verifier.ts'
import { ClientTurns } from '../../api/client-turns.ts'
import { foreignMasters } from '../status/known-masters.ts'
import { BlockFiller } from '../transactions/block-filler.ts'
import { Gossip, nextProposer } from '../transactions/gossip.ts'
import { Mempool } from '../transactions/mempool.ts'
import { Submissions } from '../transactions/submissions.ts'
import type { NodeParts } from './parts.ts'

export interface TransactionPart {
  readonly mempool: Mempool
  readonly filler: BlockFiller
  readonly gossip: Gossip
  readonly submissions: Submissions
  /** The share of the thread that clients get. */
  readonly turns: ClientTurns
  readonly verifier: ReturnType<typeof ed25519Verifier>
  stop(): void
}

export function transactionPart(node: NodeParts): TransactionPart {
  const { store, application, core, config } = node.base
  const mempool = new Mempool()
  const filler = new BlockFiller(mempool, core.timeouts.proposeMs, config.gatherMs)
  const turns = new ClientTurns()
  const verifier = ed25519Verifier()
  const gossip = new Gossip({
    masters: () => foreignMasters(node.state()),
    proposer: () => nextProposer(node.state()),
    mempool,
    send: (to, message) => node.machine.outbox.sendIfRoom(to, message),
  })
  const submissions = new Submissions({
    state: node.state,
    reader: store,
    application,
    hash: sha256,
    verifier,
    mempool,
    send: (to, message) => node.peers.wire.send(to, message),
    spread: (signed) => gossip.spread(signed),
    hasWork() {
      filler.arrived()
      node.enqueue({ kind: 'work' })
    },
    chainStands: () => node.status.chain.progress().stands?.why ?? null,
    turns,
  })
  return {
    mempool,
    filler,
    gossip,
    submissions,
    turns,
    verifier,
    stop() {
      filler.stop()
      gossip.stop()
      submissions.stop()
    },
  }
}
