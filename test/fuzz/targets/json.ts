/** Exact JSON against `JSON.parse`, and the splitters that cut a file into actions. */
import assert from 'node:assert/strict'
import { LIMITS } from '@baton/shared/base/limits'
import type { InputLine, Splitter } from '../../../node-runtime/src/ledger-tools/input/input-line.ts'
import { doubtsInJson } from '../../../node-runtime/src/ledger-tools/input/json-doubts.ts'
import { LineSplitter } from '../../../node-runtime/src/ledger-tools/input/split-lines.ts'
import { ListSplitter } from '../../../node-runtime/src/ledger-tools/input/split-list.ts'
import { readLine } from '../../../node-runtime/src/ledger-tools/submit/prepare-line.ts'
import { fieldText, itemTexts } from '../../../node-runtime/src/platform/text/json-field.ts'
import { piecesOf } from '../target.ts'

export const WORDS = [
  '"put":',
  '"value":',
  '"all":',
  '"__proto__":',
  '"amount":1.00',
  '\\u0076',
  '\\ud83d',
  '\\"',
  ',\n',
  '\r\n',
  '1e400',
  '\u2028',
  '\u200b',
]

export function seeds() {
  const put = '{"put":{"key":"k","value":{"b":1.10,"1":[null,"\\u00e9"]}}}'
  const pay = '{"pay":{"to":"ypOsFwUYcHHWe4PH_w7-gQjo7EUwV113JoeTM9vavnw","amount":5,"reference":"r"}}'
  return [put, `${put}\n{\n"signed":"AA"}\n`, `[\n${put},\n${pay}\n]`, `{"all":[${put},${pay}]}`]
}

export function check(input: Buffer): void {
  const text = input.toString()
  const [, items] = [LineSplitter, ListSplitter].map((Kind) => {
    const lines = split(new Kind(), [text])
    // Where an action becomes too long depends on the pieces.
    if (text.length <= LIMITS.inputLineCharacters) assert.deepEqual(split(new Kind(), piecesOf(text)), lines)
    return lines
  })
  readLine({ text })
  Array.from(doubtsInJson(text))
  const value = parsed(text)
  if (value === undefined) return
  const exact = fieldText(`{"a":0,"put":{"value":${text}},"value":0}`, ['put', 'value'])
  if (!exact.ok) return
  assertSame([exact.value], [value])
  if (!Array.isArray(value) || value.length === 0) return
  assertSame(itemTexts(exact.value), value)
  assertSame(
    items!.map((item) => item.text),
    value,
  )
}

function split(splitter: Splitter, pieces: readonly string[]): readonly InputLine[] {
  return [...pieces.flatMap((piece) => splitter.write(piece)), ...splitter.end()]
}

/** Undefined also for what is nested too deeply to be compared. */
function parsed(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text)
    JSON.stringify([[value]])
    return value
  } catch {
    return undefined
  }
}

function assertSame(texts: readonly string[], values: readonly unknown[]): void {
  assert.equal(JSON.stringify(texts.map((text) => JSON.parse(text))), JSON.stringify(values))
}
