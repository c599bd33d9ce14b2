/** SG14: the validator's key in an HSM. Signs through a child process, and knows whether the token works. */
import { type ChildProcess, fork } from 'node:child_process'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { scriptBeside } from '../../../platform/program/script-beside.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { isSignedBy, type Validator } from '../cometbft/key.ts'
import type { HsmAnswer, HsmRequest } from './hsm-process.ts'
import type { HsmObject } from './key-uri.ts'
import { WrongPins } from './wrong-pins.ts'

const PROGRAM = scriptBeside(import.meta, 'hsm-process')
/** CometBFT waits 5 s for its signer, and a request may need two signatures. */
const LIMIT_MS = { login: 15_000, sign: 2_000 } as const
/** A token counts as slow after so many slow signatures in a row, and until as many in a row are quick. */
export const SLOW = { ms: 250, inRow: 3 } as const
/** CometBFT prefixes whatever it signs with its length, so a text that begins with 0 and goes on is no vote. */
const TEST_TEXT = Buffer.from('\0Baton tests this key')

export class HsmKey {
  readonly #object: HsmObject
  readonly #validator: Validator
  readonly #wrongPins: WrongPins
  readonly #changed: () => void
  /** Null unless it has logged in, or is doing so. */
  #child: ChildProcess | null = null
  #isLoggedIn = false
  /** The token answers one request at a time. */
  #queue: Promise<unknown> = Promise.resolve()
  #test: Promise<void> | null = null
  #failure: string | null = 'has not answered yet'
  #speed = { isSlow: false, contrary: 0 }
  /** The PIN of the last login, if that succeeded. It gets one more try after an unclear answer, and any number while the device fails. */
  #acceptedPin: string | null = null
  #login: Promise<unknown> | null = null
  #isStopped = false

  /** @param changed called when `problem` has changed */
  constructor(object: HsmObject, validator: Validator, dataFolder: string, changed = () => {}) {
    this.#object = object
    this.#validator = validator
    this.#wrongPins = new WrongPins(dataFolder, object.token)
    this.#changed = changed
  }

  /** Why the token does not sign; null if it does. */
  get problem(): string | null {
    return this.#failure && `the HSM token ${this.#object.token} ${this.#failure}`
  }

  /** Null unless the token is slow. */
  get slowness(): string | null {
    return this.#speed.isSlow
      ? `the HSM token ${this.#object.token} takes more than ${SLOW.ms} ms for a signature`
      : null
  }

  /** Returns one signature for each text, or why there are none. */
  async sign(texts: readonly Uint8Array[]): Promise<readonly Uint8Array[] | string> {
    // A login may take longer than CometBFT waits.
    const signatures = this.#isLoggedIn
      ? await Promise.all(texts.map((text) => this.#inTurn(() => this.#sign(text))))
      : [null]
    return signatures.every((one) => one !== null) ? signatures : (this.problem ?? 'the HSM has failed')
  }

  /** Logs in if necessary, and signs a text that is no vote. `problem` then has the result. */
  test(): Promise<void> {
    this.#test ??= this.#inTurn(async () => {
      if (!this.#isLoggedIn && !this.#isStopped) await this.#logIn()
      await this.#sign(TEST_TEXT)
      this.#test = null
    })
    return this.#test
  }

  /** Lets a login end first, because its PIN would otherwise stay noted as wrong. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#login
    this.#child?.kill('SIGKILL')
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(async () => {
      const before = this.problem
      const result = await work()
      if (this.problem !== before && !this.#isStopped) this.#changed()
      return result
    })
    this.#queue = done
    return done
  }

  async #logIn(): Promise<void> {
    const { pinFile, ...object } = this.#object
    const refused = `has not accepted the PIN in ${pinFile}. Baton tries a PIN once: correct the file, or delete ${this.#wrongPins.path} to try it again`
    let pin: string
    try {
      pin = readText(pinFile).replace(/\r?\n$/, '')
      if (pin === '') return this.#fail(`needs a PIN, and ${pinFile} is empty`)
      if (this.#wrongPins.has(pin)) return this.#fail(refused)
    } catch (error) {
      return this.#fail(
        `needs a PIN, and ${(error as NodeJS.ErrnoException).path ?? pinFile} cannot be read: ${reasonOf(error)}`,
      )
    }
    try {
      // SIGUSR1 would open Node's debugger, which gives the PIN to every user of the host.
      this.#child = fork(PROGRAM, {
        execArgv: ['--disable-sigusr1'],
        serialization: 'advanced',
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      })
    } catch (error) {
      return this.#fail(`needs a process of its own, which does not start: ${reasonOf(error)}`)
    }
    this.#child.on('error', () => undefined)
    const opened = await this.#ask(object, LIMIT_MS.login)
    if ('why' in opened) return this.#fail(opened.why)
    // Note a new PIN first: the token may count it as wrong without an answer, or this process may end meanwhile.
    const isNew = pin !== this.#acceptedPin
    if (isNew) this.#wrongPins.set(pin, true)
    const login = this.#ask(pin, LIMIT_MS.login)
    this.#login = login
    const answer = await login
    const isCounted = 'why' in answer && (answer.pin === 'wrong' || (answer.pin !== 'not-counted' && isNew))
    if (isNew !== isCounted) this.#wrongPins.set(pin, isCounted)
    if ('why' in answer && (answer.pin === 'wrong' || answer.pin === 'unknown')) this.#acceptedPin = null
    if ('why' in answer) return this.#fail(isCounted ? refused : answer.why)
    this.#acceptedPin = pin
    this.#isLoggedIn = true
  }

  async #sign(text: Uint8Array): Promise<Uint8Array | null> {
    if (!this.#isLoggedIn) return null
    const { publicKey, address } = this.#validator
    const startedAt = performance.now()
    const answer = await this.#ask(text, LIMIT_MS.sign)
    if ('why' in answer || !isSignedBy(answer.signature, text, publicKey)) {
      this.#fail('why' in answer ? answer.why : `has another key as ${this.#object.object} than that of ${address}`)
      return null
    }
    const { isSlow, contrary } = this.#speed
    const count = performance.now() - startedAt > SLOW.ms === isSlow ? 0 : contrary + 1
    this.#speed = count < SLOW.inRow ? { isSlow, contrary: count } : { isSlow: !isSlow, contrary: 0 }
    this.#failure = null
    return answer.signature
  }

  #ask(request: HsmRequest, limitMs: number): Promise<HsmAnswer> {
    const child = this.#child!
    return new Promise((resolve) => {
      const settle = (answer: HsmAnswer) => {
        clearTimeout(timer)
        child.off('message', settle).off('exit', ended)
        resolve(answer)
      }
      const ended = () => settle({ why: 'has ended the process that talks to it', pin: 'unknown' })
      // If this process has stood still, the answer may be waiting. `setImmediate` lets it in first.
      const timer = setTimeout(
        () => setImmediate(settle, { why: `does not answer within ${limitMs / 1_000} s`, pin: 'unknown' }),
        limitMs,
      )
      child.on('message', settle).on('exit', ended)
      try {
        child.send(request, (error) => error && ended())
      } catch {
        ended()
      }
    })
  }

  /** A library may not recover from an error, so the next test starts a new process. */
  #fail(why: string): void {
    this.#child?.kill('SIGKILL')
    this.#child = null
    this.#isLoggedIn = false
    this.#failure = why
  }
}
