/** Commands and waits of this part. */
import { execFile } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'

export interface RunOptions {
  readonly cwd?: string
  readonly input?: string
}

/** Returns the standard output. @throws with all output when the command fails */
export function run(words: readonly string[], { cwd, input = '' }: RunOptions = {}): Promise<string> {
  const [program, ...args] = words
  return new Promise((resolve, reject) => {
    const child = execFile(program!, args, { cwd, maxBuffer: 2 ** 26 }, (error, output) =>
      error === null ? resolve(output) : reject(new Error(`${error.message}${output}`)),
    )
    child.stdin!.on('error', () => undefined).end(input)
  })
}

/** Waits until `look` gives something true. An error counts as not yet. */
export async function until<Found>(
  what: string,
  look: () => Promise<Found> | Found,
  ms = 90_000,
): Promise<NonNullable<Found>> {
  const end = performance.now() + ms
  for (let cause: unknown; ; await sleep(200)) {
    try {
      const found = await look()
      if (found) return found
    } catch (error) {
      cause = error
    }
    if (performance.now() > end) throw new Error(`not within ${ms} ms: ${what}`, { cause })
  }
}
