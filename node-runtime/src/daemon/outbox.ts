/** Carries out the outputs of the node's machine. The driver calls it in the order of base/step.ts. */

import type { Signer } from '@baton/shared/base/crypto/signing'
import type { Credential, Instant, NetworkId, Token, UnixMs } from '@baton/shared/base/ids'
import { NO_FACTS } from '@baton/shared/core/node/facts'
import type { NodeSend, UnsignedAct, VerifiedGrant } from '@baton/shared/core/node/io'
import { proposedBytes } from '@baton/shared/core/node/peers/traffic'
import type { NodeState } from '@baton/shared/core/node/state'
import { proposalSignBytes, voteSignBytes } from '@baton/shared/formats/votes/codec'
import { signStatement } from '@baton/shared/trust/statements'
import type { PeerLinks } from '@baton/shared/wire/peer-links'
import type { Metrics } from '../platform/metrics/metrics.ts'
import type { BlockFiller } from './chain/transactions/block-filler.ts'
import type { CertifyingBlock } from './chain/transactions/certifying-block.ts'
import type { Gossip } from './chain/transactions/gossip.ts'
import type { Mempool } from './chain/transactions/mempool.ts'
import type { Submissions } from './chain/transactions/submissions.ts'
import type { BlockVerifier } from './chain/verification/block-verifier.ts'
import type { Credentials } from './chain/verification/credentials.ts'
import type { Driver } from './driver.ts'
import type { PeerInbox } from './links/peer-inbox.ts'
import type { PeerWire } from './links/peer-wire.ts'
import type { Arbiter } from './mastership/authority/arbiter.ts'
import type { ResultReporter } from './mastership/authority/result-reporter.ts'
import type { EnginePart } from './parts/engine.ts'
import { waitOf } from './status/wait.ts'

export interface OutboxPorts {
  readonly state: () => NodeState
  readonly now: () => Instant
  readonly network: NetworkId
  readonly privateKey: Parameters<typeof signStatement>[2]
  readonly links: PeerLinks
  readonly wire: PeerWire
  readonly arbiter: Arbiter
  readonly signer: Signer
  readonly blocks: BlockVerifier
  readonly credentials: Credentials
  readonly mempool: Mempool
  readonly filler: BlockFiller
  readonly certifying: CertifyingBlock
  readonly gossip: Gossip
  readonly submissions: Submissions
  readonly inbox: PeerInbox
  /** The date of a block that this node proposes. */
  readonly blockTime: () => UnixMs
  readonly metrics: Pick<Metrics, 'add'>
  readonly results: ResultReporter
  readonly engine: () => Pick<EnginePart, 'take'> | null
  /** False while the node takes the state of the chain instead (LE20). */
  readonly fetchesBlocks: () => boolean
}

export class Outbox {
  readonly #ports: OutboxPorts

  constructor(ports: OutboxPorts) {
    this.#ports = ports
  }

