import { createHash } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { openProgress } from '../../../../node-runtime/src/cli/chain/submit/progress-file.ts'
import { readLines } from '../../../../node-runtime/src/input/lines.ts'

const folder = mkdtempSync(join(tmpdir(), 'baton-progress-'))
afterAll(() => rmSync(folder, { recursive: true }))
const [input, file] = [join(folder, 'in.jsonl'), join(folder, 'in.jsonl.progress')]

const put = (key: string, value = 'x') => JSON.stringify({ put: { key, value } })
const entry = (line: number, text: string) =>
  `${JSON.stringify({ line, of: createHash('sha256').update(text).digest('hex').slice(0, 16), id: 'i' })}\n`

/** The orders of the actions that are not done yet. */
async function open(): Promise<{ run: string; doneBefore: number; left: number[] }> {
  const progress = openProgress(file, false, { rules: 1, signer: null })
  const left: number[] = []
  for await (const line of readLines(input)) if (!progress.isDone(line)) left.push(line.order)
  await progress.close()
  return { run: progress.run, doneBefore: progress.doneBefore, left }
}

test('[CLI7] a progress file of version 0.1.0 resumes with the same transactions', async () => {
  const separated = put('b', 'one\u2028two')
  writeFileSync(input, `${put('a')}\r\n\r\n${separated}\r\n${put('c')}\r\n${put('d')}\r\n`)
  // That version took the separator for a line end, so c was its line 5, and refused both halves of b.
  const whole = `{"format":"baton-progress/1","run":"r1"}\n${entry(5, put('c'))}${entry(1, put('a'))}`
  writeFileSync(file, `${whole}{"line":6,"of":"0123`)
  expect(await open()).toEqual({ run: 'r1', doneBefore: 2, left: [3, 6] })
  expect(readFileSync(file, 'utf8')).toBe(whole)
})

test('[CLI7] the actions of a list are resumed one by one, also on one line', async () => {
  writeFileSync(input, `[${put('a')}, ${put('a')}, ${put('b')}]`)
  writeFileSync(file, `{"format":"baton-progress/1","run":"r2"}\n${entry(2, put('a'))}`)
  expect((await open()).left).toEqual([1, 3])
})
