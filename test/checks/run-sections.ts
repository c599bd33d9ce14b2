/** Runs sections one after another, installs what each needs, and closes with failures, times and the count. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from '../tidy/source-files.ts'
import { runCommand } from './command.ts'
import { countOf, failed, type Outcome, sum } from './outcome.ts'
import type { Section } from './sections.ts'
import { install, missingPrograms } from './tools.ts'
import { judgeReport, type VitestReport } from './vitest-report.ts'

export interface RunOptions {
  readonly env: NodeJS.ProcessEnv
  readonly stopsAtFailure: boolean
  /** Time that has passed for `npm ci`; null when unknown. */
  readonly npmSeconds: number | null
  /** A line for the summary. */
  readonly note: string | null
}

interface Row {
  readonly name: string
  readonly seconds: number
  readonly outcome: Outcome
}

/** The summary shortens a failure to this. The whole text is printed where the test failed. */
const WHY_CHARACTERS_MAX = 2_000

/** Returns the exit status. */
export async function runSections(sections: readonly Section[], options: RunOptions): Promise<number> {
  const scratch = mkdtempSync(join(tmpdir(), 'baton-test-'))
  process.once('exit', () => rmSync(scratch, { recursive: true, force: true }))
  // Speeds up programs that are started many times from their sources, such as the command line.
  const env = { NODE_COMPILE_CACHE: join(scratch, 'compiled'), ...options.env }
  const rows: Row[] = []
  if (options.npmSeconds !== null)
    rows.push({ name: 'install packages', seconds: options.npmSeconds, outcome: sum([]) })
  const passes = async (name: string, run: () => Promise<Outcome>): Promise<boolean> => {
    console.log(`\n── ${name}`)
    const start = performance.now()
    const outcome = await run()
    const seconds = (performance.now() - start) / 1_000
    rows.push({ name, seconds, outcome })
    console.log(`── ${name}: ${countOf(outcome)}, ${clockTime(seconds)}`)
    return outcome.failures.length === 0
  }
  const installsAndPasses = async (section: Section): Promise<boolean> => {
    for (const tool of section.needs ?? []) {
      if (missingPrograms(tool).length > 0 && !(await passes(`install ${tool}`, () => install(tool)))) return false
    }
    return passes(section.name, () => runSection(section, env, join(scratch, `${section.name}.json`)))
  }
  for (const section of sections) {
    if (!(await installsAndPasses(section)) && options.stopsAtFailure) break
  }
  const notRun = sections.map(({ name }) => name).filter((name) => !rows.some((row) => row.name === name))
  const total = sum(rows.map(({ outcome }) => outcome))
  for (const { what, why } of total.failures) console.log(`\n✗ ${what}\n${shortened(why)}`)
  console.log(`\n${tableOf(rows)}`)
  if (notRun.length > 0) console.log(`not run: ${notRun.join(', ')}`)
  if (options.note !== null) console.log(options.note)
  console.log(countOf(total))
  return total.failures.length === 0 && total.passed > 0 ? 0 : 1
}

async function runSection(section: Section, env: NodeJS.ProcessEnv, reportFile: string): Promise<Outcome> {
  const { name, minutesMax, commands = [], files = [] } = section
  const end = performance.now() + minutesMax * 60_000
  const run = (command: readonly string[]) =>
    runCommand(command, { cwd: ROOT, env, limitMs: Math.max(1, end - performance.now()), shown: true })
  const outcomes: Outcome[] = []
  for (const command of commands) {
    console.log(`$ ${command}`)
    const { problem, output } = await run(command.split(' '))
    // A command with a closing line of its own counts its tests.
    const counted = /^(\d+) passed, \d+ failed\s*$(?![\s\S])/m.exec(output)?.[1]
    if (problem === null) outcomes.push({ passed: Number(counted ?? 1), failures: [] })
    else outcomes.push({ ...failed(`${name}: ${command} ${problem}`, output), passed: Number(counted ?? 0) })
  }
  if (files.length > 0) {
    const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${reportFile}`]
    const { problem, output } = await run(['vitest', 'run', '--silent=passed-only', ...reporters, ...files])
    const report = existsSync(reportFile) ? (JSON.parse(readFileSync(reportFile, 'utf8')) as VitestReport) : null
    const tests = report === null ? sum([]) : judgeReport(report, files)
    outcomes.push(tests)
    if (tests.failures.length === 0 && (problem !== null || report === null)) {
      outcomes.push(failed(`${name}: vitest ${problem ?? 'wrote no report'}`, output))
    }
  }
  return sum(outcomes)
}

/** A test's message begins with what matters, and a command's output ends with it. */
function shortened(why: string): string {
  const half = WHY_CHARACTERS_MAX / 2
  return (why.length > WHY_CHARACTERS_MAX ? `${why.slice(0, half)}\n…\n${why.slice(-half)}` : why).trim()
}

function tableOf(rows: readonly Row[]): string {
  const line = (name: string, seconds: number, result = '') =>
    `${name.padEnd(24)}${clockTime(seconds).padStart(6)}  ${result}`.trimEnd()
  const total = rows.reduce((all, { seconds }) => all + seconds, 0)
  const lines = rows.map(({ name, seconds, outcome }) =>
    line(name, seconds, outcome.failures.length === 0 ? 'ok' : 'FAILED'),
  )
  return [...lines, line('in all', total)].join('\n')
}

function clockTime(seconds: number): string {
  const whole = Math.round(seconds)
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`
}
