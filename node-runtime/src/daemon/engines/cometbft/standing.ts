/** SG8: reads from a CometBFT node how its chain moves, and whether the validator is in it. What it could not read just now, it does not tell. */
import {
  CHAIN_ID_CHARACTERS,
  type ChainReport,
  RESULT_CHARACTERS,
  type Standing,
} from '@baton/shared/formats/engine-report'
import { Message } from './fields.ts'
import { stalledAfterMs } from './round-time.ts'
import {
  awaitsTransactions,
  type ChainStatus,
  commitAt,
  evidenceAt,
  isInSet,
  type Misconduct,
  resultOf,
  statusOf,
  storedValue,
} from './rpc.ts'

/** Blocks that are counted, and that a node reads at most after a pause. */
const BLOCKS_KEPT = 100

export interface StandingPorts {
  readonly url: string
  /** Of the validator, in hex. */
  readonly address: string
  /** The blocks of a node that is behind say nothing about the chain of now. */
  readonly isInStep: () => boolean
  /** All timeouts of a first round. */
  readonly roundMs: () => number
  readonly evidence: (misconduct: Misconduct, isOwn: boolean) => void
}

const LOOK_MS = 1_000
/** Longer than a look that waits in vain for a busy application. */
const FRESH_MS = 8_000
/** Keys in the store `staking` of the Cosmos SDK, and the field of a validator there. */
const STAKING = { validator: 0x21, operatorByConsensusAddress: 0x22, jailedField: 3 } as const

export class StandingWatch {
  readonly #ports: StandingPorts
  #blocks: RecentBlocks
  /** What the node last told. */
  #told: ChainStatus | null = null
  #timer: NodeJS.Timeout | null = null
  /** When the node last told its height. */
  #answeredAt = Number.NEGATIVE_INFINITY
  #executed: Pick<ChainReport, 'height' | 'result'> | null = null
  #seen:
    | (Omit<Standing, 'lastBlockMsAgo'> & Pick<ChainReport, 'blocks' | 'missed'> & { readonly movedAt: number })
    | null = null

  constructor(ports: StandingPorts) {
    this.#ports = ports
    this.#blocks = new RecentBlocks(ports.url, ports.address, ports.evidence)
  }

  start(): void {
    this.#timer = setTimeout(async () => {
      await this.look()
      if (this.#timer !== null) this.start()
    }, LOOK_MS)
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  /** Undefined for a block that has not been read. */
  hasVote(height: number): boolean | undefined {
    return this.#blocks.hasVote(height)
  }

  lastVote(): number {
    return this.#blocks.lastVote
  }

