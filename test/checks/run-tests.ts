/** Runs one command or one call of vitest for a check, and judges it. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { runCommand } from './command.ts'
import type { EarlyFailure } from './failure-reporter.ts'
import { failed, type Outcome, sum } from './outcome.ts'
import { toolEnvironment } from './tools.ts'
import { judgeReport, type VitestReport } from './vitest-report.ts'

export interface Setting {
  readonly root: string
  readonly env: NodeJS.ProcessEnv
  /** The time limit, on the clock of `performance.now()`. */
  readonly end: number
  /** Prints the output as it comes. */
  readonly shown: boolean
}

export interface Ran {
  readonly outcome: Outcome
  /** What had failed before the time limit or an interrupt ended the run; null if it ended by itself. */
  readonly beforeCut: Outcome | null
}

/** With these, a test would run other code or other cases, or write the expected result in place of comparing it. */
const NOT_INHERITED =
  /^(NODE_(OPTIONS|ENV)|BATON_(SEED|LONG|NPM_SECONDS|RESEALED)|ELECTION_RUNS|UPDATE_(GOLDEN|MANUAL)|SCENARIO_UPDATE)$/
/** The summary shortens a failure to this. */
const WHY_CHARACTERS_MAX = 2_000

let scratch: string | undefined

/** The same in every shell. Call it after taking the lock, which the commands then inherit. */
export function checkEnvironment(root: string): NodeJS.ProcessEnv {
  const tools = toolEnvironment()
  return {
    CI: 'true',
    // Speeds up programs that are started many times from their sources, such as the command line.
    NODE_COMPILE_CACHE: join(scratchFolder(), 'compiled'),
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !NOT_INHERITED.test(name))),
    ...tools,
    PATH: `${join(root, 'node_modules/.bin')}${delimiter}${tools.PATH}`,
    WRANGLER_SEND_METRICS: 'false',
    ...(process.stdout.isTTY ? {} : { NO_COLOR: '1' }),
  }
}

export async function runLine(command: string, setting: Setting): Promise<Ran> {
  console.log(`$ ${command}`)
  const { problem, output, cutAt } = await run(command.split(' '), setting)
  // A command with a closing line of its own counts its tests.
  const counted = /^(\d+) passed, \d+ failed\s*$(?![\s\S])/m.exec(output)?.[1]
  const outcome =
    problem === null
      ? { passed: Number(counted ?? 1), failures: [] }
      : { ...failed(`${command} ${problem}`, output), passed: Number(counted ?? 0) }
  if (!setting.shown && problem !== null) console.log(output)
  return { outcome, beforeCut: cutAt === null ? null : sum([]) }
}

export async function runFiles(files: readonly string[], setting: Setting): Promise<Ran> {
  const folder = mkdtempSync(join(scratchFolder(), 'vitest-'))
  const [reportFile, failuresFile] = [join(folder, 'report.json'), join(folder, 'failures.jsonl')]
  const reporters = ['default', 'json', join(import.meta.dirname, 'failure-reporter.ts')].map(
    (one) => `--reporter=${one}`,
  )
  const { problem, output, cutAt } = await run(
    ['vitest', 'run', '--silent=passed-only', ...reporters, `--outputFile.json=${reportFile}`, ...files],
    { ...setting, env: { ...setting.env, BATON_FAILURES_FILE: failuresFile } },
  )
  const ofVitest = failed(
    `${files.length === 1 ? files[0] : `${files.length} files`}: vitest ${problem ?? 'wrote no report'}`,
    output,
  )
  if (cutAt !== null) {
    const beforeCut = failuresBefore(cutAt, failuresFile)
    return { outcome: sum([beforeCut, ofVitest]), beforeCut }
  }
  const report = existsSync(reportFile) ? (JSON.parse(readFileSync(reportFile, 'utf8')) as VitestReport) : null
  const tests = report === null ? sum([]) : judgeReport(report, files, setting.root)
  const isUnexplained = tests.failures.length === 0 && (problem !== null || report === null)
  const outcome = isUnexplained ? sum([tests, ofVitest]) : tests
  if (!setting.shown && outcome.failures.length > 0) console.log(output)
  return { outcome, beforeCut: null }
}

/** A later failure does not count, because the signal that cuts a run also ends the processes of its tests. */
function failuresBefore(cutAt: number, file: string): Outcome {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : []
  return { passed: 0, failures: lines.map((line) => JSON.parse(line) as EarlyFailure).filter(({ at }) => at < cutAt) }
}

/** A test's message begins with what matters, and a command's output ends with it. So the middle is left out. */
export function printFailures({ failures }: Outcome): void {
  const half = WHY_CHARACTERS_MAX / 2
  for (const { what, why } of failures) {
    const short = why.length > WHY_CHARACTERS_MAX ? `${why.slice(0, half)}\n…\n${why.slice(-half)}` : why
    console.log(`\n✗ ${what}\n${short.trim()}`)
  }
}

export function clockTime(seconds: number): string {
  const whole = Math.round(seconds)
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`
}

function run(command: readonly string[], { root, env, end, shown }: Setting) {
  return runCommand(command, { cwd: root, env, limitMs: Math.max(1, end - performance.now()), shown })
}

function scratchFolder(): string {
  if (scratch === undefined) {
    const folder = mkdtempSync(join(tmpdir(), 'baton-test-'))
    process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
    scratch = folder
  }
  return scratch
}
