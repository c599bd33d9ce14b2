import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import { afterAll, expect, test } from 'vitest'
import { readLines } from '../../../node-runtime/src/ledger-tools/input/lines.ts'
import { readLine } from '../../../node-runtime/src/ledger-tools/submit/prepare-line.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-lines-'))
afterAll(() => rmSync(folder, { recursive: true }))
const file = join(folder, 'in.jsonl')

/** A value that looks like JSON itself, as many do. */
const put = (key: string) => ({ put: { key, value: '[{"a":1},{"b":"\\"]"}]' } })
const [A, B, C] = ['a', 'b', 'c'].map((key) => JSON.stringify(put(key)))

/** Each action as `line key`, or `line: why it is none`. */
async function read(content: string | Uint8Array, encoding?: string): Promise<string[]> {
  writeFileSync(file, content)
  const found: string[] = []
  for await (const line of readLines(file, { encoding })) {
    const content = readLine(line)
    const action = content.ok && content.value.kind === 'actions' ? content.value.actions[0] : null
    const key = action?.kind === 'put' ? action.key : ''
    found.push(content.ok ? `${line.number} ${key}` : `${line.number}: ${content.why}`)
  }
  return found
}

test('[CLI6] lines end with LF, CRLF or CR; blank lines and a byte order mark do not count', async () => {
  expect(await read(`\uFEFF${A}\r\n\r\n${B}\r${C}`)).toEqual(['1 a', '3 b', '4 c'])
  expect(await read(`\n  \n${A}\n${B}\n\n`)).toEqual(['3 a', '4 b'])
})

test('[CLI6] a line separator of Unicode inside a text is not the end of a line', async () => {
  expect(await read(`{"put":{"key":"a","value":"x\u2028y"}}\n${B}\n`)).toEqual(['1 a', '2 b'])
})

test('[CLI6] an action may be laid out over lines, and no part of it is ever an action by itself', async () => {
  const all = `{\n  "all": [\n    ${A},\n    ${B}\n  ]\n}`
  expect(await read(`${all}\n${C}\n`)).toEqual(['1 a', '7 c'])
  expect(await read(all.replace(',\n', '\n'))).toEqual([expect.stringMatching(/^1: not JSON/)])
  expect(await read(`${C}\n${all.slice(0, -1)}`)).toEqual(['1 c', expect.stringMatching(/^2: .* has no end/)])
  expect(await read(`{"put":{"key":"a\n${B}\n`)).toEqual([expect.stringMatching(/^1: not JSON/), '2 b'])
})

test('[CLI6] a JSON list works like lines, on one line or pretty-printed', async () => {
  const list = [put('a'), put('b'), put('c')]
  expect(await read(JSON.stringify(list))).toEqual(['1 a', '1 b', '1 c'])
  expect(await read(JSON.stringify(list, null, 2).replaceAll('\n', '\r\n'))).toEqual(['2 a', '8 b', '14 c'])
  expect(await read('\n[ ]\n')).toEqual([])
})

test('[CLI6] a JSON list of actions may have lists of objects in its values', async () => {
  const items = (key: string) => ({
    put: { key, value: { items: [{ a: 1 }, { a: [{ b: 2 }, {}] }, { a: 3 }], more: {} } },
  })
  expect(await read(JSON.stringify([items('a'), items('b')], null, 2))).toEqual(['2 a', '26 b'])
})

test('[CLI6] a list of many megabytes on one line is read action by action', async () => {
  const count = 60_000
  writeFileSync(file, `[${Array.from({ length: count }, (_, at) => JSON.stringify(put(`k${at}`))).join(',')}]`)
  let longest = 0
  let last = 0
  for await (const { text, order } of readLines(file)) {
    longest = Math.max(longest, text.length)
    last = order
  }
  expect([last, longest]).toEqual([count, JSON.stringify(put('k59999')).length])
})

test('[CLI6] an action of a list without its end does not spoil the next one', async () => {
  const [first, second, ...more] = await read(`[\n{"put":{"key":"a,\n${B},\n${C}\n]`)
  expect(first).toMatch(/^2: not JSON: /)
  expect([second, ...more]).toEqual(['3 b', '4 c'])
})

test('[CLI6] a comma too many is reported with its cause', async () => {
  expect(await read(`[\n${A},\n${B},\n]`)).toEqual([
    '2 a',
    '3 b',
    '3: there is a comma too many before this place in the list: remove it',
  ])
  const why = 'a comma follows the object: remove it, or put [ before the first line and ] after the last one'
  expect(await read(`${A},\n${B}\n`)).toEqual([`1: ${why}`, '2 b'])
})

test('[CLI6] what is wrong in a line is named', async () => {
  expect(await read('{"put":{"key":"a","value":""},}')).toEqual([
    '1: not JSON: there is a comma too many before character 31: remove it',
  ])
  expect(await read('{"“a”":1,“put”:{}}\n{"put":\u00A0{"key":"a"}}\n')).toEqual([
    '1: not JSON: a typographic quote (“, U+201C) at character 10: type it again',
    '2: not JSON: a special or invisible space (U+00A0) at character 8: type it again',
  ])
})

test('[CLI6] a list that was cut off is reported after its whole actions', async () => {
  const found = await read(`[${A},${B}`)
  expect(found).toEqual(['1 a', '1 b', '1: the list has no ] at its end: the file may be incomplete'])
})

test('[CLI6] a line that is longer than any transaction is reported, and not kept in memory', async () => {
  const long = 'x'.repeat(3 * LIMITS.inputLineCharacters)
  const why = 'it is longer than any transaction: a quote or a line end may be missing'
  expect(await read(`${A}\n${long}\n${B}\n`)).toEqual(['1 a', `2: ${why}`, '3 b'])
  expect(await read(`[${A},\n"${long}",\n${B}]`)).toEqual(['1 a', `2: ${why}`, '3 b'])
})

test('[TXT1] a line in another encoding is refused with its cause, and read when the encoding is named', async () => {
  const latin = Buffer.from(`${A}\n{"put":{"key":"Süd","value":""}}\n`, 'latin1')
  const [first, second] = await read(latin)
  expect(first).toBe('1 a')
  expect(second).toMatch(
    /^2: it is not valid UTF-8 \(line 2, character 17\): save the file as UTF-8, or name its encoding with --encoding/,
  )
  expect(await read(latin, 'windows-1252')).toEqual(['1 a', '2 Süd'])
  const gbk = Buffer.concat([
    Buffer.from('[{"put":{"key":"'),
    Buffer.from([0xd6, 0xd0]),
    Buffer.from('","value":""}}]'),
  ])
  expect(await read(gbk, 'gbk')).toEqual(['1 中'])
  expect((await read(gbk))[0]).toContain('is not valid UTF-8')
  expect((await read(Buffer.from(`${A}`, 'utf16le')))[0]).toContain('like UTF-16 without a byte order mark')
  expect(await read(Buffer.from(`\uFEFF${A}`, 'utf16le'))).toEqual(['1 a'])
})

test('[CLI6] a text with half a character is refused', async () => {
  expect(await read('{"put":{"key":"a","value":"Anna \\ud83d"}}')).toEqual([
    '1: put.value: has half a character, like a text that was cut in the middle of an emoji',
  ])
})
