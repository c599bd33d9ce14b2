/**
 * What this user has paid from files on this host, whatever they are called (CLI21). A run claims all its payments before it sends one, and gives back
 * those that it has not made when it ends. So a copy is also recognized while the run goes on, and after a crash.
 */
import { accessSync, constants } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { BatonError } from '@baton/shared/base/errors'
import { LIMITS } from '@baton/shared/base/limits'
import { reasonOf } from '../../platform/files/file-error.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import type { Spelling } from './plan.ts'
import type { Submitter } from './progress-file.ts'

export interface Submission extends Submitter {
  readonly run: string
  /** Absolute paths of the input and of its progress file. */
  readonly file: string
  readonly progress: string
}

export interface Payment {
  readonly digest: string
  readonly isReferenced: boolean
  /** How often the file has it, and how often this run would pay it. */
  readonly count: number
  readonly due: number
}

/** A payment with a reference, by its whole digest. */
export interface Spelled extends Pick<Spelling, 'line' | 'look'> {
  readonly digest: string
  readonly isDue: boolean
}

/** An earlier submission that has paid `again` of the payments which are due. */
export interface Original extends Pick<Submission, 'run' | 'signer' | 'file' | 'progress'> {
  readonly at: number
  readonly again: number
  /** The first line, if these payments have references here and there. */
  readonly respelled: number | null
}

const TABLES = `
  CREATE TABLE IF NOT EXISTS submissions (
    id INTEGER PRIMARY KEY, run TEXT UNIQUE, network TEXT, genesis TEXT, signer TEXT, file TEXT, progress TEXT, at INTEGER, size INTEGER,
    last TEXT, confirmed INTEGER
  ) STRICT;
  CREATE TABLE IF NOT EXISTS payments (
    submission INTEGER REFERENCES submissions ON DELETE CASCADE, digest TEXT, referenced INTEGER, paid INTEGER, PRIMARY KEY (submission, digest, referenced)
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS payments_by_digest ON payments (digest);
  CREATE TABLE IF NOT EXISTS spellings (
    submission INTEGER REFERENCES submissions ON DELETE CASCADE, digest TEXT, look INTEGER, PRIMARY KEY (submission, digest)
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS spellings_by_look ON spellings (look);
  CREATE TEMP TABLE own (digest TEXT, referenced INTEGER, count INTEGER, due INTEGER, PRIMARY KEY (digest, referenced)) STRICT, WITHOUT ROWID;
  CREATE TEMP TABLE own_spellings (look INTEGER, digest TEXT, line INTEGER, due INTEGER, PRIMARY KEY (look, digest)) STRICT, WITHOUT ROWID;
`

/** The submissions `s` that count. Until a submission is complete, its confirmation holds for the others that have not run since. */
const COUNTS = `
  s.network = :network AND coalesce(s.genesis = :genesis, TRUE) AND s.signer IN (SELECT value FROM json_each(:signers))
  AND (s.run = :run OR s.at > coalesce((SELECT confirmed FROM submissions WHERE run = :run), 0))
`

/**
 * Two payments with references are the ledger's to tell apart. Within one submission, the progress file knows a payment, unless it has got or lost a
 * reference. Files are alike when they share half of the payments of the smaller one.
 */
const ORIGINAL = `
  SELECT s.run, s.signer, s.file, s.progress, s.at, sum(min(own.due, p.paid)) AS again, NULL AS respelled
  FROM own CROSS JOIN payments p ON p.digest = own.digest CROSS JOIN submissions s ON s.id = p.submission
  WHERE ${COUNTS} AND NOT (p.referenced AND own.referenced) AND (s.run <> :run OR p.referenced <> own.referenced)
  GROUP BY s.id HAVING again > 0 AND 2 * count(*) >= min(s.size, (SELECT count(*) FROM own))
  ORDER BY again DESC, s.at DESC LIMIT 1
`

/** The ledger takes these for other references. One such payment is enough, unless it was also sent as it is spelled now. */
const RESPELLED = `
  SELECT s.run, s.signer, s.file, s.progress, s.at, count(DISTINCT own.digest) AS again, min(own.line) AS respelled
  FROM own_spellings own CROSS JOIN spellings p ON p.look = own.look CROSS JOIN submissions s ON s.id = p.submission
  WHERE own.due AND p.digest <> own.digest AND ${COUNTS} AND NOT EXISTS (
    SELECT 1 FROM spellings same CROSS JOIN submissions s ON s.id = same.submission WHERE same.look = own.look AND same.digest = own.digest AND ${COUNTS}
  )
  GROUP BY s.id ORDER BY again DESC, s.at DESC LIMIT 1
`

const KEPT_MS = LIMITS.referenceDays * 86_400_000
/** Another process may be claiming millions of payments. */
const LOCKED_MS = 120_000

export function stateFolder(): string {
  return join(process.env.XDG_STATE_HOME || join(homedir(), '.local/state'), 'baton')
}

/** Null when the folder can be written. */
export function whyUnwritable(folder: string): string | null {
  try {
    makeFolder(folder, 0o700)
    accessSync(folder, constants.W_OK)
    return null
  } catch (error) {
    return reasonOf(error)
  }
}

/** All methods throw BatonError STORAGE_FAILED. */
export class PaidFiles {
  readonly #file: string
  readonly #database: DatabaseSync
  readonly #own: Submission
  /** The last transaction with payments that this submission has sent from this host, and the progress file that it was written to. */
  readonly before: { readonly last: string; readonly progress: string } | null
  #last: string | null
  #id: number | null = null

