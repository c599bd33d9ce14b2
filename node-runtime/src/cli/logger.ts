import { type Log, type LogFields, OWN_FIELDS } from '@baton/shared/base/log'
import { type DestinationStream, type Logger, pino } from 'pino'
import { preciseClock } from '../platform/precise-clock.ts'
import { inert, inertLines } from '../platform/text/inert.ts'
import type { LogLevel } from '../setup/config/types.ts'

export interface LoggerOptions {
  readonly level: LogLevel
  /** Fields of every line: `{ node, cluster }`. */
  readonly base: Readonly<Record<string, string>>
  /** Default: true when standard output is a terminal. */
  readonly readable?: boolean
  /** Default: standard output. */
  readonly to?: DestinationStream
}

/**
 * JSON lines on standard output, readable ones on a terminal. `at` is Unix time in ms with three decimals, precise enough to order
 * the events of one host.
 */
export async function createLogger({ level, base, readable, to = process.stdout }: LoggerOptions): Promise<Log> {
  const preciseNow = preciseClock(Date.now, () => performance.now(), performance.timeOrigin)
  const options = {
    level,
    base,
    timestamp: () => `,"at":${preciseNow().toFixed(3)}`,
    formatters: { level: (label: string) => ({ level: label }) },
  }
  const output =
    (readable ?? process.stdout.isTTY)
      ? await readableOutput(to)
      : { write: (line: string) => to.write(inertLines(line)) }
  return toLog(pino(options, output), new Set([...OWN_FIELDS, ...Object.keys(base)]))
}

/** @param written the fields that are on every line already */
function toLog(logger: Logger, written: ReadonlySet<string>): Log {
  return {
    debug: (fields, message) => logger.debug(apart(fields, written), message),
    info: (fields, message) => logger.info(apart(fields, written), message),
    warn: (fields, message) => logger.warn(apart(fields, written), message),
    error: (fields, message) => logger.error(apart(fields, written), message),
    fatal: (fields, message) => logger.fatal(apart(fields, written), message),
    with: (fields) => {
      const added = apart(fields, written)
      return toLog(logger.child(added), new Set([...written, ...Object.keys(added)]))
    },
  }
}

/**
 * Pino writes a field of a line beside a field of the logger with the same name, and readers of JSON keep one of the two. So such a field moves into
 * `about`. The type of the fields refuses these names, but not in an object that is put together at run time.
 */
function apart(fields: LogFields, written: ReadonlySet<string>): LogFields {
  const repeated = Object.keys(fields).filter((name) => written.has(name))
  if (repeated.length === 0) return fields
  const entries = Object.entries(fields)
  const other = Object.fromEntries(entries.filter(([name]) => !written.has(name)))
  let about = 'about'
  while (written.has(about) || about in other) about += '-more'
  return { ...other, [about]: Object.fromEntries(entries.filter(([name]) => written.has(name))) }
}

async function readableOutput(to: DestinationStream): Promise<DestinationStream> {
  const { prettyFactory } = await import('pino-pretty')
  const readable = prettyFactory({
    timestampKey: 'at',
    translateTime: 'SYS:HH:MM:ss.l',
    ignore: 'node,cluster',
    colorize: true,
  })
  return { write: (line) => to.write(readable(inert(JSON.parse(line)))) }
}
