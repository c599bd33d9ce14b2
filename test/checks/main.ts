/** `main.ts test|run|full [NAME …]` is `npm test`, `.ci/run` or `.ci/full`: all sections, or the named ones. */
import { randomInt } from 'node:crypto'
import { delimiter, join } from 'node:path'
import { ROOT } from '../tidy/source-files.ts'
import { runSections } from './run-sections.ts'
import { fullParts, LANDING, NPM_TEST } from './sections.ts'
import { toolEnvironment } from './tools.ts'

/** Fresh seeds lie far above those of the corpus and of the mutants. The model takes nine digits at most. */
const FRESH_SEEDS = [1_000_000, 1_000_000_000] as const

const [check, ...asked] = process.argv.slice(2)
// Only `.ci/full` passes on the first two: the other checks are the same in every shell.
const { BATON_SEED, BATON_LONG: _long, BATON_NPM_SECONDS, ...inherited } = process.env
const full = check === 'full'
if (full && BATON_SEED !== undefined && !/^[1-9]\d{0,8}$/.test(BATON_SEED)) {
  refuse(`BATON_SEED=${BATON_SEED}: must be a whole number from 1, of at most nine digits`)
}
const seed = Number(BATON_SEED ?? randomInt(...FRESH_SEEDS))
const sections = full ? fullParts(seed) : check === 'run' ? LANDING : NPM_TEST
const names = sections.map(({ name }) => name)
const unknown = asked.find((name) => !names.includes(name))
if (unknown !== undefined) refuse(`no ${full ? 'part' : 'section'} ${unknown}; there are: ${names.join(', ')}`)

const tools = toolEnvironment()
const env = {
  CI: 'true',
  ...inherited,
  ...tools,
  PATH: `${join(ROOT, 'node_modules/.bin')}${delimiter}${tools.PATH}`,
  WRANGLER_SEND_METRICS: 'false',
  ...(process.stdout.isTTY ? {} : { NO_COLOR: '1' }),
  ...(full ? { BATON_LONG: '1', BATON_SEED: String(seed) } : {}),
}
const note = full ? `to repeat with the same seeds: ${[`BATON_SEED=${seed}`, '.ci/full', ...asked].join(' ')}` : null
if (note !== null) console.log(note)
process.exitCode = await runSections(
  sections.filter(({ name }) => asked.length === 0 || asked.includes(name)),
  { env, stopsAtFailure: !full, npmSeconds: BATON_NPM_SECONDS === undefined ? null : Number(BATON_NPM_SECONDS), note },
)

function refuse(why: string): never {
  console.error(why)
  process.exit(2)
}