  report(): Omit<ChainReport, 'signed'> | null {
    const now = performance.now()
    if (this.#executed === null || now - this.#answeredAt >= FRESH_MS) return null
    const { evidence, accusedAt } = this.#blocks.summary()
    const known = { ...this.#executed, evidence, accusedAt }
    if (this.#seen === null || !this.#ports.isInStep()) return { ...known, blocks: 0, missed: 0 }
    const { blocks, missed, movedAt, ...standing } = this.#seen
    return { ...known, blocks, missed, standing: { ...standing, lastBlockMsAgo: Math.round(now - movedAt) } }
  }

  async look(): Promise<void> {
    const { url, isInStep } = this.#ports
    const askedAt = performance.now()
    const status = await statusOf(url).catch(() => null)
    if (status !== null) this.#follow(status)
    this.#seen = status !== null && isInStep() ? await this.#read(status).catch(() => null) : null
    this.#answeredAt = status === null ? Number.NEGATIVE_INFINITY : askedAt
    if (status === null || this.#executed?.height === status.height) return
    // The application does not answer while it executes a block. Its last result is then still the last.
    const executed = await resultOf(url).catch(() => this.#executed)
    this.#executed = executed && { ...executed, result: executed.result.slice(0, RESULT_CHARACTERS) }
  }

  /** SG11: the blocks of another chain say nothing about this one. Neither do those from before a rollback. */
  #follow(status: ChainStatus): void {
    const { url, address, evidence } = this.#ports
    const before = this.#told ?? status
    this.#told = status
    if (status.chain === before.chain && status.height >= before.height) return
    this.#blocks = new RecentBlocks(url, address, evidence)
    this.#seen = null
    this.#executed = null
  }

  async #read({ chain, earliest, height, date }: ChainStatus) {
    const before = this.#seen
    const isSame = before?.height === height
    // The date of a block comes from other clocks, so it counts only for a block that was there before the first look. Without a block, it is 1970.
    const ageMs = before === null && height > 0 ? Math.max(0, Date.now() - date) || 0 : 0
    const movedAt = isSame ? before.movedAt : performance.now() - ageMs
    // The last block may still get votes.
    await this.#blocks.read(earliest, height - 1)
    const { blocks, missed } = this.#blocks.summary()
    const missedInRow = this.#blocks.missedInRow()
    const membership = isSame ? before.membership : missedInRow === 0 ? 'in' : await this.#membership()
    const stalled = await this.#hasStalled(performance.now() - movedAt)
    if (stalled === null) return null
    return {
      id: chain.slice(0, CHAIN_ID_CHARACTERS),
      height,
      movedAt,
      stalled,
      blocks,
      missed,
      missedInRow,
      membership,
    }
  }

  /** Null when the process cannot tell yet. */
  async #hasStalled(stillMs: number): Promise<boolean | null> {
    const { url, roundMs } = this.#ports
    if (stillMs < stalledAfterMs(roundMs())) return false
    const isIdle = await awaitsTransactions(url).catch(() => false)
    return isIdle === null ? null : !isIdle
  }

  async #membership(): Promise<Standing['membership']> {
    const { url, address } = this.#ports
    if (await isInSet(url, address)) return 'in'
    return (await isJailed(url, address).catch(() => false)) ? 'jailed' : 'out'
  }
}

/** Reads the store itself: the queries of the modules need the chain's own prefix of addresses. */
async function isJailed(url: string, address: string): Promise<boolean> {
  const valueAt = (prefix: number, key: Buffer) =>
    storedValue(url, 'staking', Buffer.concat([Buffer.of(prefix, key.length), key]))
  const operator = await valueAt(STAKING.operatorByConsensusAddress, Buffer.from(address, 'hex'))
  if (operator.length === 0) return false
  return new Message(await valueAt(STAKING.validator, operator)).integer(STAKING.jailedField) === 1
}

/** What the last blocks of the chain say about this validator. Every node reads them, so that a switch leaves no gap. */
class RecentBlocks {
  readonly #url: string
  readonly #address: string
  readonly #found: (misconduct: Misconduct, isOwn: boolean) => void
  /** Whether each block has the vote of the validator, oldest first. */
  readonly #voted = new Map<number, boolean>()
  #height = 0
  #evidence = 0
  #accusedAt: number | null = null
  /** The last height that has been read and has the vote of the validator. */
  lastVote = 0

  constructor(url: string, address: string, found: (misconduct: Misconduct, isOwn: boolean) => void) {
    this.#url = url
    this.#address = address
    this.#found = found
  }

  /** Reads on, among the blocks from `earliest` to `last`. @throws Error when the node does not answer */
  async read(earliest: number, last: number): Promise<void> {
    const first = Math.max(this.#height + 1, earliest, last - BLOCKS_KEPT + 1)
    for (const height of this.#voted.keys()) if (height <= last - BLOCKS_KEPT) this.#voted.delete(height)
    for (let height = first; height <= last; height++) {
      const { signers, hasEvidence } = await commitAt(this.#url, height)
      for (const misconduct of hasEvidence ? await evidenceAt(this.#url, height) : []) {
        const isOwn = misconduct.validators.includes(this.#address)
        this.#evidence += 1
        if (isOwn) this.#accusedAt = height
        this.#found(misconduct, isOwn)
      }
      this.#height = height
      this.#voted.set(height, signers.includes(this.#address))
      if (this.#voted.get(height)) this.lastVote = height
    }
  }

  /** Undefined for a block that has not been read. */
  hasVote(height: number): boolean | undefined {
    return this.#voted.get(height)
  }

  missedInRow(): number {
    return this.#voted.size - 1 - [...this.#voted.values()].lastIndexOf(true)
  }

  summary(): Pick<ChainReport, 'blocks' | 'missed' | 'evidence' | 'accusedAt'> {
    const missed = [...this.#voted.values()].filter((voted) => !voted).length
    return { blocks: this.#voted.size, missed, evidence: this.#evidence, accusedAt: this.#accusedAt }
  }
}
