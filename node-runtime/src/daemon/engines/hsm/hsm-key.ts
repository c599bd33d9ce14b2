/** SG14: the validator's key in an HSM. Signs through a child process, and knows whether the token works. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { pauseAfter } from '@baton/shared/base/backoff'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { scriptBeside } from '../../../platform/program/script-beside.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { isSignedBy, type Validator } from '../cometbft/key.ts'
import type { HsmAnswer, HsmRequest } from './hsm-process.ts'
import type { HsmObject } from './key-uri.ts'
import { acceptedSign, WrongPins } from './wrong-pins.ts'

const PROGRAM = scriptBeside(import.meta, 'hsm-process')
/** CometBFT waits 5 s for its signer, and a request may need two signatures. */
const LIMIT_MS = { login: 15_000, sign: 2_000, close: 500 } as const
/** A token counts as slow after so many slow signatures in a row, and until as many in a row are quick. */
export const SLOW = { ms: 250, inRow: 3 } as const
/** CometBFT prefixes whatever it signs with its length, so a text that begins with 0 and goes on is no vote. */
const TEST_TEXT = Buffer.from('\0Baton tests this key')

/** Between tests, so that a standby knows before it is needed. Each failed login may hold a session of the token for a while. */
const PAUSES = { firstMs: 3_000, mostMs: 9_000 }
/**
 * A general error or silence after a PIN may be an outage, or a wrong PIN that the token has counted. A token that is known to show wrong PINs settles that.
 * With any other, only so many logins in a row may end that way, and these are the pauses between them, unless the token is seen to return.
 */
const UNCLEAR = { most: 3, pausesMs: [15_000, 300_000] }
/** The longest vote extension of CometBFT, with what is signed around it. */
const TEXT_BYTES_MAX = 2 ** 20 + 128
/** Every longer text is an extension. */
const VOTE_BYTES_MAX = 256

/** Of the node. */
export type OwnFiles = { readonly dataFolder: string; readonly keyFile: string }

export class HsmKey {
  readonly #keyFile: string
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
  #failures = 0
  /** The PIN that the file had last, and whether the token has accepted it since this process began. */
  #tried: { readonly pin: string; isAccepted: boolean } | null = null
  /** When the next login may follow an unclear one, and whether the token has been away since. */
  #retry = { at: 0, wasAway: false }
  #login: Promise<unknown> | null = null
  #logout: Promise<void> | null = null
  #isStopped = false

  /** @param changed called when `problem` has changed */
  constructor(object: HsmObject, validator: Validator, { dataFolder, keyFile }: OwnFiles, changed = () => {}) {
    this.#keyFile = keyFile
    this.#object = object
    this.#validator = validator
    this.#wrongPins = new WrongPins(dataFolder, object.token)
    this.#changed = changed
  }

  /** Why the token does not sign; null if it does. */
  get problem(): string | null {
    return this.#failure && `the HSM token ${this.#object.token} ${this.#failure}`
  }

