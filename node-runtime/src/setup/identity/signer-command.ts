/** Signs with an external command, for a key in an HSM or a key service (FO4). This process never sees the key. */
import { type ChildProcess, spawn } from 'node:child_process'
import { BatonError } from '@baton/shared/base/errors'
import type { SignBytes } from '@baton/shared/trust/statements'
import { processesWhere } from '../../platform/program/process-of.ts'

const SIGNATURE_BYTES = 64
const OUTPUT_CHARACTERS = 1_024
const NO_SIGNATURE = 'did not answer with 64 bytes in base64'
/** Someone may have to touch a hardware key, type a PIN or approve the request. */
const PATIENCE_SECONDS = { usual: 120, most: 86_400 } as const
const NOTICE_MS = 5_000

/**
 * The command gets the bytes to sign on its standard input, and answers with the raw signature (64 bytes) in base64. Its standard error is shown to
 * the user. It runs once at a time, and not again after a failure: a wrong PIN, tried again and again, locks an HSM.
 * @throws BatonError SIGNER_FAILED when the command cannot be started, fails, takes too long, or answers anything else
 */
export function signerCommand(command: string, environment: NodeJS.ProcessEnv = process.env): SignBytes {
  const seconds = patienceIn(environment)
  let last = Promise.resolve<Uint8Array>(new Uint8Array())
  return (message) => {
    last = last.then(() => signOnce(command, message, seconds))
    return last
  }
}

function patienceIn({ BATON_SIGNER_SECONDS: text }: NodeJS.ProcessEnv): number {
  if (text === undefined || text === '') return PATIENCE_SECONDS.usual
  if (/^[1-9]\d*$/.test(text) && Number(text) <= PATIENCE_SECONDS.most) return Number(text)
  throw new BatonError('BAD_REQUEST', `BATON_SIGNER_SECONDS "${text}" is no number from 1 to ${PATIENCE_SECONDS.most}`)
}

async function signOnce(command: string, message: Uint8Array, seconds: number): Promise<Uint8Array> {
  // In the process group of this process, so that it can ask for a PIN on the terminal.
  const child = spawn(command, { shell: true, stdio: ['pipe', 'pipe', 'inherit'] })
  // The command may end before it has read everything; its exit status tells what happened.
  child.stdin.on('error', () => undefined).end(message)
  const notice = setTimeout(() => {
    if (process.stderr.isTTY) process.stderr.write(`waiting for the signer command, for at most ${seconds} s\n`)
  }, NOTICE_MS)
  try {
    return await answerOf(child, seconds)
  } catch (error) {
    await end(child)
    // The command line may contain a PIN, so no message repeats it.
    const why = `the signer command, given ${message.length} bytes to sign, ${(error as Error).message}`
    throw new BatonError('SIGNER_FAILED', why, { cause: error })
  } finally {
    clearTimeout(notice)
    child.stdout.destroy()
  }
}

/** Does not wait for the end of the output once it has a signature: the command may have started an agent, which keeps the output open. */
function answerOf(child: ChildProcess, seconds: number): Promise<Uint8Array> {
  const { promise, resolve, reject } = Promise.withResolvers<Uint8Array>()
  const fail = (why: string) => reject(new Error(why))
  const limit = setTimeout(fail, seconds * 1_000, `has not answered within ${seconds} s (BATON_SIGNER_SECONDS)`)
  let output = ''
  const look = (): void => {
    const signature = Buffer.from(output.trim(), 'base64')
    if (output.length > OUTPUT_CHARACTERS) fail(NO_SIGNATURE)
    else if (child.signalCode !== null) fail(`was ended by ${child.signalCode}`)
    else if (child.exitCode === null) return
    else if (child.exitCode !== 0) fail(`ended with status ${child.exitCode}`)
    else if (signature.length === SIGNATURE_BYTES) resolve(new Uint8Array(signature))
    else if (child.stdout!.readableEnded) fail(NO_SIGNATURE)
  }
  child.stdout!.setEncoding('latin1').on('end', look)
  child.stdout!.on('data', (text: string) => {
    output = (output + text).slice(0, OUTPUT_CHARACTERS + 1)
    look()
  })
  child.on('exit', look).on('error', (error) => fail(`cannot be started: ${error.message}`))
  return promise.finally(() => clearTimeout(limit))
}

/** Also the programs that the shell has started, which would keep their session with the HSM. */
async function end({ pid, exitCode, signalCode }: ChildProcess): Promise<void> {
  if (pid === undefined || exitCode !== null || signalCode !== null) return
  const all = await processesWhere(() => true)
  const family = new Set([pid])
  for (const member of family) for (const each of all) if (each.parent === member) family.add(each.pid)
  for (const member of family) {
    try {
      process.kill(member, 'SIGKILL')
    } catch {
      // It has ended, or belongs to another user.
    }
  }
}
