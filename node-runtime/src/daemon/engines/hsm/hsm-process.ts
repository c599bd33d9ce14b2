/** A program that talks to the HSM for a node. The vendor's library runs only here, so the node survives its hangs and crashes. */
import { loadKoffi, NO_KOFFI } from '../../../platform/program/koffi.ts'
import type { HsmObject } from './key-uri.ts'
import { LoginFailure, openSession, type Session } from './pkcs11.ts'

/** The first request names the key, the second is the PIN, and each later one is a text to sign. `probes`: find out whether the token is away. */
export type HsmRequest = (Omit<HsmObject, 'pinFile'> & { readonly probes: boolean }) | string | Uint8Array
/** `pin`: whether the token has counted a wrong PIN, if the request was one. */
export type HsmAnswer =
  | {
      readonly signature: Uint8Array
      readonly needsPin?: boolean
      readonly hasCounted?: boolean
      readonly isAway?: boolean
    }
  | {
      readonly why: string
      readonly pin: LoginFailure['pin'] | 'not-counted' | 'unanswered'
      readonly isAway?: boolean
    }

const [PR_SET_PDEATHSIG, SIGKILL] = [1, 9]

// The node ends this process, after its last signature.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1']) process.on(signal, () => undefined)
process.on('disconnect', () => {
  session?.close()
  process.kill(process.pid, 'SIGKILL')
})
const koffi = loadKoffi()
// A process that hangs in the library does not notice that its node has been killed.
if (process.platform === 'linux') koffi?.load(null).func('int prctl(int, unsigned long)')(PR_SET_PDEATHSIG, SIGKILL)

let session: Session
function answerTo(request: HsmRequest): HsmAnswer {
  if (koffi === null) return { why: `cannot be reached, because ${NO_KOFFI}`, pin: 'not-counted' }
  try {
    if (request instanceof Uint8Array) return { signature: session.sign(request) }
    if (typeof request === 'string') session.logIn(request)
    else session = openSession(koffi, request)
    const isAway = typeof request !== 'string' && request.probes && session.isAway()
    return { signature: new Uint8Array(0), needsPin: session.needsPin, hasCounted: session.hasCounted, isAway }
  } catch (error) {
    const pin = error instanceof LoginFailure ? error.pin : 'not-counted'
    return { why: (error as Error).message, pin, isAway: pin === 'unknown' && session.isAway() }
  }
}
process.on('message', (request: HsmRequest) => process.send!(answerTo(request)))
