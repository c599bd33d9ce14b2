/** Progress of a long command, on standard error. */
import type { OutputOptions } from '../platform/program/command-io.ts'

/** A terminal has one line that is redrawn. A log gets a line for each stage, and few more. */
const EVERY_MS = { terminal: 100, log: 5_000 }

export interface StageProgress extends Disposable {
  /** @param all 0 when the stage cannot tell how far it is */
  show(stage: string, done: number, all: number): void
}

export function stageProgress({ json }: OutputOptions): StageProgress {
  const isTerminal = process.stderr.isTTY && json !== true
  let last = { stage: '', at: 0 }
  return {
    show(stage, done, all) {
      const at = performance.now()
      // A script that reads JSON gets no line from a short run but that of an error.
      const isNew = stage !== last.stage && json !== true
      if (!isNew && at - last.at < EVERY_MS[isTerminal ? 'terminal' : 'log']) return
      last = { stage, at }
      const [part, whole] = [done, all].map((count) => count.toLocaleString('en-US'))
      const text = all === 0 ? `${stage} …` : `${stage}: ${part} of ${whole} (${Math.floor((100 * done) / all)} %)`
      if (json === true) process.stderr.write(`${JSON.stringify({ stage, done, all })}\n`)
      else process.stderr.write(isTerminal ? `\r${text}\x1b[K` : `${text}\n`)
    },
    [Symbol.dispose]() {
      if (isTerminal) process.stderr.write('\r\x1b[K')
    },
  }
}
