/** Characters of word processors and web pages that look like the ones that JSON and TOML need. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/[\u00A0\u1680\u2000-\u200F\u2028-\u202F\u2060\u3000\uFEFF]/, 'a special or invisible space'],
  [/[\u2018-\u201F\u00AB\u00BB\u2032\u2033\uFF02\uFF07]/, 'a typographic quote'],
  [/[\uFF0C\uFF1A\uFF1D\uFF3B\uFF3D\uFF5B\uFF5D]/, 'a fullwidth sign'],
]

/** Strings and comments, which may contain any character. A string without end matches too, so that no text is searched twice. */
const FREE_TEXT = /"[^"\\]*(?:\\.[^"\\]*)*("?)|#.*/gu

/** Describes the first such character: `a typographic quote (“, U+201C) at character 8: type it again`. Null when there is none. */
export function lookAlikeIn(text: string): string | null {
  const signs = text.replace(FREE_TEXT, (free, end) => (end === '' ? free : ' '.repeat(free.length)))
  const found = KINDS.map(([pattern, name]) => ({ at: signs.search(pattern), name })).filter(({ at }) => at >= 0)
  const [first] = found.sort((a, b) => a.at - b.at)
  if (first === undefined) return null
  const character = text[first.at]!
  const code = character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')
  return `${first.name} (${/\s|\p{C}/u.test(character) ? '' : `${character}, `}U+${code}) at character ${first.at + 1}: type it again`
}
