/** How long a healthy chain may be quiet, by the timeouts in the `config.toml` of its node. */
import { join } from 'node:path'
import { parse } from 'smol-toml'
import * as z from 'zod'
import { readText } from '../../../platform/text/read-text.ts'

/** All timeouts of the first round of a height, with the pause before it; and what each further round adds. */
export interface RoundTime {
  readonly firstMs: number
  readonly growthMs: number
}

const UNIT_MS = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1_000, m: 60_000, h: 3_600_000 } as const
const PART = /(\d*\.?\d+)(ns|us|µs|ms|s|m|h)/g

/** As Go writes it, such as `1m30s`. */
const duration = (defaultMs: number) =>
  z
    .string()
    .transform((text) =>
      [...text.matchAll(PART)].reduce((ms, [, n, unit]) => ms + Number(n) * UNIT_MS[unit as keyof typeof UNIT_MS], 0),
    )
    .catch(defaultMs)

/** With the defaults of CometBFT. The pause is that of the Cosmos SDK, which is longer. */
const timeoutsSchema = z.object({
  timeout_commit: duration(5_000),
  timeout_propose: duration(3_000),
  timeout_prevote: duration(1_000),
  timeout_precommit: duration(1_000),
  timeout_propose_delta: duration(500),
  timeout_prevote_delta: duration(500),
  timeout_precommit_delta: duration(500),
})

export function roundTimeIn(home: string): RoundTime {
  const set = timeoutsIn(join(home, 'config', 'config.toml'))
  return {
    firstMs: set.timeout_commit + set.timeout_propose + set.timeout_prevote + set.timeout_precommit,
    growthMs: set.timeout_propose_delta + set.timeout_prevote_delta + set.timeout_precommit_delta,
  }
}

/** A peer sends a lagging daemon one block in about three of its pauses of gossip. With the default of 100 ms, such a chain would outrun that daemon for good. */
export function outrunsGossip(configFile: string): boolean {
  return timeoutsIn(configFile).timeout_commit < 400
}

function timeoutsIn(file: string): z.infer<typeof timeoutsSchema> {
  try {
    return timeoutsSchema.parse(parse(readText(file)).consensus)
  } catch {
    // The folder of a process that something else runs may be out of reach.
    return timeoutsSchema.parse({})
  }
}

/** How long a chain must be without a new block to count as stalled. One round passes whenever a proposer is down. */
export function stalledAfterMs(roundMs: number): number {
  return Math.max(10_000, 2 * roundMs)
}