  constructor(folder: string, own: Submission, payments: Iterable<Payment>, spellings: Iterable<Spelled>) {
    this.#file = join(folder, 'paid.db')
    this.#own = own
    this.#database = this.#guarded(() => new DatabaseSync(this.#file, { timeout: LOCKED_MS }))
    this.before = this.#inTransaction(() => {
      this.#database.exec(TABLES)
      const insert = this.#database.prepare('INSERT INTO own VALUES (?, ?, ?, ?)')
      for (const { digest, isReferenced, count, due } of payments) insert.run(digest, Number(isReferenced), count, due)
      const spell = this.#database.prepare('INSERT OR IGNORE INTO own_spellings VALUES (?, ?, ?, ?)')
      for (const { look, digest, line, isDue } of spellings) spell.run(look, digest, line, Number(isDue))
      const known = this.#database.prepare('SELECT last, progress FROM submissions WHERE run = ? AND last IS NOT NULL')
      return (known.get(own.run) ?? null) as PaidFiles['before']
    })
    this.#last = this.before?.last ?? null
  }

  /**
   * Claims the payments, unless they repeat those of an earlier submission, which is returned then.
   * @param signers the keys whose submissions count; null: the user has confirmed a repeat
   */
  claim(signers: readonly string[] | null): Original | null {
    const { run, network, genesis, signer, file, progress } = this.#own
    const change = (sql: string, ...values: readonly (string | number | null)[]) =>
      this.#database.prepare(sql).run(...values)
    return this.#inTransaction(() => {
      const find = (sql: string) =>
        this.#database.prepare(sql).get({ run, network, genesis, signers: JSON.stringify(signers ?? []) })
      const original = find(ORIGINAL) ?? find(RESPELLED)
      if (original !== undefined) return original as unknown as Original
      change(
        'INSERT OR IGNORE INTO submissions (run, network, genesis, signer) VALUES (?, ?, ?, ?)',
        run,
        network,
        genesis,
        signer,
      )
      const id = this.#database.prepare('SELECT id FROM submissions WHERE run = ?').get(run)!.id as number
      change('DELETE FROM payments WHERE submission = ? AND NOT paid', id)
      change(
        'INSERT INTO payments SELECT ?, digest, referenced, count FROM own WHERE TRUE ON CONFLICT DO UPDATE SET paid = max(paid, excluded.paid)',
        id,
      )
      change('INSERT OR IGNORE INTO spellings SELECT ?, digest, look FROM own_spellings', id)
      // Also orders the runs, so it must rise when the clock does not.
      const at = Math.max(
        Date.now(),
        Number(this.#database.prepare('SELECT max(at) AS at FROM submissions').get()!.at) + 1,
      )
      if (signers === null) change('UPDATE submissions SET confirmed = ? WHERE id = ?', at, id)
      const size = '(SELECT count(*) FROM payments WHERE submission = id)'
      change(
        `UPDATE submissions SET file = ?, progress = ?, at = ?, size = ${size} WHERE id = ?`,
        file,
        progress,
        at,
        id,
      )
      change('DELETE FROM submissions WHERE at < ?', Date.now() - KEPT_MS)
      this.#id = id
      return null
    })
  }

  /** False: since `claim`, another process has sent payments of this submission, with a copy of its progress file. */
  sending(id: string): boolean {
    const { changes } = this.#guarded(() =>
      this.#database
        .prepare('UPDATE submissions SET last = ? WHERE id = ? AND last IS ?')
        .run(id, this.#id, this.#last),
    )
    if (changes === 1) this.#last = id
    return changes === 1
  }

  /** Gives back the claimed payments that were certainly not made. @param isTaken `isBare`: the digest leaves out the payment's reference */
  release(isTaken: (digest: string, isBare: boolean) => boolean, isComplete: boolean): void {
    this.#guarded(() => {
      if (isComplete) this.#database.prepare('UPDATE submissions SET confirmed = NULL WHERE id = ?').run(this.#id)
      this.#database.function('is_taken', (digest, referenced) => Number(isTaken(digest as string, referenced === 1)))
      const isOwn = 'EXISTS (SELECT 1 FROM submissions WHERE id = :id AND last IS :last)'
      for (const sql of [
        `UPDATE payments SET paid = 0 WHERE submission = :id AND NOT is_taken(digest, referenced) AND ${isOwn}`,
        `DELETE FROM spellings WHERE submission = :id AND NOT is_taken(digest, FALSE) AND ${isOwn}`,
      ])
        this.#database.prepare(sql).run({ id: this.#id, last: this.#last })
    })
  }

  close(): void {
    this.#database.close()
  }

  #inTransaction<Value>(work: () => Value): Value {
    return this.#guarded(() => {
      this.#database.exec('BEGIN IMMEDIATE')
      const value = work()
      this.#database.exec('COMMIT')
      return value
    })
  }

  #guarded<Value>(work: () => Value): Value {
    try {
      return work()
    } catch (error) {
      throw new BatonError(
        'STORAGE_FAILED',
        `${this.#file}, which lists the files that were paid, cannot be used: ${reasonOf(error)}`,
        {
          remedy:
            'fix that, and run the same command again. If the file is damaged, delete it: copies of earlier files are then not recognized',
          cause: error,
        },
      )
    }
  }
}
