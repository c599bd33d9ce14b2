/** Translates errors of SQLite into storage error codes. */
import { rmSync, writeFileSync } from 'node:fs'
import { constants } from 'node:os'
import { join } from 'node:path'
import { AssertionFailure } from '@baton/shared/base/assert'
import { BatonError } from '@baton/shared/base/errors'

/** Primary result codes: https://sqlite.org/rescode.html. An extended code has its primary one in the low byte. */
const ERROR = 1
const BUSY = 5
const READ_ONLY = 8
const CORRUPT = 11
const FULL = 13
const CONSTRAINT = 19
const NOT_A_DATABASE = 26
/** The WAL index could not grow, because the disk is full. */
const IOERR_SHMSIZE = 4_874
/** SQLite has this code for a quota, as for any failed write. */
const IOERR_WRITE = 778
const PROBE_BYTES = 65_536

interface SqliteError extends Error {
  readonly errcode: number
}

function isSqliteError(error: unknown): error is SqliteError {
  return error instanceof Error && 'errcode' in error && typeof error.errcode === 'number'
}

export function isBusy(error: unknown): boolean {
  return isSqliteError(error) && (error.errcode & 0xff) === BUSY
}

/** For a statement that is known to be right: the permissions of the file forbid a write, or its header or schema does. */
export function isUnwritable(error: unknown): boolean {
  return isSqliteError(error) && [ERROR, READ_ONLY].includes(error.errcode)
}

/** The file is not a database, or a damaged one. */
export function isDamaged(error: unknown): boolean {
  return isSqliteError(error) && [CORRUPT, NOT_A_DATABASE].includes(error.errcode & 0xff)
}

/**
 * A write has found no space. After a failed fsync SQLite has another code, but a call of the system has the same.
 * @param folder without it, a quota that SQLite has met is not seen
 */
export function isDiskFull(error: unknown, folder = ''): boolean {
  const coded = storageError(error, folder, '')
  return coded instanceof BatonError && coded.code === 'STORAGE_FULL'
}

/** The error to throw instead of `error`. An error that comes neither from SQLite nor from a call of the system is returned unchanged. */
export function storageError(error: unknown, folder: string, action: string): unknown {
  if (error instanceof Error && 'syscall' in error) {
    return (lacksSpace(error) ? storageFull : storageFailed)({ folder, action }, error)
  }
  if (!isSqliteError(error)) return error
  const details = { folder, action, sqlite: error.errcode }
  const primary = error.errcode & 0xff
  if (primary === FULL || error.errcode === IOERR_SHMSIZE || (error.errcode === IOERR_WRITE && isOverQuota(folder)))
    return storageFull(details, error)
  if (isDamaged(error)) {
    return storageDamaged(folder, `the database is damaged (${action}): ${error.message}`, details, error)
  }
  if (primary === BUSY) {
    return new BatonError('STORAGE_FAILED', `cannot ${action} in ${folder}: another program has locked it`, {
      why: 'another program holds a lock on the database',
      remedy: `end the program that uses ${folder}, such as a backup or sqlite3, then start the node again`,
      details,
      cause: error,
    })
  }
  // A duplicate row, or one of the wrong type: the machines must never ask for such a write.
  if (primary === CONSTRAINT) return new AssertionFailure(`${action}: ${error.message}`)
  return storageFailed(details, error)
}

/** Node has no name for the error of a quota. */
export function lacksSpace(error: unknown): boolean {
  const { code, errno } = error as NodeJS.ErrnoException
  return code === 'ENOSPC' || code === 'EDQUOT' || errno === -constants.errno.EDQUOT
}

function isOverQuota(folder: string): boolean {
  if (folder === '') return false
  const file = join(folder, 'quota.probe')
  try {
    try {
      writeFileSync(file, Buffer.alloc(PROBE_BYTES, 1), { flush: true })
    } finally {
      rmSync(file, { force: true })
    }
    return false
  } catch (error) {
    return lacksSpace(error)
  }
}

type Details = { readonly folder: string; readonly action: string }

function storageFull(details: Details, error: Error): BatonError {
  const { folder, action } = details
  return new BatonError('STORAGE_FULL', `no space left in ${folder} (${action})`, {
    remedy: `free space on the disk of ${folder}, then start the node again; no acknowledged data is lost`,
    details,
    cause: error,
  })
}

function storageFailed(details: Details, error: Error): BatonError {
  const { folder, action } = details
  return new BatonError('STORAGE_FAILED', `cannot ${action} in ${folder}: ${error.message}`, {
    remedy: `check the disk, the mount and the permissions of ${folder}, then start the node again`,
    details,
    cause: error,
  })
}

/** EL6: the stored data differs from what was written; the node is not electable until it has re-synced. */
export function storageDamaged(
  folder: string,
  message: string,
  details: Record<string, unknown> = {},
  cause?: unknown,
): BatonError {
  return new BatonError('STORAGE_DAMAGED', message, {
    remedy: `run baton rebuild, which puts the database in ${folder} aside and keeps everything else. Then start the node again: it re-syncs from its peers before it can become master`,
    details: { folder, ...details },
    cause,
  })
}
