import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import type { Counts, Tolerance } from './golden-counts.ts'

export const CALLS_TOLERANCE: Tolerance = { rise: 2, fall: 2, aboveRelease: 10 }

/** Runs `count-calls.ts`. */
export function countCalls(nodeOptions: readonly string[] = []): Counts {
  const program = join(import.meta.dirname, 'count-calls.ts')
  return JSON.parse(execFileSync(process.execPath, [...nodeOptions, program], { encoding: 'utf8', timeout: 55_000 }))
}
