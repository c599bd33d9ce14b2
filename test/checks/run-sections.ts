/** Runs sections one after another until one fails, installs what each needs, and closes with failures, times and the count. */
import { ROOT } from '../tidy/source-files.ts'
import { countOf, type Outcome, sum } from './outcome.ts'
import { checkEnvironment, clockTime, printFailures, runFiles, runLine } from './run-tests.ts'
import type { Section } from './sections.ts'
import { install, missingPrograms } from './tools.ts'

interface Row {
  readonly name: string
  readonly seconds: number
  readonly outcome: Outcome
}

/**
 * @param npmSeconds the time that has passed for `npm ci`; null when unknown
 * @returns the exit status
 */
export async function runSections(sections: readonly Section[], npmSeconds: number | null): Promise<number> {
  const rows: Row[] = []
  if (npmSeconds !== null) rows.push({ name: 'install packages', seconds: npmSeconds, outcome: sum([]) })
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
    return passes(section.name, () => runSection(section))
  }
  for (const section of sections) if (!(await installsAndPasses(section))) break
  const notRun = sections.map(({ name }) => name).filter((name) => !rows.some((row) => row.name === name))
  const total = sum(rows.map(({ outcome }) => outcome))
  printFailures(total)
  console.log(`\n${tableOf(rows)}`)
  if (notRun.length > 0) console.log(`not run: ${notRun.join(', ')}`)
  console.log(countOf(total))
  return total.failures.length === 0 && total.passed > 0 ? 0 : 1
}

async function runSection({ minutesMax, commands = [], files = [] }: Section): Promise<Outcome> {
  const setting = { root: ROOT, env: checkEnvironment(ROOT), end: performance.now() + minutesMax * 60_000, shown: true }
  const outcomes: Outcome[] = []
  for (const command of commands) outcomes.push((await runLine(command, setting)).outcome)
  if (files.length > 0) outcomes.push((await runFiles(files, setting)).outcome)
  return sum(outcomes)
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
