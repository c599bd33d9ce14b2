/** Ed25519 verification: single votes on this thread, transactions in bulk on others (GU4). */
import type { BulkOptions, SignedMessage, Verifier } from '@baton/shared/base/crypto/signing'
import { signatureProblem } from '@baton/shared/base/crypto/strict-ed25519'
import { KnownKeys } from './keys.ts'
import { type Choice, chooseLibrary } from './libraries.ts'
import { libraryPool } from './library-pool.ts'
import { type Admitted, opensslPool, type Pool } from './pool.ts'

/** Wrong keys and signatures answered in one go. More of them wait for the next iteration of the event loop. */
const REFUSED_AT_ONCE = 16

/** One call of `verifyAll`. */
interface Call {
  readonly valid: boolean[]
  left: number
  readonly isWanted: BulkOptions['isWanted']
  readonly done: (valid: readonly boolean[]) => void
}

interface Job {
  readonly signed: SignedMessage
  readonly call: Call
  readonly at: number
}

function answer({ call, at }: Job, valid: boolean): void {
  call.valid[at] = valid
  call.left--
  if (call.left === 0) call.done(call.valid)
}

/** First in, first out. Removing the first element of a long array would move all others each time. */
class Queue {
  #jobs: Job[] = []
  #next = 0

  push(job: Job): void {
    this.#jobs.push(job)
  }

  take(): Job | undefined {
    const job = this.#jobs[this.#next]
    if (job === undefined) return undefined
    this.#next++
    if (this.#next * 2 >= this.#jobs.length) {
      this.#jobs = this.#jobs.slice(this.#next)
      this.#next = 0
    }
    return job
  }
}

let installed: Choice | undefined

export function installedLibrary(): Choice {
  installed ??= chooseLibrary()
  return installed
}

/** @param library null: OpenSSL verifies */
export function ed25519Verifier(
  library = installedLibrary().library,
  threadsMax?: number,
): Verifier & Pick<Pool, 'name'> {
  const pool = library === null ? opensslPool() : libraryPool(library, threadsMax)
  const keys = new KnownKeys()
  /** A block that a vote waits for is verified before any transactions of clients. */
  const urgent = new Queue()
  const waiting = new Queue()
  let isDue = false

  /** Null when ID6 refuses the key or the signature. */
  function admit({ key, message, signature }: SignedMessage): Admitted | null {
    const known = signatureProblem(signature) === null ? keys.find(key) : null
    return known === null ? null : { key: known, message, signature }
  }

  /** The next jobs for the pool. Keys are parsed only now: parsing a thousand new ones at once would block this thread for a tenth of a second. */
  function next(room: number): readonly (readonly [Job, Admitted])[] {
    const batch: (readonly [Job, Admitted])[] = []
    for (let refused = 0; batch.length < room && refused < REFUSED_AT_ONCE;) {
      const job = urgent.take() ?? waiting.take()
      if (job === undefined) break
      if (job.call.isWanted?.(job.at) === false) {
        answer(job, false)
        continue
      }
      const admitted = admit(job.signed)
      if (admitted !== null) batch.push([job, admitted])
      else {
        refused++
        answer(job, false)
      }
      if (refused === REFUSED_AT_ONCE) pumpSoon()
    }
    return batch
  }

  /** The calls of one iteration of the event loop share batches. */
  function pumpSoon(): void {
    if (isDue) return
    isDue = true
    setImmediate(() => {
      isDue = false
      pump()
    })
  }

  function pump(): void {
    for (let room = pool.room(); room > 0; room = pool.room()) {
      const batch = next(room)
      if (batch.length === 0) return
      pool.check(
        batch.map(([, admitted]) => admitted),
        (valid) => {
          for (const [at, [job]] of batch.entries()) answer(job, valid[at] === true)
          pump()
        },
      )
    }
  }

  return {
    name: pool.name,
    verify(signed) {
      const admitted = admit(signed)
      return admitted !== null && pool.verify(admitted)
    },
    verifyAll(all, { isUrgent = false, isWanted } = {}) {
      if (all.length === 0) return Promise.resolve([])
      return new Promise((done) => {
        const call: Call = { valid: all.map(() => false), left: all.length, isWanted, done }
        const queue = isUrgent ? urgent : waiting
        for (const [at, signed] of all.entries()) queue.push({ signed, call, at })
        if (isUrgent) pump()
        else pumpSoon()
      })
    },
  }
}
