/** What a process has written last, which usually says why it has ended. */
import type { ChildProcess } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { stripVTControlCharacters } from 'node:util'

const OUTPUT_CHARACTERS = 16_000
const LINE_CHARACTERS = 300
/** A process that it leaves running may keep its output open. */
const LAST_OUTPUT_MS = 100
/** A program in Go writes its stack, or its usage, after this line. */
const REASON = /^panic: .*|^Error: .*(?=\nUsage:)/m

/** Call the result after the exit of the process. It gives an empty text if there was no output. */
export function watchLastLine(child: ChildProcess): () => Promise<string> {
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (text) => {
      output = `${output}${text}`.slice(-OUTPUT_CHARACTERS)
    })
  }
  const closed = new Promise((resolve) => child.once('close', resolve))
  return async () => {
    await Promise.race([closed, sleep(LAST_OUTPUT_MS)])
    return lastLineOf(output)
  }
}

export function lastLineOf(output: string): string {
  const text = stripVTControlCharacters(output).trim()
  return (REASON.exec(text)?.[0] ?? text.split('\n').at(-1)!).slice(0, LINE_CHARACTERS)
}
