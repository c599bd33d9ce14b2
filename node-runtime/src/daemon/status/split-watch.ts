/** Asks the control plane about a split. From its own links, a node cannot tell whether the nodes that it misses run beyond a cut, or are gone. */
import type { Instant } from '@baton/shared/base/ids'
import type { Split } from '@baton/shared/wire/split'

export interface SplitWatchPorts {
  /** `quorum`: this node reaches too few masters. `site`: it reaches enough, but no node of some site. */
  readonly missing: () => 'quorum' | 'site' | null
  /** Must end within a few seconds. Undefined, or a rejection: the control plane is out of reach. */
  readonly ask: () => Promise<Split | null | undefined>
  readonly now: () => Instant
}

interface Trouble {
  readonly missing: 'quorum' | 'site'
  pauseMs: number
  dueAt: number
  /** The last answer, and what counts of it. */
  last?: Split | null | undefined
  told?: Split | null | undefined
}

const LOOK_MS = 500
/** Each question is billed. So a node that has a quorum doubles its pause: the other site may be down for weeks. */
const PAUSE_MS = { least: 1_000, quorum: 2_000, site: 30_000 }

export class SplitWatch {
  readonly #ports: SplitWatchPorts
  #timer: NodeJS.Timeout | null = null
  #isAsking = false
  /** Replaced whenever something else is missing, so that an answer about an earlier state does not count. */
  #trouble: Trouble | null = null

  constructor(ports: SplitWatchPorts) {
    this.#ports = ports
  }

  start(): void {
    this.#timer ??= setInterval(() => void this.look(), LOOK_MS)
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  /** Null: the control plane sees no split. Undefined: it was not asked, or has not answered the last question. */
  told(): Split | null | undefined {
    return this.#trouble?.missing === this.#ports.missing() ? this.#trouble.told : undefined
  }

  /** Never rejects. */
  async look(): Promise<void> {
    const { ask, now } = this.#ports
    const missing = this.#ports.missing()
    if (missing !== (this.#trouble?.missing ?? null)) {
      // The pause gives the other nodes time to report.
      this.#trouble = missing && { missing, pauseMs: PAUSE_MS.least, dueAt: now() + PAUSE_MS.least }
    }
    const trouble = this.#trouble
    if (trouble === null || this.#isAsking || now() < trouble.dueAt) return
    this.#isAsking = true
    const answer = await ask().catch(() => undefined)
    trouble.told = counts(answer, trouble) ? answer : undefined
    trouble.last = answer
    this.#isAsking = false
    trouble.dueAt = now() + trouble.pauseMs
    trouble.pauseMs = Math.min(2 * trouble.pauseMs, PAUSE_MS[trouble.missing])
  }
}

function counts(answer: Split | null | undefined, { missing, last }: Trouble): boolean {
  // A node with a quorum asks seldom, and sees for itself when the chain stalls.
  if (missing === 'site') return !answer || answer.state === 'continues'
  // While links close one after the other, no side seems to be whole.
  return answer?.state !== 'stops' || last?.state === 'stops'
}
