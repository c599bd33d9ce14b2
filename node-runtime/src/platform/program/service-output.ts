/** HO1: standard output and standard error of a command that runs until it is stopped. */
import { Outlet } from './outlet.ts'

const OUTPUTS = ['stdout', 'stderr'] as const
type OutputName = (typeof OUTPUTS)[number]

/** A write to a file or terminal that lasts this long is taken to hang. */
const HUNG_MS = 500

const outlets = new Map<OutputName, Outlet>()

/** From now on, no write to the two streams blocks or fails: neither those of the log, nor those of an engine, an application or a library. */
export function shieldOutput(): void {
  for (const name of OUTPUTS) {
    const stream = process[name]
    const outlet = new Outlet(stream.fd)
    outlets.set(name, outlet)
    stream.write = (text: string | Uint8Array, ...rest: unknown[]) => {
      outlet.write(text)
      const written = rest.at(-1)
      if (typeof written === 'function') process.nextTick(written)
      return true
    }
    process.once('exit', () => outlet.flushSync(HUNG_MS))
  }
}

/** Since the start of the process. */
export function droppedLines(): ReadonlyMap<OutputName, number> {
  return new Map(OUTPUTS.map((name) => [name, outlets.get(name)?.droppedLines ?? 0]))
}

/** @param tell called when an output works again after it has dropped lines */
export function onOutputRecovered(tell: (output: OutputName, lines: number, why: string) => void): void {
  for (const [name, outlet] of outlets) outlet.onRecovered = (lines, why) => tell(name, lines, why)
}

export function isOutputBusy(): boolean {
  return [...outlets.values()].some(({ isBusy }) => isBusy)
}
