/** HO6: memory in which two threads show each other that they run, and the main thread shows which call into a module it makes. */

const [MAIN, API, CALL, HAS_MODULE] = [0, 1, 2, 3]
/** Each text ends with a line break. */
const TEXTS = { call: 16, entry: 272, end: 344 }

export class Pulse {
  readonly memory: SharedArrayBuffer
  readonly #numbers: Int32Array
  readonly #bytes: Buffer
  #calls = 0

  constructor(memory = new SharedArrayBuffer(TEXTS.end)) {
    this.memory = memory
    this.#numbers = new Int32Array(memory, 0, 4)
    this.#bytes = Buffer.from(memory)
  }

  beat(thread: 'main' | 'api'): void {
    Atomics.add(this.#numbers, thread === 'main' ? MAIN : API, 1)
  }

  beats(thread: 'main' | 'api'): number {
    return Atomics.load(this.#numbers, thread === 'main' ? MAIN : API)
  }

  get hasModule(): boolean {
    return Atomics.load(this.#numbers, HAS_MODULE) === 1
  }

  noteModule(): void {
    Atomics.store(this.#numbers, HAS_MODULE, 1)
  }

  enter(module: string, id: string, sender: string): void {
    this.#bytes.write(`${module} ${id} ${sender}\n`, TEXTS.call, TEXTS.entry - TEXTS.call, 'latin1')
    this.#calls = (this.#calls % 2 ** 30) + 1
    Atomics.store(this.#numbers, CALL, this.#calls)
  }

  at(entry: string): void {
    this.#bytes.write(`${entry}\n`, TEXTS.entry, 'latin1')
  }

  leave(): void {
    Atomics.store(this.#numbers, CALL, 0)
  }

  /** 0 between calls. */
  get callNumber(): number {
    return Atomics.load(this.#numbers, CALL)
  }

  get call() {
    const text = (from: number) => this.#bytes.toString('latin1', from).split('\n')[0]!
    const [module = '', id = '', sender = ''] = text(TEXTS.call).split(' ')
    return { module, id, sender, entry: text(TEXTS.entry) }
  }
}

/** That of the main thread. The API thread makes its own from the same memory. */
export const PULSE = new Pulse()
