/**
 * LM1: the host's resolver in a process of its own, which starts with the first name. It has many threads, and a lookup that hangs there holds up neither
 * the threads that sync the disk nor the end of this process. The size of Node's own pool is fixed before any code of Baton runs.
 */

import type { ChildProcess } from 'node:child_process'
import { getDefaultResultOrder, type LookupAddress } from 'node:dns'
import { nameLookups, type Question, type Resolver, THIS_PROCESS } from './name-lookups.ts'
import { startScript } from './script-process.ts'

/** All names of two members of the largest size. */
const THREADS = 64
/** Longer than the resolver tries. A process that has not answered by then is replaced. */
const ANSWER_MS = 120_000
/** After the process has failed, names are looked up without it for this long. */
const RESTART_MS = 5_000

/** Plain JavaScript, so that it also runs from the bundled program. */
const SCRIPT = `
process.title = 'baton-resolver'
process.on('message', ({ id, name, options }) =>
  require('node:dns').lookup(name, options, (error, addresses) =>
    process.send({ id, addresses, failure: error && { ...error, message: error.message } }, () => {}),
  ),
)
`

interface Reply {
  readonly id: number
  readonly addresses: readonly LookupAddress[]
  readonly failure: { readonly message: string } | null
}

/** For Baton's own commands. The client library starts no process in a user's program. */
export function resolveInOwnProcess(): void {
  nameLookups.resolver = new ResolverProcess()
}

class ResolverProcess implements Resolver {
  #child: ChildProcess | null = null
  #failedAt = Number.NEGATIVE_INFINITY
  /** Called with null when the process has ended. */
  readonly #waiting = new Map<number, (reply: Reply | null) => void>()
  #lastId = 0

  get threads(): number {
    return this.#child === null ? THIS_PROCESS.threads : THREADS
  }

  async resolve(name: string, question: Question): Promise<readonly LookupAddress[]> {
    // This name needs no name server.
    const child = name === 'localhost' ? null : this.#running()
    const reply = child === null ? null : await this.#ask(child, name, question)
    if (reply === null) return THIS_PROCESS.resolve(name, question)
    if (reply.failure !== null) throw Object.assign(new Error(reply.failure.message), reply.failure)
    return reply.addresses
  }

  async #ask(child: ChildProcess, name: string, question: Question): Promise<Reply | null> {
    const id = ++this.#lastId
    const { promise, resolve } = Promise.withResolvers<Reply | null>()
    this.#waiting.set(id, resolve)
    // This timer also keeps the program alive, as a lookup by Node does.
    const late = setTimeout(() => this.#lose(child), ANSWER_MS)
    child.send({ id, name, options: { ...question, all: true, order: getDefaultResultOrder() } })
    const reply = await promise
    clearTimeout(late)
    this.#waiting.delete(id)
    return reply
  }

  #running(): ChildProcess | null {
    if (this.#child !== null || performance.now() - this.#failedAt < RESTART_MS) return this.#child
    this.#child = start()
    const child = this.#child
    if (child === null) this.#failedAt = performance.now()
    child?.on('message', (reply: Reply) => this.#waiting.get(reply.id)?.(reply))
    for (const event of ['error', 'exit']) child?.on(event, () => this.#lose(child))
    child?.unref()
    child?.channel?.unref()
    return child
  }

  #lose(child: ChildProcess): void {
    if (this.#child !== child) return
    this.#child = null
    this.#failedAt = performance.now()
    child.kill('SIGKILL')
    for (const answer of this.#waiting.values()) answer(null)
  }
}

/** Null when the host allows no further process. */
function start(): ChildProcess | null {
  // libuv gives lookups half of its threads.
  return startScript(SCRIPT, { variables: { UV_THREADPOOL_SIZE: String(2 * THREADS) } })
}
