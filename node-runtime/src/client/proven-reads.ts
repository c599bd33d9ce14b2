/** The `proven…` calls of the client: each asks one node after the other, until the answer of one can be verified from genesis. */
import type { OpenedHeader } from '@baton/shared/core/ledger/proofs/decided-header'
import type { Trust } from '@baton/shared/crypto/authority-keys'
import { BatonError } from '@baton/shared/errors'
import type { Hash, Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { QueryAnswer, Search } from '../api/node-service.ts'
import { type BlockPage, type BlockRange, rangePath } from './block-range.ts'
import type { CallOptions, CallTime } from './call-time.ts'
import type { KnownNetwork } from './known-network.ts'
import { notProven, openHeader, readHeader } from './open-header.ts'
import { type ProvenTransaction, verifyProof } from './proof.ts'
import { type ProvenAnswer, provableAnswer, provenAnswer, queryPath } from './proven-answer.ts'
import { type ProvenBlock, verifyBlock, verifyBlocks } from './proven-block.ts'
import { newestVersion, type ProvenHistory, type ProvenVersion, provenVersion } from './proven-history.ts'
import { saidByNode } from './said-masters.ts'
import { isFoundBy, type PageOptions, type ProvenPage, searchPath, type TransactionPage } from './search.ts'

/** Each costs the node as much as reading its block. */
const PROOFS_AT_ONCE = 8
const NEXT_BLOCK_PAUSE_MS = 500

/** How the client asks its nodes. */
export interface Nodes {
  timeOf(options: CallOptions | undefined): CallTime
  /** @param read converts the answer. An error that it throws counts as a failure of the node */
  get<Read = unknown>(path: string, time: CallTime, read?: (answer: unknown) => Promise<Read>): Promise<Read>
}

type Verify<Proven> = (trust: Trust, answer: unknown) => Promise<Proven>

export class ProvenReads {
  readonly #known: KnownNetwork
  readonly #nodes: Nodes

  constructor(known: KnownNetwork, nodes: Nodes) {
    this.#known = known
    this.#nodes = nodes
  }

  transaction(id: Hash, options?: CallOptions): Promise<ProvenTransaction> {
    const time = this.#nodes.timeOf(options)
    return this.#verified(`/v1/transactions/${id}`, time, (trust, answer) => verifyProof(trust, id, answer))
  }

  /** Verifies an answer that the caller already has. */
  transactionIn(answer: unknown, id: Hash, options?: CallOptions): Promise<ProvenTransaction> {
    return this.#verify(answer, this.#nodes.timeOf(options), (trust, said) => verifyProof(trust, id, said))
  }

  async transactions(search: Search, options: PageOptions & CallOptions): Promise<ProvenPage> {
    const page = await this.#nodes.get<TransactionPage>(searchPath(search, options), this.#nodes.timeOf(options))
    const proven: ProvenTransaction[] = []
    for (let at = 0; at < page.transactions.length; at += PROOFS_AT_ONCE) {
      const some = page.transactions.slice(at, at + PROOFS_AT_ONCE)
      proven.push(...(await Promise.all(some.map(({ id }) => this.transaction(id, options)))))
    }
    const other = proven.find(({ transaction }) => transaction === null || !isFoundBy(search, transaction))
    if (other !== undefined) throw notProven(`transaction ${other.id} is not what was searched for`)
    return { ...page, transactions: proven }
  }

  block(height: number, options?: CallOptions): Promise<ProvenBlock> {
    const time = this.#nodes.timeOf(options)
    return this.#verified(`/v1/blocks/${height}`, time, (trust, answer) => verifyBlock(trust, height as Height, answer))
  }

  blocks({ from, to }: BlockRange, options?: CallOptions): Promise<BlockPage<ProvenBlock>> {
    return this.#verified(rangePath({ from, to }), this.#nodes.timeOf(options), (trust, answer) =>
      verifyBlocks(trust, from as Height, answer),
    )
  }

  async history(key: string, options: CallOptions & { readonly from?: Hash }): Promise<ProvenHistory> {
    const versions: ProvenVersion[] = []
    let next = options.from ?? newestVersion(key, await this.query(`record/${key}`, options))
    while (next !== null && versions.length < LIMITS.historyVersions) {
      const id: Hash = next
      const time = this.#nodes.timeOf(options)
      const version = await this.#verified(`/v1/transactions/${id}`, time, async (trust, answer) =>
        provenVersion(key, await verifyProof(trust, id, answer), (made) => this.transaction(made, options)),
      )
      versions.push(version)
      next = version.previous
    }
    return { versions, next }
  }

  async query(path: string, options?: CallOptions): Promise<ProvenAnswer> {
    const time = this.#nodes.timeOf(options)
    const answer = await this.#nodes.get<QueryAnswer>(queryPath(path), time)
    // Before the wait: an answer without a proof never gets one.
    provableAnswer(answer)
    for (;;) {
      try {
        const { header } = await this.#header((answer.height + 1) as Height, time)
        return provenAnswer(answer, header.result)
      } catch (error) {
        const isEarly = error instanceof BatonError && error.code === 'NOT_FOUND'
        if (!isEarly || !(await time.pause(NEXT_BLOCK_PAUSE_MS))) throw error
      }
    }
  }

  #header(height: Height, time: CallTime): Promise<OpenedHeader> {
    return this.#verified(`/v1/blocks/${height}/header`, time, async (trust, answer) => {
      const opened = await openHeader(trust, readHeader(answer))
      if (opened.header.height !== height) throw notProven(`it has the header of height ${opened.header.height}`)
      return opened
    })
  }

  async #verified<Proven>(path: string, time: CallTime, verify: Verify<Proven>): Promise<Proven> {
    this.#trust()
    return this.#nodes.get(path, time, (answer) => this.#verify(answer, time, verify))
  }

  async #verify<Proven>(answer: unknown, time: CallTime, verify: Verify<Proven>): Promise<Proven> {
    try {
      return await verify(this.#trust(), answer)
    } catch (error) {
      // Keys may have been replaced since genesis by notices that this client does not know yet (ID1).
      const said = await this.#nodes.get('/v1/masters', time.forOneAttempt()).catch(() => null)
      if (said === null || !(await this.#known.learnNotices(saidByNode(said).notices))) throw error
      return verify(this.#trust(), answer)
    }
  }

  #trust(): Trust {
    const { trust } = this.#known
    if (trust !== null) return trust
    throw new BatonError('BAD_REQUEST', 'a proof can only be verified with the genesis document', {
      remedy: 'give `genesis` to the client',
    })
  }
}
