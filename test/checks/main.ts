/** `main.ts test|run|full [NAME …]` is `npm test`, `.ci/run` or `.ci/full`: all sections, or the named ones. */
import { constants } from 'node:os'
import { ROOT } from '../tidy/source-files.ts'
import { interruptedBy } from './command.ts'
import { checkFull } from './full/check.ts'
import { lockMachine } from './lock.ts'
import { runSections } from './run-sections.ts'
import { FULL, joined, LANDING, NPM_TEST, type Section, UNIT_MINUTES_MAX } from './sections.ts'

const [check, ...asked] = process.argv.slice(2)
if (check === 'full')
  process.exitCode = await checkFull(asked, { root: ROOT, parts: FULL, unitMsMax: UNIT_MINUTES_MAX * 60_000 })
else
  process.exitCode = await (check === 'run' ? checkSections('.ci/run', LANDING) : checkSections('npm test', NPM_TEST))
const signal = interruptedBy()
if (signal !== null) process.exitCode = 128 + constants.signals[signal]

async function checkSections(command: string, sections: readonly Section[]): Promise<number> {
  const names = sections.map(({ name }) => name)
  const unknown = asked.find((name) => !names.includes(name))
  if (unknown !== undefined) {
    console.error(`no section ${unknown}; there are: ${names.join(', ')}`)
    return 2
  }
  await lockMachine(command)
  const { BATON_NPM_SECONDS } = process.env
  return runSections(
    joined(sections.filter(({ name }) => asked.length === 0 || asked.includes(name))),
    BATON_NPM_SECONDS === undefined ? null : Number(BATON_NPM_SECONDS),
  )
}
