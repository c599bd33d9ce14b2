/** Starts and ends the thread of the desk (API16). */
import { inspect } from 'node:util'
import { Worker } from 'node:worker_threads'
import { AssertionFailure } from '@baton/shared/assert'
import { connectThreads } from '../../adapters/thread-calls.ts'
import type { Address } from '../../config/types.ts'
import type { DeskCalls, DeskSettings, OfficeCalls } from './calls.ts'
import { DESK_FILE } from './file.ts'

export interface Desk {
  readonly address: Address
  /** Answers the running requests first (API8). Afterwards the desk has no connection to the database. */
  stop(): Promise<void>
}

/**
 * @param fail called when the thread ends by an error later: a node without an API could not even be asked for its health
 * @throws BatonError PORT_TAKEN, CONFIG_INVALID
 */
export async function startDesk(
  settings: DeskSettings,
  office: OfficeCalls,
  fail: (error: unknown) => void,
): Promise<Desk> {
  const worker = new Worker(DESK_FILE, { name: 'desk' })
  const desk = connectThreads<DeskCalls>(worker, office)
  const broken = new Promise<never>((_, reject) => worker.on('error', reject))
  const ended = new Promise((resolve) => worker.once('exit', resolve))
  async function stop(): Promise<void> {
    // The end of the thread closes whatever it could not close itself.
    await Promise.race([desk.close(), ended]).catch(() => undefined)
    await worker.terminate()
  }
  try {
    const address = await Promise.race([desk.open(settings), broken])
    broken.catch((error: unknown) => fail(new AssertionFailure(`the thread of the API has ended: ${inspect(error)}`)))
    return { address, stop }
  } catch (error) {
    await stop()
    throw error
  }
}
