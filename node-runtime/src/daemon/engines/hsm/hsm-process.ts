/** A program that talks to the HSM for a node. The vendor's library runs only here, so the node survives its hangs and crashes. */
import { loadKoffi, NO_KOFFI } from '../../../platform/program/koffi.ts'
import { type Login, logIn, WrongPin } from './pkcs11.ts'

/** The first request is a login, and each later one a text to sign. */
export type HsmRequest = Login | Uint8Array
export type HsmAnswer = { readonly signature: Uint8Array } | { readonly why: string; readonly isWrongPin?: boolean }

const [PR_SET_PDEATHSIG, SIGKILL] = [1, 9]

// The node ends this process, after its last signature. Without a listener, SIGUSR1 would open Node's debugger.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1']) process.on(signal, () => undefined)
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
const koffi = loadKoffi()
// A process that hangs in the library does not notice that its node has been killed.
if (process.platform === 'linux') koffi?.load(null).func('int prctl(int, unsigned long)')(PR_SET_PDEATHSIG, SIGKILL)

let sign: ReturnType<typeof logIn>
function answerTo(request: HsmRequest): HsmAnswer {
  if (koffi === null) return { why: `cannot be reached, because ${NO_KOFFI}` }
  try {
    if (request instanceof Uint8Array) return { signature: sign(request) }
    sign = logIn(koffi, request)
    return { signature: new Uint8Array(0) }
  } catch (error) {
    return { why: (error as Error).message, isWrongPin: error instanceof WrongPin }
  }
}
process.on('message', (request: HsmRequest) => process.send!(answerTo(request)))
