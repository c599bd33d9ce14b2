/** Times for detecting a failed master, and the timeouts of consensus. Each is set in the file, or follows from a preset or the cluster's genesis policy. */
import type { Ms } from '@baton/shared/base/ids'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import type { KnownMembers } from './known-members.ts'
import type { Problem } from './problems.ts'
import type { PartialConfig } from './schema.ts'

interface Timing {
  readonly heartbeatMs: number | undefined
  readonly suspectAfterMs: number | undefined
  readonly masterTtlMs: number | undefined
}

interface TimingOrigin {
  readonly value: Timing
  /** `set`, `genesis`, or `preset "lan"`. */
  readonly from: Readonly<Record<keyof Timing, string>>
}

export function resolveTiming(
  config: Pick<PartialConfig, 'cluster' | 'timing'>,
  members: KnownMembers | null,
): TimingOrigin {
  const written = config.timing ?? {}
  const policy = members?.clusters.find(({ cluster }) => cluster === config.cluster)?.policy
  const base = written.preset === undefined ? policy : TIMING_PRESETS[written.preset]
  const origin = written.preset === undefined ? 'genesis' : `preset "${written.preset}"`
  const from = (key: keyof Timing) => (written[key] === undefined ? origin : 'set')
  return {
    value: {
      heartbeatMs: written.heartbeatMs ?? base?.heartbeatMs,
      suspectAfterMs: written.suspectAfterMs ?? base?.suspectAfterMs,
      masterTtlMs: written.masterTtlMs ?? base?.masterTtlMs,
    },
    from: {
      heartbeatMs: from('heartbeatMs'),
      suspectAfterMs: from('suspectAfterMs'),
      masterTtlMs: from('masterTtlMs'),
    },
  }
}

/** Checks the order heartbeat < suspicion < master's time to live, and that the authority uses the same time to live. */
export function checkTiming(config: PartialConfig, members: KnownMembers | null): Problem[] {
  const { value, from } = resolveTiming(config, members)
  const problems: Problem[] = []
  const path = (key: keyof Timing) => ['timing', from[key] === 'set' ? key : 'preset']
  const name = (key: keyof Timing) => `${key} = ${value[key]}${from[key] === 'set' ? '' : ` (${from[key]})`}`
  if (value.heartbeatMs !== undefined && value.suspectAfterMs !== undefined) {
    const least = 3 * value.heartbeatMs
    if (value.suspectAfterMs <= least) {
      problems.push({
        path: path(from.suspectAfterMs === 'set' ? 'suspectAfterMs' : 'heartbeatMs'),
        message: `${name('suspectAfterMs')} must be more than 3 × ${name('heartbeatMs')} (${least})`,
      })
    }
  }
  if (value.masterTtlMs !== undefined && value.suspectAfterMs !== undefined) {
    const least = 2 * value.suspectAfterMs
    if (value.masterTtlMs < least) {
      problems.push({
        path: path(from.masterTtlMs === 'set' ? 'masterTtlMs' : 'suspectAfterMs'),
        message: `${name('masterTtlMs')} must be at least 2 × ${name('suspectAfterMs')} (${least}): the authority must not forget a master before its peers suspect it`,
      })
    }
  }
  const policy = members?.clusters.find(({ cluster }) => cluster === config.cluster)?.policy
  if (policy !== undefined && from.masterTtlMs !== 'genesis' && value.masterTtlMs !== undefined) {
    if (value.masterTtlMs !== policy.masterTtlMs) {
      problems.push({
        path: path('masterTtlMs'),
        message: `${name('masterTtlMs')} must equal the genesis policy of cluster ${config.cluster}, masterTtlMs = ${policy.masterTtlMs}: the authority uses that value`,
      })
    }
  }
  // `fast` and `lan` have the same time to live, but the other nodes send their heartbeats as genesis says.
  const isOfPreset = from.suspectAfterMs.startsWith('preset')
  if (problems.length === 0 && isOfPreset && (value.suspectAfterMs ?? 0) < (policy?.suspectAfterMs ?? 0)) {
    problems.push({
      path: path('suspectAfterMs'),
      message: `${name('suspectAfterMs')} must not be below the genesis policy of cluster ${config.cluster}, suspectAfterMs = ${policy?.suspectAfterMs}: the owner changes the preset with \`baton policy change\``,
    })
  }
  return problems
}

/** Multiples of the heartbeat interval, which grows with the distance between sites: with `lan` (50 ms), propose waits 300 ms. */
const HEARTBEATS = {
  proposeMs: 6,
  proposeStepMs: 2,
  prevoteMs: 2,
  prevoteStepMs: 1,
  precommitMs: 2,
  precommitStepMs: 1,
} as const

export type ConsensusConfig = Readonly<Record<keyof typeof HEARTBEATS, Ms>>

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
