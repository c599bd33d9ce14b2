/** SG4, SG6: tells a CometBFT process that is slow, or waits for its chain, from one that hangs or has halted. */
import type { RoundTime } from './round-time.ts'

/** What a look at a process without a new block shows. */
export type Symptom =
  /** It waits for its chain, fetches blocks, or starts. None of this has a limit: a migration may take hours. */
  | 'none'
  /** It accepts connections, and does not answer. */
  | 'silent'
  /** Its consensus does not answer, as during the execution of a block. */
  | 'busy'
  /** Its peers have the next block. */
  | 'outrun'
  /** Its consensus has ended in the execution of a block. */
  | 'halted'

const ROUND_MS_MIN = 2_000
/** How long a block may execute. */
const PATIENCE = { rounds: 3, msMin: 20_000 } as const
/** A node that has executed a slow block needs a moment to get the blocks that it has missed. */
const CATCH_UP_MS = 1_000
const FRESH = { rounds: 2, msMin: 10_000 } as const
const HALTED_MS = 1_000
const RESTART_MS_MAX = 600_000
/** When the whole chain stops, the standbys must notice it first: otherwise the master hands over to one of them. A look at a busy process takes longer. */
const MASTER_LATER_MS = { halted: 1_500, busy: 6_000 } as const

export class Standstill {
  readonly #now: () => number
  time: RoundTime
  #symptom: Symptom = 'none'
  #since: number
  /** The last new block, or request for a signature. */
  #activeAt: number
  #round = 0
  /** The height of the last request, if that was refused. CometBFT does not ask again before the next round or height. */
  #refusedAt: number | null = null
  /** Since the last new block. */
  #restarts = 0
  /** The process was started again because it was busy. It may hang at the same place again. */
  #isSuspect = false
  #wellSince: number | null = null
  /** Since when it lacks several blocks, also if it gets new ones. */
  #trailsSince: number | null = null

  constructor(time: RoundTime, now: () => number) {
    this.time = time
    this.#now = now
    this.#since = now()
    this.#activeAt = now()
  }

  newBlock(): void {
    this.asked(0, this.#refusedAt)
    this.#restarts = 0
    this.#isSuspect = false
  }

  /** The process has asked for a signature, so its consensus runs. */
  asked(round: number, refusedAt: number | null = null): void {
    this.#refusedAt = refusedAt
    this.#round = round
    this.#activeAt = this.#now()
    this.#since = this.#now()
  }

  /** The process was given what it waited for, and gets a round to go on. */
  helped(): void {
    this.#activeAt = this.#now()
  }

  /** Whether the last request for the block after this one was refused. A chain without blocks need not begin at 1. */
  lacksSignature(decided: number): boolean {
    return this.#refusedAt !== null && (decided === 0 || this.#refusedAt === decided + 1)
  }

  shows(symptom: Symptom): void {
    if (symptom !== this.#symptom) this.#since = this.#now()
    if (symptom !== 'none') this.#wellSince = null
    this.#symptom = symptom
  }

  get hangs(): boolean {
    return this.#symptom !== 'none' && (this.#symptom !== 'outrun' || this.lastedMs >= this.roundMs)
  }

  get lastedMs(): number {
    return this.#now() - this.#since
  }

  get roundMs(): number {
    return Math.max(ROUND_MS_MIN, this.time.firstMs + this.#round * this.time.growthMs)
  }

  /** No timeout of the chain explains any more that nothing happens. */
  get hasStalled(): boolean {
    return this.#symptom === 'none' && this.#now() - this.#activeAt >= this.roundMs
  }

  /** Whether a process that is busy or has halted still counts as it did before. */
  isExcused(isMaster: boolean): boolean {
    const ms = this.#symptom === 'busy' && !this.#isSuspect ? this.#patienceMs() : 0
    return this.lastedMs < ms + this.#laterMs(isMaster)
  }

  /** Whether a block of this age can be the last one of a chain that moves. A block has the date of the votes for the block before. */
  isFresh(ageMs: number): boolean {
    return Math.abs(ageMs) < Math.max(FRESH.msMin, FRESH.rounds * this.time.firstMs)
  }

  /** Whether a process that is outrun still counts as it did before. Some peer has each block a moment earlier, which must not cause a switch. */
  mayLack(blocks: number): boolean {
    this.#trailsSince = blocks > 1 ? (this.#trailsSince ?? this.#now()) : null
    if (this.#trailsSince === null) return this.lastedMs < this.roundMs
    return this.lastedMs < CATCH_UP_MS && this.#now() - this.#trailsSince < this.roundMs
  }

  /** Told when the process is in step. After a hang, it must stay so for a round, or get a new block. */
  isTrusted(): boolean {
    this.#trailsSince = null
    this.#wellSince ??= this.#now()
    if (this.#now() - this.#wellSince >= this.roundMs) this.#isSuspect = false
    return !this.#isSuspect
  }

  /** The symptom for which the process is to start again now, or null. Each restart without a new block doubles the wait. */
  takeRestart(isMaster: boolean): Exclude<Symptom, 'none'> | null {
    const symptom = this.#symptom
    if (symptom === 'none') return null
    const firstMs = symptom === 'halted' ? HALTED_MS : this.#patienceMs() * (symptom === 'busy' ? 2 : 1)
    const waitMs = Math.max(firstMs, Math.min(firstMs * 2 ** this.#restarts, RESTART_MS_MAX))
    if (this.lastedMs < waitMs + this.#laterMs(isMaster)) return null
    this.#restarts += 1
    this.#isSuspect = symptom === 'busy'
    this.#since = this.#now()
    return symptom
  }

  #patienceMs(): number {
    return Math.max(PATIENCE.msMin, PATIENCE.rounds * this.roundMs)
  }

  #laterMs(isMaster: boolean): number {
    return isMaster && (this.#symptom === 'halted' || this.#symptom === 'busy') ? MASTER_LATER_MS[this.#symptom] : 0
  }
}

/**
 * The height that the chain works on; 0 without claims. A peer can claim any height, so a node with a fresh block believes what half of its peers have
 * reached. Otherwise it believes the furthest: the others may hang as it does, or be the other nodes of its cluster.
 */
export function estimatePeerHeight(claimed: readonly number[], hasFreshBlock: boolean): number {
  const sorted = claimed.toSorted((a, b) => a - b)
  return sorted.at(hasFreshBlock ? Math.floor(sorted.length / 2) : -1) ?? 0
}