  perform(send: NodeSend, driver: Driver): void {
    const { arbiter, mempool, filler, gossip, submissions, inbox, results, blockTime, links, state, network, engine } =
      this.#ports
    switch (send.kind) {
      case 'self':
        driver.enqueue(send.input)
        return
      case 'peer':
        if (send.message.t === 'getBlocks' && !this.#ports.fetchesBlocks()) return
        this.#ports.wire.send(send.to, send.message)
        return
      case 'probe':
        void links.probe(send.peer).then((result) => driver.enqueue({ kind: 'probed', peer: send.peer, result }))
        return
      case 'report':
        arbiter.report({ ...send.message, waits: waitOf(state(), this.#ports.now()) ?? undefined })
        return
      case 'answerChallenge':
        arbiter.answerChallenge(send.challenge)
        return
      case 'confirm':
        void arbiter.confirm(send.message.token)
        return
      case 'claim':
        void arbiter.claim(send.request, send.claim)
        return
      case 'reshape': {
        const { cluster, node } = state().config.election
        const { token, syncSet, version } = send
        void arbiter.reshape({ network, cluster, ...token, version, node, syncSet })
        return
      }
      case 'recovered':
        void arbiter.recovered(send.token, send.by)
        return
      case 'verified':
        void arbiter.verified(send.token, send.height)
        return
      case 'signResignation':
        void this.#signResignation(send, driver)
        return
      case 'sign':
        this.#sign(send.token, send.act, driver)
        gossip.flush()
        return
      case 'getTransactions': {
        const { height, round } = send
        filler.fill(round, () =>
          driver.enqueue({
            kind: 'transactions',
            height,
            round,
            transactions: mempool.next(
              height,
              proposedBytes(state(), (node) => links.windowBytes(node)),
            ),
            time: blockTime(),
          }),
        )
        return
      }
      case 'verifyCertificate':
        void this.#verifyCertificate(send, driver)
        return
      case 'verifyCredentials':
        void this.#verifyCredentials(send, driver)
        return
      case 'heightStarted':
        if (mempool.size > 0) driver.enqueue({ kind: 'work' })
        this.#ports.certifying.heightStarted()
        gossip.flush()
        return
      case 'executed': {
        const { height } = send.block.header
        this.#count(send.receipts)
        mempool.remove(send.receipts.map(({ id }) => id))
        submissions.executed(height, send.receipts)
        inbox.heightExecuted()
        return
      }
      case 'result':
        results.take(send.entry, send.missed)
        return
      case 'heldHeight':
        submissions.held(send.height)
        return
      case 'signature':
      case 'notSigned':
        engine()?.take(send)
        return
      case 'mastership':
        engine()?.take(send)
        if (!send.master) mempool.clear()
        submissions.mastershipChanged()
        return
    }
  }

  #count(receipts: Extract<NodeSend, { kind: 'executed' }>['receipts']): void {
    const failed = receipts.filter(({ ok }) => !ok).length
    const { metrics } = this.#ports
    metrics.add('baton_transactions_total', receipts.length - failed, { result: 'ok' })
    metrics.add('baton_transactions_total', failed, { result: 'failed' })
  }

  /** GU2: the log entry of this act is held. The signature is made in the iteration in which the act is released. */
  #sign(token: Token, act: UnsignedAct, driver: Driver): void {
    const { signer, network, blocks } = this.#ports
    if (act.kind === 'vote') {
      const vote = { ...act.vote, signature: signer.sign(voteSignBytes(network, act.vote)) }
      if (vote.type === 'precommit') blocks.signed(vote, signer.publicKey)
      driver.enqueue({ kind: 'signed', token, signed: { kind: 'vote', vote } })
      return
    }
    const signature = signer.sign(proposalSignBytes(network, act.proposal))
    driver.enqueue({ kind: 'signed', token, signed: { kind: 'proposal', proposal: { ...act.proposal, signature } } })
  }

  async #signResignation(
    { resignation }: Extract<NodeSend, { kind: 'signResignation' }>,
    driver: Driver,
  ): Promise<void> {
    const signed = await signStatement('resignation', resignation, this.#ports.privateKey)
    const { generation, epoch } = resignation
    driver.enqueue({ kind: 'resignationSigned', token: { generation, epoch }, resignation: signed })
  }

  async #verifyCertificate(
    { block, certificate }: Extract<NodeSend, { kind: 'verifyCertificate' }>,
    driver: Driver,
  ): Promise<void> {
    const { blocks, state } = this.#ports
    const { height } = block.header
    const facts = await blocks.decided(block, certificate, state().chain.nextTokens)
    driver.enqueue(
      facts.ok
        ? { kind: 'certified', height, block: block.hash, ok: true, why: '', facts: facts.value }
        : { kind: 'certified', height, block: block.hash, ok: false, why: facts.why, facts: NO_FACTS },
    )
  }

  async #verifyCredentials(
    { credentials }: Extract<NodeSend, { kind: 'verifyCredentials' }>,
    driver: Driver,
  ): Promise<void> {
    const grants: VerifiedGrant[] = []
    const wrong: Credential[] = []
    for (const credential of credentials) {
      const verified = await this.#ports.credentials.verify(credential)
      if (verified.ok) grants.push(verified.value)
      else wrong.push(credential)
    }
    // Wrong credentials are reported after the valid ones: a height that waited for both then begins with everything that is known.
    if (grants.length > 0) driver.enqueue({ kind: 'granted', from: null, grants })
    if (wrong.length > 0) driver.enqueue({ kind: 'unverifiable', credentials: wrong })
  }
}
