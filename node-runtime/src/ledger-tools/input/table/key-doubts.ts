/** Finds keys and references that are not what they look like. */
import { hash } from 'node:crypto'
import { LIMITS } from '@baton/shared/base/limits'
import {
  codeOf,
  firstInvisible,
  inLatinLetters,
  lookOf,
  quoted,
  TWIN_LETTER,
} from '../../../platform/text/invisible.ts'

const ASCII = /^[ -~]*$/

/** 52 bits of a digest: a whole number takes a quarter of the memory of a text. */
export function shortDigest(text: string): number {
  return Number.parseInt(hash('sha256', text).slice(0, 13), 16)
}

/** For one column. */
export class KeyLooks {
  /** By the digest of a look: the digest of the first text that had it, and its line. */
  readonly #first = new Map<number, readonly [number, number]>()

  /** Why the text is in doubt; null when it is not. */
  doubt(text: string, line: number): string | null {
    if (/^[!-~]*$/.test(text) || text.length > LIMITS.recordKeyCharacters) return null
    const invisible = firstInvisible(text)
    if (invisible !== null) return `has the invisible character ${codeOf(invisible)}: remove it, or give --trim`
    if (text !== text.trim()) return 'has spaces around it, which would be signed: remove them, or give --trim'
    if (/[\t\n\r]/.test(text)) return 'has a line break or a tab: remove it'
    const look = lookOf(text)
    const twin = /[\u00A0\u2000-\u200A\u2010\u2011\u202F\u2212\u3000\uFF01-\uFF5E]/.exec(text)?.[0]
    if (twin !== undefined && ASCII.test(look)) {
      const width = /[\uFF01-\uFF5E]/.test(twin) ? ', without full-width characters' : ''
      return `looks like ${quoted(look)}, but has the character ${codeOf(twin)}: type it again${width}`
    }
    const latin = inLatinLetters(look)
    // Without a Latin letter beside them, these letters are Russian or Greek.
    if (latin !== look && ASCII.test(latin) && /[A-Za-z]/.test(look)) {
      return `looks like ${quoted(latin)}, but has the character ${codeOf(look.match(TWIN_LETTER)![0])}: type it again`
    }
    const [key, own] = [shortDigest(look), shortDigest(text)]
    const first = this.#first.get(key)
    if (first === undefined && this.#first.size < LIMITS.comparedKeys) this.#first.set(key, [own, line])
    if (first === undefined || first[0] === own) return null
    return `looks like the one in line ${first[1]}, but has other characters: write both in the same way`
  }
}
