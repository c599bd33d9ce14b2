/** Names the process that holds the lock of a data folder. It is stored in the lock file, for the next process that wants the folder. */
import { readlinkSync } from 'node:fs'
import { hostname } from 'node:os'
import type { DatabaseSync } from 'node:sqlite'

/** Where a process id is valid. */
export interface Place {
  /** Name of the host, or of the container. */
  readonly host: string
  /** Equal exactly for processes that see each other under their process ids. */
  readonly numbers: string
}

export interface Holder {
  readonly pid: number
  /** Null: written by a version that does not store it. */
  readonly place: Place | null
}

/** Two tables, because earlier versions write the first one, with these two columns. */
const TABLES = `
  CREATE TABLE IF NOT EXISTS holder (one INTEGER PRIMARY KEY CHECK (one = 1), pid INTEGER) STRICT;
  CREATE TABLE IF NOT EXISTS place (one INTEGER PRIMARY KEY CHECK (one = 1), pid INTEGER, host TEXT, numbers TEXT) STRICT;
`

export function writeHolder(database: DatabaseSync): void {
  const { host, numbers } = thisProcess()
  database.exec(TABLES)
  database.prepare('INSERT OR REPLACE INTO holder VALUES (1, ?)').run(process.pid)
  database.prepare('INSERT OR REPLACE INTO place VALUES (1, ?, ?, ?)').run(process.pid, host, numbers)
}

/** Null when it cannot be read. */
export function readHolder(database: DatabaseSync): Holder | null {
  const pid = read(database, 'SELECT pid FROM holder')?.pid
  if (typeof pid !== 'number') return null
  const place = read(database, `SELECT host, numbers FROM place WHERE pid = ${pid}`)
  return { pid, place: place === undefined ? null : { host: String(place.host), numbers: String(place.numbers) } }
}

function read(database: DatabaseSync, query: string): Record<string, unknown> | undefined {
  try {
    return database.prepare(query).get()
  } catch {
    return undefined
  }
}

/** A process id means something only where it was assigned: in its own container, each node may be process 1. */
export function inWords(holder: Holder | null, ownPid = process.pid): { readonly who: string; readonly stop: string } {
  if (holder === null) return { who: 'another process', stop: 'stop the other process' }
  const { pid, place } = holder
  // Two hosts may give their containers the same names and numbers, but no process shares its id with another one beside it.
  const isHere = pid !== ownPid && (place === null ? pid !== 1 : place.numbers === thisProcess().numbers)
  if (isHere && pid === 1) return { who: 'the main process of this container', stop: 'stop this container' }
  if (isHere) return { who: `process ${pid}`, stop: `stop process ${pid} (kill ${pid})` }
  const where = place === null ? '' : ` (${place.host})`
  return {
    who: `a node in another container or on another host${where}`,
    stop: place === null ? 'stop that container or node' : `stop the container or node on ${place.host}`,
  }
}

function thisProcess(): Place {
  const host = hostname()
  try {
    // Linux: the namespace that process ids belong to. The first namespace has the same name on every host, so the name of the host is added.
    return { host, numbers: `${host} ${readlinkSync('/proc/self/ns/pid')}` }
  } catch {
    return { host, numbers: host }
  }
}
