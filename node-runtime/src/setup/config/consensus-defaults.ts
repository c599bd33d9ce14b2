import type { Ms } from '@baton/shared/base/ids'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import type { ConsensusConfig } from './types.ts'

/** Multiples of the heartbeat interval, which grows with the distance between sites: with `lan` (50 ms), propose waits 300 ms. */
const HEARTBEATS = {
  proposeMs: 6,
  proposeStepMs: 2,
  prevoteMs: 2,
  prevoteStepMs: 1,
  precommitMs: 2,
  precommitStepMs: 1,
} as const satisfies Record<keyof ConsensusConfig, number>

/** Fills in the Tendermint timeouts that the file does not set. */
export function consensusDefaults(
  heartbeatMs: number,
  set: { readonly [Key in keyof ConsensusConfig]?: number | undefined },
): ConsensusConfig {
  // A round also executes a block and syncs disks, which takes as long when the sites are nearer.
  const unitMs = Math.max(heartbeatMs, TIMING_PRESETS.lan.heartbeatMs)
  const names = Object.keys(HEARTBEATS) as (keyof ConsensusConfig)[]
  const entries = names.map((name) => [name, (set[name] ?? HEARTBEATS[name] * unitMs) as Ms])
  return Object.fromEntries(entries) as unknown as ConsensusConfig
}
