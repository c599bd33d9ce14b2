/** Every fault happens while transactions are in flight and more are to follow. */

import type { Load } from '../../local-network/load/load.ts'
import { waitFor } from '../../local-network/wait.ts'

const IN_FLIGHT_MIN = 4
/** The load of so many seconds is acknowledged before the fault, for comparison. */
const WARM_UP_SECONDS = 2.5
const BOUND_MS = 30_000

export async function underLoad(load: Load): Promise<void> {
  const enough = load.acknowledged.length + WARM_UP_SECONDS * load.pace.perSecond
  await waitFor('acknowledgements before the fault', BOUND_MS, () => load.acknowledged.length >= enough || load.done)
  await waitFor('transactions in flight', BOUND_MS, () => load.inFlight >= IN_FLIGHT_MIN || load.done)
}
