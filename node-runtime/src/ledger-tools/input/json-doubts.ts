/** JSON is signed as it is written. These are the two places where that is not what its reader sees. */
import { codeOf, firstInvisible, quoted } from '../../platform/text/invisible.ts'
import type { Doubt } from './doubt.ts'

const SUSPECT = /"amount"\s*:\s*\d+\.\d\d|[\x7F-\x9F\p{DI}]/u
/** A string, with the colon after a name; a bracket; a number. */
const TOKEN = /("[^"\\]*(?:\\.[^"\\]*)*"?)(\s*:)?|[{}[\]]|[\d.]+/g

export function* doubtsInJson(text: string): Generator<Doubt> {
  if (!SUSPECT.test(text)) return
  let name = ''
  /** Above 0 within the value of a record, whose fields mean nothing to the ledger. */
  let depth = 0
  for (const [token, string, colon] of text.matchAll(TOKEN)) {
    if (token === '{' || token === '[') depth += depth > 0 || name === '"value"' ? 1 : 0
    else if (token === '}' || token === ']') depth = Math.max(0, depth - 1)
    else if (depth === 0 && name === '"amount"' && /^\d+\.00+$/.test(token)) {
      const why = `the amount ${token} would be ${Number(token)} minor units, such as cents: write minor units, without decimals`
      yield { kind: 'amounts', why }
    } else if (depth === 0 && (name === '"key"' || name === '"reference"')) {
      const invisible = firstInvisible(token)
      if (invisible !== null) {
        const why = `the ${name.slice(1, -1)} ${quoted(token.slice(1, -1))} has the invisible character ${codeOf(invisible)}: remove it`
        yield { kind: 'keys', why }
      }
    }
    name = colon === undefined ? '' : string!
  }
}
