import type { KnownMembers } from './known-members.ts'
import type { PartialConfig } from './partial.ts'
import type { Problem } from './problems.ts'
import { type Timing, timingOf } from './timing.ts'

/** Checks the order heartbeat < suspicion < master's time to live, and that the authority uses the same time to live. */
export function checkTiming(config: PartialConfig, members: KnownMembers | null): Problem[] {
  const { value, from } = timingOf(config, members)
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
