/** CLI29: text of another party is shown, and never obeyed. The escapes are those of JSON, so JSON keeps its value. */

/** A terminal obeys them, or a reader of lines begins a new one. Tab and line feed are not among them. */
const OBEYED = /[^\P{Cc}\t\n]|[\p{Zl}\p{Zp}\p{Bidi_Control}]/gu

/** For a whole output, whose lines are Baton's own. */
export function inertLines(text: string): string {
  return text.replace(OBEYED, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** For a text that must stay within its line. */
export function oneLine(text: string): string {
  return inertLines(text).replaceAll('\n', '\\n')
}

/** A copy of parsed JSON for people to read: each text and name in it is one line. */
export function inert<Value>(value: Value): Value {
  if (typeof value === 'string') return oneLine(value) as Value
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(inert) as Value
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [oneLine(name), inert(inner)])) as Value
}
