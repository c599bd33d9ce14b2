import { createInterface, type ReadLineOptions } from 'node:readline'

/** One line from the terminal; null if the user ends the input with Ctrl-C or Ctrl-D. */
export function askLine(prompt: string, options: Omit<ReadLineOptions, 'input'>): Promise<string | null> {
  const terminal = createInterface({ ...options, input: process.stdin })
  return new Promise<string | null>((resolve) => {
    terminal.once('close', () => resolve(null))
    terminal.question(prompt, resolve)
  }).finally(() => terminal.close())
}