  get pauseMs(): number {
    return pauseAfter(Math.max(1, this.#failures - 1), PAUSES)
  }

  /** Null unless the token is slow. */
  get slowness(): string | null {
    return this.#speed.isSlow
      ? `the HSM token ${this.#object.token} takes more than ${SLOW.ms} ms for a signature`
      : null
  }

  /** The token takes a PIN, and has never shown a wrong one. */
  get mayMistakeOutage(): boolean {
    const hasShown = (['result', 'flag'] as const).some((sign) => this.#wrongPins.hasShown(sign, this.#object.module))
    return !hasShown && this.#tried?.pin !== ''
  }

  /** Returns one signature for each text, or why there are none. */
  async sign(texts: readonly Uint8Array[]): Promise<readonly Uint8Array[] | string> {
    // A login may take longer than CometBFT waits.
    const signatures = this.#isLoggedIn
      ? await Promise.all(texts.map((text) => this.#inTurn(() => this.#sign(text))))
      : [null]
    if (signatures.every((one) => one instanceof Uint8Array)) return signatures
    return signatures.find((one) => typeof one === 'string') ?? this.problem ?? 'the HSM has failed'
  }

  /** The length of the longest text that the token signs; null if it signs any vote extension, or if `problem` is set. Call it after `test`. */
  async longestText(): Promise<number | null> {
    const signs = async (bytes: number) => {
      const isSigned = typeof (await this.sign([Buffer.alloc(bytes, TEST_TEXT)])) !== 'string'
      if (this.problem !== null) await this.test()
      return isSigned
    }
    let [signed, refused] = [TEST_TEXT.length, TEXT_BYTES_MAX + 1]
    for (let bytes = TEXT_BYTES_MAX; refused - signed > 1 && this.problem === null; bytes = (signed + refused) >> 1) {
      // One failure may be a short outage.
      if ((await signs(bytes)) || (await signs(bytes))) signed = bytes
      else refused = bytes
    }
    return signed === TEXT_BYTES_MAX || this.problem !== null ? null : signed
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

  /** Lets a login end first, because it would otherwise count as unclear. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#login
    await Promise.all([this.#logout, this.#endChild()])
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
    let unclear: number
    let accepted: ReturnType<typeof acceptedSign>
    try {
      pin = readText(pinFile).replace(/\r?\n$/, '')
      accepted = acceptedSign(pin, this.#keyFile)
      // A file that is being written again is empty for a moment.
      if (pin !== '' && pin !== this.#tried?.pin) {
        if (this.#tried !== null) this.#wrongPins.setUnclear(0)
        this.#tried = { pin, isAccepted: accepted !== null && this.#wrongPins.hasShown(accepted, object.module) }
      }
      const known = this.#wrongPins.read(pin)
      if (known.isWrong) return this.#fail(refused)
      unclear = known.unclear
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
    const opened = await this.#ask({ ...object, probes: unclear > 0 }, LIMIT_MS.login)
    if ('why' in opened || opened.isAway) this.#retry.wasAway = true
    if ('why' in opened) return this.#fail(opened.why)
    if (this.#isStopped) return
    if (pin === '' && opened.needsPin) return this.#fail(`needs a PIN, and ${pinFile} is empty`)
    if (opened.hasCounted) this.#wrongPins.noteShown('flag', object.module)
    const showsCount = this.#wrongPins.hasShown('flag', object.module)
    // The token has counted none of the earlier logins. While it is away, the flags may be the library's own.
    if (showsCount && !opened.hasCounted && !opened.isAway) unclear = 0
    const heldBack = this.#whyNoLogin(unclear, opened)
    if (heldBack !== null) return this.#fail(heldBack)
    this.#tried ??= { pin, isAccepted: false }
    // Note the login first, because this process may end before the answer.
    this.#wrongPins.setUnclear(unclear + 1)
    const login = this.#ask(pin, LIMIT_MS.login)
    this.#login = login
    const answer = await login
    if (!('why' in answer)) {
      this.#wrongPins.setUnclear(0)
      if (accepted !== null) this.#wrongPins.noteShown(accepted, object.module)
      this.#tried.isAccepted = true
      this.#isLoggedIn = true
      return
    }
    const isRefused = answer.pin === 'wrong' || answer.pin === 'malformed'
    if (isRefused) this.#wrongPins.add(pin)
    if (answer.pin === 'wrong') this.#wrongPins.noteShown('result', object.module)
    // The flag is the better witness, because it also shows a refusal that was lost on its way.
    const isOutage = !showsCount && this.#wrongPins.hasShown('result', object.module)
    const isUnclear = answer.pin === 'unanswered' || (answer.pin === 'unknown' && !isOutage)
    const pauseMs = (this.#tried.isAccepted && UNCLEAR.pausesMs[unclear]) || Number.POSITIVE_INFINITY
    if (isUnclear) this.#retry = { at: performance.now() + pauseMs, wasAway: answer.isAway === true }
    else this.#wrongPins.setUnclear(unclear)
    this.#fail(isRefused ? `${refused} (it ${answer.why})` : answer.why)
  }

  /** Why the token gets no PIN now, after so many unclear logins; null if it gets one. */
  #whyNoLogin(unclear: number, { isAway, hasCounted }: Extract<HsmAnswer, { signature: unknown }>): string | null {
    const isDue = !hasCounted && performance.now() >= this.#retry.at
    // A token that seems away may just answer everything alike. It gets a PIN, but the last login waits for its return.
    const mayTry = isAway ? isDue && unclear + 1 < UNCLEAR.most : isDue || this.#retry.wasAway
    if (unclear === 0 || (mayTry && unclear < UNCLEAR.most)) return null
    if (isAway && unclear < UNCLEAR.most)
      return 'fails also in requests that need no PIN. Baton logs in when it works again'
    const what = hasCounted
      ? 'has counted a wrong PIN'
      : `has given no clear answer to ${unclear} of at most ${UNCLEAR.most} logins`
    return `${what}, and more could lock it. Check the PIN in ${this.#object.pinFile}, then delete ${this.#wrongPins.path} to log in now`
  }

  /** Null: the token has failed. A string: it works, but refuses so long a text, which no failover cures. */
  async #sign(text: Uint8Array): Promise<Uint8Array | string | null> {
    if (!this.#isLoggedIn) return null
    const { publicKey, address } = this.#validator
    const startedAt = performance.now()
    const answer = await this.#ask(text, LIMIT_MS.sign)
    if ('why' in answer && answer.pin === 'not-counted' && text.length > VOTE_BYTES_MAX) {
      const why = `the HSM token ${this.#object.token} signs no vote extension of ${text.length} bytes: it ${answer.why}`
      return (await this.#sign(TEST_TEXT)) && why
    }
    if ('why' in answer || !isSignedBy(answer.signature, text, publicKey)) {
      this.#fail('why' in answer ? answer.why : `has another key as ${this.#object.object} than that of ${address}`)
      return null
    }
    const { isSlow, contrary } = this.#speed
    const count = performance.now() - startedAt > SLOW.ms === isSlow ? 0 : contrary + 1
    this.#speed = count < SLOW.inRow ? { isSlow, contrary: count } : { isSlow: !isSlow, contrary: 0 }
    this.#failure = null
    this.#failures = 0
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
      const ended = () => settle({ why: 'has ended the process that talks to it', pin: 'unanswered' })
      // If this process has stood still, the answer may be waiting. `setImmediate` lets it in first.
      const timer = setTimeout(
        () => setImmediate(settle, { why: `does not answer within ${limitMs / 1_000} s`, pin: 'unanswered' }),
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
    this.#logout = this.#endChild()
    this.#failure = why
    this.#failures += 1
  }

  /** The process logs out when its channel closes, unless the library hangs. */
  async #endChild(): Promise<void> {
    const child = this.#child
    this.#child = null
    this.#isLoggedIn = false
    if (child?.connected) {
      child.disconnect()
      await once(child, 'exit', { signal: AbortSignal.timeout(LIMIT_MS.close) }).catch(() => undefined)
    }
    child?.kill('SIGKILL')
  }
}
