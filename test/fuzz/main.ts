/** Fuzzes the parsers, each in a thread whose time and memory are watched. `test/README.md` has the commands. */
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { CurrentInput } from './current-input.ts'
import type { Job } from './fuzzer.ts'
import type { Target } from './target.ts'

const TARGETS = readdirSync(join(import.meta.dirname, 'targets')).map((file) => basename(file, '.ts'))
const LIMITS = { hangMs: 60_000, heapMegabytes: 512, residentMegabytes: 1_536 } as const
const WATCH_MS = 100
const ERROR_CHARACTERS_MAX = 1_500

/** Proves the guidance by coverage: four bytes must be right, which chance alone does not find. The search ends with the bug. */
const PLANTED: Omit<Job, 'seed'> = {
  target: 'cbor',
  seconds: 400,
  planted: {
    file: 'shared/src/base/codec/plain-cbor.ts',
    from: 'const codes: number[] = []',
    to: `const codes: number[] = []
      if (bytes[at] === 0x62 && bytes[at + 1] === 0x75 && bytes[at + 2] === 0x67 && bytes[at + 3] === 0x21) throw new Error('planted bug')`,
  },
}

type Outcome =
  | { readonly kind: 'survived'; readonly report: string }
  | { readonly kind: 'found'; readonly error: Error; readonly input: Uint8Array; readonly inputs: number }

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seed: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '15' },
    input: { type: 'string' },
  },
})
const [seed, seconds] = [Number(options.seed), Number(options.seconds)]
const unknown = positionals.find((name) => !TARGETS.includes(name))
if (unknown !== undefined) throw new Error(`there is no target ${unknown}, only ${TARGETS.join(', ')}`)
if (!Number.isInteger(seed) || !(seconds > 0)) throw new Error('--seed and --seconds must be numbers')

const chosen = positionals.length === 0 ? TARGETS : positionals
if (options.input === undefined) {
  if (chosen === TARGETS) await findPlantedBug()
  for (const target of chosen) report(target, await fuzz({ target, seed, seconds }))
} else {
  for (const target of chosen)
    await ((await import(`./targets/${target}.ts`)) as Target).check(readFileSync(options.input))
}

async function findPlantedBug(): Promise<void> {
  const outcome = await fuzz({ ...PLANTED, seed })
  if (outcome.kind === 'survived') fail('the planted bug was not found')
  else if (outcome.error.message !== 'planted bug') report(PLANTED.target, outcome)
  else console.log(`the planted bug is found after ${outcome.inputs} inputs`)
}

function report(target: string, outcome: Outcome): void {
  if (outcome.kind === 'survived') return void console.log(`${target}: ${outcome.report}`)
  const file = join(mkdtempSync(join(tmpdir(), 'baton-fuzz-')), target)
  writeFileSync(file, outcome.input)
  const error = String(outcome.error).slice(0, ERROR_CHARACTERS_MAX)
  fail(`${target}, input ${outcome.inputs}: ${error}\nagain: node test/fuzz/main.ts ${target} --input ${file}`)
}

function fail(why: string): void {
  console.log(`FAILED: ${why}`)
  process.exitCode = 1
}

async function fuzz(job: Job): Promise<Outcome> {
  const current = new CurrentInput()
  const thread = new Worker(join(import.meta.dirname, 'fuzzer.ts'), {
    workerData: { ...job, memory: current.memory },
    resourceLimits: { maxOldGenerationSizeMb: LIMITS.heapMegabytes },
  })
  const ended = Promise.withResolvers<string | Error>()
  thread.on('message', ended.resolve).on('error', ended.resolve)
  thread.on('exit', () => ended.resolve(new Error('a promise of the check never ends')))
  const watching = watch(current, ended.resolve)
  const end = await ended.promise
  clearInterval(watching)
  await thread.terminate()
  if (typeof end === 'string') return { kind: 'survived', report: end }
  return { kind: 'found', error: end, input: current.bytes, inputs: current.count }
}

function watch(current: CurrentInput, found: (error: Error) => void): NodeJS.Timeout {
  let last = { count: 0, at: performance.now() }
  return setInterval(() => {
    if (current.count !== last.count) last = { count: current.count, at: performance.now() }
    if (performance.now() - last.at > LIMITS.hangMs) found(new Error(`it hangs for ${LIMITS.hangMs} ms`))
    const megabytes = Math.round(process.memoryUsage.rss() / 2 ** 20)
    if (megabytes > LIMITS.residentMegabytes) found(new Error(`the process has ${megabytes} MiB`))
  }, WATCH_MS)
}
