/**
 * Plants one defect after another, and reports which invariant catches it and how fast. A defect counts as caught only
 * on a seed that passes without it.
 */
import { bundle } from '../jobs/bundle.ts'
import { Pool } from '../jobs/pool.ts'
import type { Task } from '../jobs/task.ts'
import { commitHash } from '../report/commit.ts'
import { specOf } from '../run/overrides.ts'
import { Baseline, type BaselineReport } from './baseline.ts'
import { MUTANTS } from './list.ts'
import type { Mutant } from './mutant.ts'
import { planted } from './planting.ts'

export interface MutantOptions {
  readonly only: readonly string[]
  readonly jobs: number
  readonly seedsMax: number
  readonly command: string
}

export interface CaughtMutant {
  readonly name: string
  readonly what: string
  /** The invariant that broke, or how liveness failed; null when nothing caught the defect. */
  readonly by: string | null
  readonly sentence: string | null
  readonly seed: number | null
  readonly seeds: number
  readonly events: number
  readonly seconds: number
  /** The first assertion of the core that would have stopped a node, in this or an earlier run. */
  readonly assertion: string | null
}

export interface MutantReport {
  readonly command: string
  readonly commit: string
  readonly baseline: BaselineReport
  readonly mutants: readonly CaughtMutant[]
  readonly caught: number
  readonly escaped: readonly string[]
}

/** Far from the seeds of the corpus and of the campaigns. */
const FIRST_SEED = 500_001

/** Parts 1 to `of` have each mutant once. Neighbours in the list take about equally long, so they go to different parts. */
export function partOf([part, of]: readonly [number, number]): readonly string[] {
  return MUTANTS.filter((_, at) => at % of === part - 1).map(({ name }) => name)
}

export async function runMutants({ only, jobs, seedsMax, command }: MutantOptions): Promise<MutantReport> {
  const chosen = MUTANTS.filter(({ name }) => only.includes(name))
  const sound = await bundle(planted({ patches: [] }))
  const pool = new Pool(sound.path)
  const baseline = new Baseline(pool)
  const mutants: CaughtMutant[] = []
  try {
    for (const each of chosen) {
      const done = await runMutant(each, baseline, jobs, seedsMax)
      mutants.push(done)
      const verdict = done.by === null ? 'ESCAPED' : 'caught '
      process.stderr.write(`${verdict} ${done.name} ${done.seeds} seeds ${done.seconds} s ${done.by ?? ''}\n`)
    }
  } finally {
    pool.stop()
    sound.remove()
  }
  const escaped = mutants.filter(({ by }) => by === null).map(({ name }) => name)
  const caught = mutants.length - escaped.length
  return { command, commit: commitHash(), baseline: baseline.report(), mutants, caught, escaped }
}

async function runMutant(defect: Mutant, baseline: Baseline, jobs: number, seedsMax: number): Promise<CaughtMutant> {
  const { name, what } = defect
  const { path, remove } = await bundle(planted(defect))
  const pool = new Pool(path)
  let found: Pick<CaughtMutant, 'by' | 'sentence' | 'seed'> = { by: null, sentence: null, seed: null }
  let assertion: string | null = null
  let [seeds, events, ms] = [0, 0, 0]
  const caught = () => found.by !== null
  const tries = async (task: Task) => {
    const began = performance.now()
    const answer = await pool.run(task)
    ms += performance.now() - began
    if (caught()) return
    seeds += 1
    if (!answer.ok) return
    assertion ??= answer.assertion
    const { seed, events: ran, broken, violations } = answer.result
    events += ran
    const sentence = violations.find((one) => one.includes(defect.by ?? ''))
    if (sentence === undefined || (await baseline.breaks(task)) !== null || caught()) return
    found = { by: defect.by ?? broken, sentence, seed }
  }
  try {
    const left = tasks(defect, seedsMax)
    const lane = async () => {
      for (const task of left) {
        await tries(task)
        if (caught()) return
      }
    }
    await Promise.all(Array.from({ length: jobs }, lane))
  } finally {
    pool.stop()
    remove()
  }
  return { name, what, ...found, seeds, events, seconds: Number((ms / 1_000).toFixed(1)), assertion }
}

/** Checks liveness only for defects of liveness. With other defects, a stuck network would say little. */
function* tasks(
  {
    stalls = false,
    ofArbiterNodes = false,
    ofChanges = false,
    givingUp = false,
    validator = false,
    records = false,
    staying,
    restoring,
    wants,
    by,
  }: Mutant,
  seedsMax: number,
): Generator<Task> {
  // A spec with a seed of its own is one run.
  for (let n = 0; n < (restoring?.seed === undefined ? seedsMax : 1); n++) {
    const wanted = n % 2 === 1 ? wants : undefined
    const overrides = {
      liveness: stalls,
      changes: ofChanges,
      hasRival: false,
      records,
      givingUp,
      validator,
      staying: staying !== undefined,
      restoring: restoring !== undefined,
      ailing: staying?.ailments !== undefined,
      ...wanted,
    }
    const drawn = {
      ...specOf(FIRST_SEED + n, overrides),
      hasReaders: false,
      ...staying,
      ...restoring,
      ...(by && { goesOn: true }),
    }
    const nodes = { nodes: Math.max(3, drawn.nodes), majorities: drawn.clusters }
    yield { spec: ofArbiterNodes ? { ...drawn, ...nodes } : drawn, twice: false, failsQuietly: true }
  }
}
