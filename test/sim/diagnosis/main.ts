/** Judges the diagnosis: `node test/sim/diagnosis/main.ts [--first 1] [--seeds 200] [--mutants]`. */

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { PROBLEM_CODES } from '@baton/shared/insight/problems'
import { readArguments } from '../arguments.ts'
import { bundle } from '../jobs/bundle.ts'
import { DIAGNOSIS_MUTANTS } from '../mutants/diagnosis-mutants.ts'
import { judgeSeed } from './judge.ts'

const { mode, first, seed, seeds: count } = readArguments(process.argv.slice(2))
const seeds = mode === 'replay' ? [seed] : Array.from({ length: count ?? 200 }, (_, at) => first + at)
const failures = await (mode === 'mutants' ? runMutants() : runSeeds())
process.exitCode = failures === 0 ? 0 : 1

async function runSeeds(): Promise<number> {
  const unreached = new Set<string>(PROBLEM_CODES)
  let failed = 0
  for (const seed of seeds) {
    const { failure, reached } = await judgeSeed(seed)
    for (const code of reached) unreached.delete(code)
    if (failure === null) continue
    failed += 1
    console.log(`--seed ${seed} is not ${failure.check}: ${failure.why}\n`)
  }
  const ms = Math.round(process.cpuUsage().user / 1_000 / seeds.length)
  console.log(`${failed} of ${seeds.length} seeds failed, ${ms} ms of processor time a seed`)
  console.log(`Rows that no seed reached: ${[...unreached].join(', ')}`)
  return failed
}

/** A mutant counts as caught only by its own check, on a seed that passes without it. */
async function runMutants(): Promise<number> {
  let escaped = 0
  for (const { name, check, patches } of DIAGNOSIS_MUTANTS) {
    const { path, remove } = await bundle(patches, join(import.meta.dirname, 'judge.ts'))
    const mutated: { judgeSeed: typeof judgeSeed } = await import(pathToFileURL(path).href).finally(remove)
    let caught: string | null = null
    for (const seed of seeds) {
      const { failure } = await mutated.judgeSeed(seed)
      if (failure?.check !== check || (await judgeSeed(seed)).failure !== null) continue
      caught = `caught ${name}: seed ${seed} is not ${check}: ${failure.why.split('\n')[0]}`
      break
    }
    console.log(caught ?? `ESCAPED ${name}`)
    if (caught === null) escaped += 1
  }
  return escaped
}
