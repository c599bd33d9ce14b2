/**
 * Runs the core without a defect, with each seed on which a mutant has broken something. A seed that breaks here too says nothing
 * about the defect, so it is skipped and reported.
 */
import type { Pool } from '../jobs/pool.ts'
import type { Task } from '../jobs/task.ts'

export interface BaselineReport {
  /** Number of seeds run without a defect. */
  readonly seeds: number
  /** Seeds that break without a defect, and what broke. */
  readonly broken: readonly { readonly seed: number; readonly by: string }[]
}

export class Baseline {
  readonly #pool: Pool
  /** By spec, because mutants may want different faults for the same seed. */
  readonly #runs = new Map<string, Promise<string | null>>()
  readonly #broken = new Map<number, string>()

  /** `pool` runs the core without a defect. */
  constructor(pool: Pool) {
    this.#pool = pool
  }

  /** What this seed breaks without a defect, or null. */
  breaks(task: Task): Promise<string | null> {
    const key = JSON.stringify(task.spec)
    const known = this.#runs.get(key)
    if (known !== undefined) return known
    const run = this.#run(task)
    this.#runs.set(key, run)
    return run
  }

  report(): BaselineReport {
    const broken = [...this.#broken].map(([seed, by]) => ({ seed, by })).sort((a, b) => a.seed - b.seed)
    return { seeds: this.#runs.size, broken }
  }

  async #run(task: Task): Promise<string | null> {
    const answer = await this.#pool.run(task)
    const by = answer.ok ? answer.result.broken : answer.why
    if (by !== null) this.#broken.set(task.spec.seed, by)
    return by
  }
}
