/** The tables of a node, by version. Never edit a released version: add a new one at the end. A new one must keep `REDO_MARKS`. */
import type { DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import { storageDamaged } from '../../platform/files/storage-error.ts'

export const DATABASE_FILE = 'node.db'
/** The latest commits of a node that runs or has crashed (`group-commit.ts`). */
export const REDO_FILES = [`${DATABASE_FILE}-redo`, `${DATABASE_FILE}-redo2`] as const
/**
 * Added to the version while the redo files may have commits that the tables lack. A program that cannot read them then refuses the database, and
 * still opens that of a node which was stopped. 0.3.0 has one file of another format, and takes the last three digits for the version.
 */
const REDO_MARKS = { released: 1_000, segments: 1_100 } as const
const VERSIONS = 100
/** "Batn" in SQLite's header: tells a database of Baton from any other. */
const APPLICATION_ID = 0x4261746e

const MIGRATIONS: readonly string[] = [
  `
  -- Small values a node has promised to keep: canonical CBOR and its SHA-256.
  CREATE TABLE promises (
    name  TEXT PRIMARY KEY,
    value BLOB NOT NULL,
    sum   TEXT NOT NULL
  ) STRICT, WITHOUT ROWID;

  -- The replicated log above its base (GU3).
  CREATE TABLE log (
    position   INTEGER PRIMARY KEY,
    generation INTEGER NOT NULL,
    epoch      INTEGER NOT NULL,
    kind       TEXT    NOT NULL,
    previous   TEXT    NOT NULL,
    hash       TEXT    NOT NULL,
    body       BLOB    NOT NULL
  ) STRICT;

  CREATE TABLE blocks (
    height      INTEGER PRIMARY KEY,
    hash        TEXT NOT NULL,
    result      TEXT NOT NULL,
    certificate BLOB NOT NULL,
    bytes       BLOB NOT NULL
  ) STRICT;

  -- Rows in order of execution, ids in an index of their own: with the (random) id as primary key a block dirties twice as
  -- many pages.
  CREATE TABLE transactions (
    id       BLOB    NOT NULL UNIQUE,
    height   INTEGER NOT NULL,
    position INTEGER NOT NULL,
    receipt  BLOB    NOT NULL
  ) STRICT;

  CREATE TABLE state (
    key   TEXT PRIMARY KEY,
    value BLOB NOT NULL
  ) STRICT;

  CREATE TABLE buckets (
    bucket INTEGER PRIMARY KEY,
    hash   BLOB NOT NULL,
    leaves BLOB NOT NULL
  ) STRICT;
  `,
  `
  -- The promises "recovered" and "crossed" (RC3) and log entries of kind "legacy". No table changes; a program that knows
  -- version 1 only would ignore them and sign what the marks forbid, so it must refuse the file.
  `,
  `
  -- The promise "reshape" holds what the registry has recorded, with its content (RG8); a bare statement was never written. A program
  -- that knows version 2 only would go on under a new sync set without keeping what proves it.
  DELETE FROM promises WHERE name = 'reshape';
  `,
]

/** @throws BatonError when it is not a database of Baton, or newer than this program */
export function schemaVersion(database: DatabaseSync, folder: string): number {
  const version = pragma(database, 'user_version') % VERSIONS
  const owner = pragma(database, 'application_id')
  if (owner !== APPLICATION_ID && (owner !== 0 || version !== 0 || hasTables(database))) {
    throw storageDamaged(folder, `${DATABASE_FILE} in ${folder} is not a database of Baton`, { owner, version })
  }
  if (version > MIGRATIONS.length) {
    throw new BatonError('STORAGE_FAILED', `${folder} was written by a newer Baton (schema ${version})`, {
      why: 'an older Baton cannot read the data of a newer one',
      remedy: `install a Baton that knows schema ${version}; this one knows up to ${MIGRATIONS.length}`,
      details: { folder, found: version, known: MIGRATIONS.length },
    })
  }
  return version
}

/** Brings the database to the newest version. @throws BatonError as `schemaVersion` */
export function migrate(database: DatabaseSync, folder: string): void {
  for (let next = schemaVersion(database, folder); next < MIGRATIONS.length; next++) {
    const statements = `${MIGRATIONS[next]}; PRAGMA application_id = ${APPLICATION_ID}; PRAGMA user_version = ${next + 1}`
    database.exec(`BEGIN IMMEDIATE; ${statements}; COMMIT`)
  }
}

/** The format of the redo files; null: the tables need none. */
export function redoMark(database: DatabaseSync): keyof typeof REDO_MARKS | null {
  const version = pragma(database, 'user_version')
  if (version < REDO_MARKS.released) return null
  return version - (version % VERSIONS) === REDO_MARKS.segments ? 'segments' : 'released'
}

export function markForRedo(database: DatabaseSync, isMarked: boolean): void {
  database.exec(`PRAGMA user_version = ${MIGRATIONS.length + (isMarked ? REDO_MARKS.segments : 0)}`)
}

function pragma(database: DatabaseSync, name: 'user_version' | 'application_id'): number {
  return Number(database.prepare(`PRAGMA ${name}`).get()?.[name] ?? 0)
}

function hasTables(database: DatabaseSync): boolean {
  return database.prepare('SELECT 1 FROM sqlite_schema LIMIT 1').get() !== undefined
}

/** Begins the reason with which every version marks the log of a backup as incomplete. */
export const IS_BACKUP = 'its data is a backup'
