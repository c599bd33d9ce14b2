/**
 * LM1: looks up host names for every connection that Baton opens. The host's resolver blocks a thread for each name, for 10 s and more if a name
 * server is silent, and Node has two threads for that. So a name is asked once at a time, silent names wait for each other, and the last answer serves meanwhile.
 */
import type { LookupAddress, LookupOptions } from 'node:dns'
import { lookup as lookUpHere } from 'node:dns/promises'
import type { LookupFunction } from 'node:net'

export type Question = Pick<LookupOptions, 'family' | 'hints'>

export interface Resolver {
  /** How many lookups it runs at once. */
  readonly threads: number
  resolve(name: string, question: Question): Promise<readonly LookupAddress[]>
}

interface Name {
  known: readonly LookupAddress[] | null
  /** The last lookup was slow, or the resolver could not answer it. */
  isSilent: boolean
  running: Promise<readonly LookupAddress[]> | null
  /** `performance.now()` */
  askedAt: number
}

/** A known name waits this long for a new answer: less than the probe of a master may take (EL1). */
const FRESH_MS = 100
const SILENT_MS = 1_000
/** A name that nobody has asked for this long does not count as silent. */
const WANTED_MS = 60_000
const NAMES_MAX = 4_096

export const THIS_PROCESS: Resolver = {
  threads: 2,
  resolve: (name, question) => lookUpHere(name, { ...question, all: true }),
}

export class NameLookups {
  resolver: Resolver
  /** The one that was asked last comes last. */
  readonly #names = new Map<string, Name>()
  readonly #silentWaiting: (() => void)[] = []
  #silentRunning = 0

  constructor(resolver: Resolver) {
    this.resolver = resolver
  }

  get silentNames(): number {
    const since = performance.now() - WANTED_MS
    return [...this.#names.values()].filter(({ isSilent, askedAt }) => isSilent && askedAt > since).length
  }

  /** @throws Error of the resolver, with its code */
  addresses(host: string, question: Question): Promise<readonly LookupAddress[]> {
    const name = this.#nameOf(`${host} ${question.family} ${question.hints}`)
    name.running ??= this.#ask(name, () => this.resolver.resolve(host, question))
    const { known, running, isSilent } = name
    if (known === null) return running
    return new Promise((resolve, reject) => {
      const late = setTimeout(resolve, isSilent ? 0 : FRESH_MS, known)
      void running
        .then(resolve, (error) => (isUnknown(error) ? reject(error) : resolve(known)))
        .then(() => clearTimeout(late))
    })
  }

  #nameOf(key: string): Name {
    const name = this.#names.get(key) ?? { known: null, isSilent: false, running: null, askedAt: 0 }
    name.askedAt = performance.now()
    this.#names.delete(key)
    this.#names.set(key, name)
    if (this.#names.size > NAMES_MAX) this.#names.delete(this.#names.keys().next().value!)
    return name
  }

  async #ask(name: Name, resolve: () => Promise<readonly LookupAddress[]>): Promise<readonly LookupAddress[]> {
    const wasSilent = name.isSilent
    if (wasSilent) await this.#takeThread()
    const began = performance.now()
    let isAnswered = true
    try {
      name.known = await resolve()
      return name.known
    } catch (error) {
      isAnswered = isUnknown(error)
      if (isAnswered) name.known = null
      throw error
    } finally {
      name.isSilent = !isAnswered || performance.now() - began > SILENT_MS
      name.running = null
      if (wasSilent) this.#passThreadOn()
    }
  }

  /** Silent names get half of the threads. */
  async #takeThread(): Promise<void> {
    if (this.#silentRunning < this.resolver.threads / 2) this.#silentRunning++
    else await new Promise<void>((resolve) => this.#silentWaiting.push(resolve))
  }

  #passThreadOn(): void {
    const next = this.#silentWaiting.shift()
    if (next === undefined) this.#silentRunning--
    else next()
  }
}

/** The resolver has answered that the name does not exist. */
function isUnknown(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOTFOUND'
}

/** One for the process, because the threads of the resolver are. */
export const nameLookups = new NameLookups(THIS_PROCESS)

/** For the option `lookup` of a connection. */
export const lookup: LookupFunction = (host, { family, hints, all }, done) => {
  nameLookups.addresses(host, { family, hints }).then(
    // Outside the promise, so that an error of `done` is thrown as after a lookup by Node.
    (found) => process.nextTick(done, null, ...(all ? [[...found]] : [found[0]!.address, found[0]!.family])),
    (error) => process.nextTick(done, error),
  )
}
