/** The order of the keys of the state, which is that of the database: by the bytes of UTF-8. */

export function compareKeys(a: string, b: string): number {
  const [first, second] = [a.toWellFormed(), b.toWellFormed()]
  let at = 0
  while (at < first.length && first.charCodeAt(at) === second.charCodeAt(at)) at++
  return (first.codePointAt(at) ?? -1) - (second.codePointAt(at) ?? -1)
}

/** The first text after all that begin with `prefix`, which has a character below U+10FFFF. */
export function endOfPrefix(prefix: string): string {
  const characters = [...prefix]
  const at = characters.findLastIndex((one) => one !== '\u{10FFFF}')
  const next = characters[at]!.codePointAt(0)! + 1
  return characters.slice(0, at).join('') + String.fromCodePoint(next === 0xd800 ? 0xe000 : next)
}

/** `QueryView.listed` for entries in memory. Null is an absent entry. */
export function listedIn(
  entries: ReadonlyMap<string, Uint8Array | null>,
  prefix: string,
  after: string | null,
  limit: number,
) {
  return [...entries]
    .flatMap(([key, value]) => (value !== null && key.startsWith(prefix) ? [[key, value] as const] : []))
    .filter(([key]) => after === null || compareKeys(key, after) > 0)
    .sort(([a], [b]) => compareKeys(a, b))
    .slice(0, limit)
}
