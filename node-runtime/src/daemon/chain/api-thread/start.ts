/** Starts and ends the API thread (API16). */
import { inspect } from 'node:util'
import { Worker } from 'node:worker_threads'
import { AssertionFailure } from '@baton/shared/base/assert'
import type { Address } from '../../../platform/sockets/address.ts'
import { connectThreads } from '../../../platform/thread-calls.ts'
import type { ApiThreadCalls, ApiThreadSettings, MainThreadCalls } from './calls.ts'
import { API_THREAD_FILE } from './file.ts'

export interface ApiThread {
  readonly address: Address
  readAgain(): void
  /** Answers the running requests first (API8). Afterwards the API thread has no connection to the database. */
  stop(): Promise<void>
}

/**
 * @param fail called when the thread ends by an error later: a node without an API could not even be asked for its health
 * @throws BatonError PORT_TAKEN, CONFIG_INVALID
 */
export async function startApiThread(
  settings: ApiThreadSettings,
  mainThread: MainThreadCalls,
  fail: (error: unknown) => void,
): Promise<ApiThread> {
  const worker = new Worker(API_THREAD_FILE, { name: 'api' })
  const apiThread = connectThreads<ApiThreadCalls>(worker, mainThread)
  const broken = new Promise<never>((_, reject) => worker.on('error', reject))
  const ended = new Promise((resolve) => worker.once('exit', resolve))
  async function stop(): Promise<void> {
    // The end of the thread closes whatever it could not close itself.
    await Promise.race([apiThread.close(), ended]).catch(() => undefined)
    await worker.terminate()
  }
  try {
    const address = await Promise.race([apiThread.open(settings), broken])
    broken.catch((error: unknown) => fail(new AssertionFailure(`the API thread has ended: ${inspect(error)}`)))
    return { address, readAgain: () => void apiThread.readAgain(), stop }
  } catch (error) {
    await stop()
    throw error
  }
}
