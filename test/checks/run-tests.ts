/** Runs one command or one call of vitest for a check, and judges it. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { runCommand, TIMED_OUT } from './command.ts'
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
  readonly hasTimedOut: boolean
}

/** With these, a test would draw other cases, or write the expected result in place of comparing it. */
const NOT_INHERITED = /^(BATON_(SEED|LONG|NPM_SECONDS)|ELECTION_RUNS|UPDATE_(GOLDEN|MANUAL)|SCENARIO_UPDATE)$/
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
  const { problem, output } = await run(command.split(' '), setting)
  // A command with a closing line of its own counts its tests.
  const counted = /^(\d+) passed, \d+ failed\s*$(?![\s\S])/m.exec(output)?.[1]
  const outcome =
    problem === null
      ? { passed: Number(counted ?? 1), failures: [] }
      : { ...failed(`${command} ${problem}`, output), passed: Number(counted ?? 0) }
  return { outcome, hasTimedOut: problem === TIMED_OUT }
}

export async function runFiles(files: readonly string[], setting: Setting): Promise<Ran> {
  const reportFile = join(mkdtempSync(join(scratchFolder(), 'vitest-')), 'report.json')
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${reportFile}`]
  const { problem, output } = await run(['vitest', 'run', '--silent=passed-only', ...reporters, ...files], setting)
  const report = existsSync(reportFile) ? (JSON.parse(readFileSync(reportFile, 'utf8')) as VitestReport) : null
  const tests = report === null ? sum([]) : judgeReport(report, files, setting.root)
  const isUnexplained = tests.failures.length === 0 && (problem !== null || report === null)
  const what = `${files.length === 1 ? files[0] : `${files.length} files`}: vitest ${problem ?? 'wrote no report'}`
  const outcome = isUnexplained ? sum([tests, failed(what, output)]) : tests
  if (!setting.shown && outcome.failures.length > 0) console.log(output)
  return { outcome, hasTimedOut: problem === TIMED_OUT }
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
