/** Tells `npm test` which foreign engine is not installed: its tests do not run then. */
import { missingEngines } from './installed-engines.ts'
import { SKIPPED } from './skipped.ts'

const missing = missingEngines()
if (missing.length > 0) {
  console.log(missing.map(({ install }) => install).join('; '))
  process.exit(SKIPPED)
}
