/**
 * Runs the TypeScript simulator of Quint. The other backends need downloads. The command `quint run` takes seconds to parse and type-check a
 * spec, so its stages are called from here, and those two only once.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { load, parse, runSimulator, typecheck } from '@informalsystems/quint/dist/src/cliCommands.js'

type Checked = Parameters<typeof runSimulator>[0]

const checked = new Map<Spec, Checked>()

/** Name of a module, which is also the name of its file. */
export type Spec = 'baton' | 'majority' | 'restore'

export interface Simulation {
  readonly spec: Spec
  readonly init: string
  readonly step: string
  readonly samples: number
  readonly steps: number
  readonly seed: number
  readonly invariants: readonly string[]
  readonly witnesses: readonly string[]
  readonly traces: number
}

export interface Simulated {
  readonly samples: number
  /** Number of checked states, over all samples. */
  readonly states: number
  readonly broken: readonly string[]
  /** Number of samples in which each witness was true. */
  readonly witnessed: Readonly<Record<string, number>>
  /** Traces in ITF, one text each. */
  readonly traces: readonly string[]
}

/** Throws with Quint's output when Quint neither finished nor found a broken invariant. */
export async function simulate(simulation: Simulation): Promise<Simulated> {
  const spec = checked.get(simulation.spec) ?? (await check(simulation.spec))
  checked.set(simulation.spec, spec)
  const folder = mkdtempSync(join(tmpdir(), 'baton-model-'))
  try {
    const said = await outputOf({ ...spec, args: { ...spec.args, ...argumentsOf(simulation, folder) } })
    const traces = readdirSync(folder)
      .sort()
      .map((file) => readFileSync(join(folder, file), 'utf8'))
    return { ...readOutput(said, simulation), traces }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function check(spec: Spec): Promise<Checked> {
  const loaded = await load({ input: join(import.meta.dirname, `${spec}.qnt`), main: spec })
  const result = await (await loaded.asyncChain(parse)).asyncChain(typecheck)
  if (result.isLeft()) throw new Error(`${spec}.qnt: ${result.value.msg}. \`quint typecheck\` says where.`)
  return result.unwrap()
}

/** The flags of `quint run`. */
function argumentsOf({ init, step, samples, steps, seed, invariants, witnesses, traces }: Simulation, folder: string) {
  const size = { maxSamples: samples, maxSteps: steps, seed: BigInt(seed), nTraces: Math.max(1, traces) }
  const kept = traces > 0 ? { outItf: join(folder, 'trace-{seq}.itf.json') } : {}
  return { backend: 'typescript', verbosity: 2, init, step, invariants, witnesses, ...size, ...kept }
}

/** The simulator returns only its errors. It logs its results, and writes the states of a history straight to stdout. */
async function outputOf(run: Checked): Promise<string> {
  const lines: string[] = []
  const { log } = console
  const { write } = process.stdout
  console.log = (line = '') => lines.push(line)
  process.stdout.write = () => true
  try {
    const result = await runSimulator(run)
    if (result.isLeft()) lines.push(...result.value.stage.errors.map(({ explanation }) => explanation))
  } finally {
    console.log = log
    process.stdout.write = write
  }
  return stripVTControlCharacters(lines.join('\n'))
}

function readOutput(said: string, simulation: Simulation): Omit<Simulated, 'traces'> {
  // With a witness that this run has not reached, the line begins with `[warning]`.
  const sound = /^\[(ok|warning)\] No violation found/m.test(said)
  if (!sound && !said.includes('[violation]')) throw new Error(`quint said:\n${said.slice(-4_000)}`)
  const witnessed: Record<string, number> = {}
  let explored: number | null = null
  for (const [, name, count, of] of said.matchAll(/^(\w+) was observed in (\d+) trace\(s\) out of (\d+)/gm)) {
    witnessed[name!] = Number(count)
    explored = Number(of)
  }
  const average = Number(/average=([\d.]+)/.exec(said)?.[1] ?? 0)
  const samples = explored ?? simulation.samples
  const named = [...said.matchAll(/^\s*❌ (\w+)/gm)].map(([, name]) => name!)
  // Quint names the broken invariants only if it checks more than one.
  const broken = named.length > 0 ? named : simulation.invariants
  return { samples, states: Math.round(samples * average), broken: sound ? [] : broken, witnessed }
}
