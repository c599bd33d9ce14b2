import { failure, type Result, success } from '@baton/shared/base/result'

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g

/**
 * The value of a field in compact JSON: fields in the order of `text`, numbers digit by digit. Objects and numbers of JavaScript keep neither.
 * Fails with BAD_REQUEST when programs could read the value in different ways.
 * @param text valid JSON: an object that has the field
 * @param path the names that lead to the field
 */
export function fieldText(text: string, path: readonly string[]): Result<string> {
  /** For each open object or list, the last name in it, and all names when it is an object of the value. */
  const open: { name: string | null; readonly names: Set<string> | null }[] = []
  let value = ''
  let inValue = false
  let string = ''
  for (const [token] of text.matchAll(TOKEN)) {
    const atPath = open.length === path.length
    if (atPath && (token === ',' || token === '}')) inValue = false
    if (token === '}' || token === ']') open.pop()
    if (token.startsWith('"')) {
      string = JSON.parse(token) as string
      if (inValue && !string.isWellFormed()) return failure('BAD_REQUEST', HALF_CHARACTER)
    }
    if (inValue) value += token.startsWith('"') ? JSON.stringify(string) : token
    if (token === '{' || token === '[') open.push({ name: null, names: inValue && token === '{' ? new Set() : null })
    if (token !== ':') continue
    const object = open.at(-1)!
    object.name = string
    if (object.names !== null) {
      if (object.names.has(string)) return failure('BAD_REQUEST', `has the field ${JSON.stringify(string)} twice`)
      object.names.add(string)
    } else if (atPath && path.every((name, depth) => open[depth]!.name === name)) {
      // Of two fields with one name, JSON.parse takes the last one.
      inValue = true
      value = ''
    }
  }
  return success(value)
}

/** The texts of the elements of a list that is not empty. @param list compact JSON, as `fieldText` returns it */
export function itemTexts(list: string): readonly string[] {
  const items: string[] = []
  let depth = 0
  let start = 1
  for (const { 0: token, index } of list.matchAll(TOKEN)) {
    if (depth === 1 && (token === ',' || token === ']')) {
      items.push(list.slice(start, index))
      start = index + 1
    }
    if (token === '{' || token === '[') depth += 1
    else if (token === '}' || token === ']') depth -= 1
  }
  return items
}

export const HALF_CHARACTER = 'has half a character, like a text that was cut in the middle of an emoji'
