/** Runs one seed in this process and prints everything that happened. */
import { runInNewContext } from 'node:vm'
import { ANSWER_WITHIN_MS } from './jobs/pool.ts'
import { type Overrides, specOf } from './run/overrides.ts'
import { type RunResult, run } from './run/run.ts'

/** Returns the exit status. */
export async function replay(seed: number, overrides: Overrides, json: boolean): Promise<number> {
  const spec = specOf(seed, overrides)
  // A run is synchronous, so no timer could end one that is stuck.
  const result: RunResult = runInNewContext('run(spec)', { run, spec }, { timeout: ANSWER_WITHIN_MS })
  if (json) console.log(JSON.stringify({ spec, ...result }))
  else {
    console.log(JSON.stringify(spec))
    console.log([...result.story, ...result.violations, result.world].join('\n'))
    if (result.excused !== null) console.log(`excused by a fallback: ${result.excused}`)
    console.log(
      `${result.events} events, hash ${result.hash}, ${result.fallbacks} fallbacks, ${result.violations.length} violations`,
    )
  }
  return result.violations.length === 0 ? 0 : 1
}
