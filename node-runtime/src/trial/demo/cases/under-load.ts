/** Every fault happens while transactions are in flight and more are to follow. */

import type { Load } from '../../local-network/load/load.ts'
import { waitFor } from '../../local-network/wait.ts'

const IN_FLIGHT_MIN = 4
/** They last until after the fault, so that a client waits through the whole failover. */
export const WAVES_AT_FAULT = 3
const BOUND_MS = 30_000

/** Submits without a rest until `count` more transactions are acknowledged, or the share of the case is used up. */
export async function moreAnswers(load: Load, count: number): Promise<void> {
  const enough = load.acknowledged.length + count
  // A slow machine needs long for all of them, so the time limit is for each answer.
  for (let had = load.acknowledged.length; had < enough && !load.held; had = load.acknowledged.length) {
    await waitFor('answers to clients', BOUND_MS, () => {
      const missing = enough - load.acknowledged.length - load.inFlight
      if (missing > 0) load.waves.burst(1, missing)
      return load.acknowledged.length > had || load.held
    })
  }
}

export async function underLoad(load: Load): Promise<void> {
  if (load.acknowledged.length === 0) await moreAnswers(load, 1)
  await waitFor('transactions in flight', BOUND_MS, () => {
    load.waves.burst(WAVES_AT_FAULT)
    return load.waves.unanswered >= IN_FLIGHT_MIN || load.done
  })
}
