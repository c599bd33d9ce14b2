/**
 * PO3: the nodes of a cluster get a new policy at different moments. So each names its own timings in its heartbeats, beats as often as the
 * fastest linked node does, and waits as long as the slowest.
 */

import type { Ms } from '../../../base/ids.ts'
import { setState } from '../../../base/step.ts'
import { busyWaitMs } from './busy.ts'
import type { CurrentStep } from './current-step.ts'
import { onTick } from './heartbeat.ts'
import type { Input } from './inputs.ts'
import { sendReport } from './reporting.ts'
import type { Pace } from './types.ts'

/** The peers hear of the new timings before this node keeps to them. */
export function onConfigured(step: CurrentStep, { config }: Input<'configured'>): void {
  setState(step, { settings: config })
  setState(step, { config: { ...config, ...paceOf(step) } })
  onTick(step)
  sendReport(step)
}

/** Called when a peer or its heartbeat has changed. */
export function keepPace(step: CurrentStep): void {
  const { settings, config } = step.state
  const pace = paceOf(step)
  if (pace.heartbeatMs === config.heartbeatMs && pace.suspectAfterMs === config.suspectAfterMs) return
  setState(step, { config: { ...settings, ...pace } })
  // The running timer may be too long for the peer, and would look like a stall of this node (EL2).
  if (pace.heartbeatMs !== config.heartbeatMs) onTick(step)
}

function paceOf({ state, now }: CurrentStep): Pace {
  const { settings, peers } = state
  let { heartbeatMs, suspectAfterMs } = settings
  for (const { linkUp, heartbeat } of peers.values()) {
    if (!linkUp || heartbeat === null) continue
    // A peer without a changed policy has the timings that this node had before.
    const its: Pace = heartbeat.policy ?? settings.change?.firstPace ?? settings
    if (its.heartbeatMs < heartbeatMs) heartbeatMs = its.heartbeatMs
    if (its.suspectAfterMs > suspectAfterMs) suspectAfterMs = its.suspectAfterMs
  }
  return { heartbeatMs, suspectAfterMs: Math.max(suspectAfterMs, busyWaitMs(state, now)) as Ms }
}
