/** PL1, PL2: once a second, a standby looks at what its master delivers. A fault that it keeps finding is an error, which it reports to its arbiter. */
import { type Instant, type NodeId, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { electable } from '../../mastership/election/candidates.ts'
import { hearsMaster } from '../../mastership/election/detection.ts'
import { isUnfit } from '../../mastership/placement/single-move.ts'
import { type CurrentStep, sendTo, setDelivery } from '../current-step.ts'
import type { Measured } from '../io.ts'
import { linkedMasters } from '../peers/masters.ts'
import { countsAsSlow } from '../peers/speed.ts'
import { NEVER } from '../peers/types.ts'
import { differsFromMasterAt } from '../results/other-than-master.ts'
import { isCurrent, isGivenUp, type NodeState } from '../state.ts'
import { tellLateVotes } from './arrivals.ts'
import { engineFault, withResult } from './engine-faults.ts'
import { type Fault, gapOf, lateVotes, testimonyOf, wrongResult } from './faults.ts'
import { hearDelivery, isUnserved } from './told.ts'
import type { Watch } from './types.ts'

/** An error is a fault at so many of the last looks. A wrong result is one at once. */
const LOOKS = { faulty: 3, kept: 5 }

export function lookAtDelivery(step: CurrentStep, measured: Measured): void {
  tellLateVotes(step, measured)
  tellCluster(step, measured)
  const { node } = step.state.config.election
  const own = measured.engines.find((engine) => engine.node === node)
  if (own !== undefined) setDelivery(step, { engineResults: withResult(step.state.delivery.engineResults, own) })
  const master = watchedMaster(step.state, step.context.now)
  if (master !== null) watchMaster(step, master, measured)
}

function tellCluster(step: CurrentStep, { unserved }: Measured): void {
  const { config, peers, results } = step.state
  const { node, cluster } = config.election
  const holdsOnly = results.differing !== null && isCurrent(step.state) && !isGivenUp(step.state)
  if (unserved.length === 0 && !holdsOnly) return
  const message = { t: 'delivery', unserved, holdsOnly } as const
  hearDelivery(step, node, message)
  for (const [peer, of] of peers.links) if (of === cluster) sendTo(step, peer, message)
}

/** Null unless this node is a standby that hears a master which should be voting. A silent master is the matter of the election. */
function watchedMaster({ election, guard, config }: NodeState, now: Instant): NodeId | null {
  const { view, own, role } = election
  if (role.kind !== 'follower' || view === null || own === null || view.recovering) return null
  if (!sameToken(view, own.token) || !sameToken(guard.token, own.token)) return null
  return view.syncSet.includes(config.election.node) && hearsMaster(election, now) ? own.node : null
}

function watchMaster(step: CurrentStep, master: NodeId, measured: Measured): void {
  const { state } = step
  const { now } = step.context
  const { node } = state.config.election
  const before = watchOf(state)
  const testimony = testimonyOf(state, now)
  const gap = gapOf(state, testimony)
  const own = measured.engines.find((engine) => engine.node === node)
  const height = own?.chain?.standing?.height
  const engineFrom = height === undefined ? before.engineFrom : Math.min(before.engineFrom ?? height, height)
  const others = measured.engines.filter((engine) => engine !== own)
  const ofEngine =
    own === undefined || engineFrom === null
      ? null
      : engineFault(master, { own, others, results: state.delivery.engineResults, from: engineFrom })
  const ofVotes = lateVotes(state, master, testimony, { now, isCatchingUp: gap < before.gap })
  const ofApi = isUnserved(state, master, now) ? notServing(master) : null
  const faults = [wrongResult(state, master, testimony), ofEngine, ofApi, ofVotes].filter((one) => one !== null)
  // A fault that this node shares must not hide one that it could fix.
  const better = faults.find((one) => couldDoBetter(state, master, one, measured, now))
  const fault = better ?? faults[0] ?? null
  const looks = [...before.looks, fault !== null].slice(-LOOKS.kept)
  const isSure = fault?.error === 'result-mismatch' || looks.filter(Boolean).length >= LOOKS.faulty
  // Looks come up to half an interval early or late.
  const isDue = now - before.reportedAt >= LIMITS.errorEveryMs - LIMITS.measureEveryMs / 2
  if (fault === null || !isSure || !isDue) {
    setDelivery(step, { watch: { ...before, looks, gap, engineFrom } })
    return
  }
  const { token } = before
  const isBetter = better !== undefined
  const since = now - before.reportedAt < 2 * LIMITS.errorEveryMs ? before.since : now
  setDelivery(step, {
    watch: { token, looks: [], reportedAt: now, since, gap, engineFrom },
  })
  step.events.push({ kind: 'master-error', master, ...fault })
  step.send.push({
    kind: 'masterError',
    error: { token, ...fault, forMs: Math.round(now - since), couldDoBetter: isBetter },
  })
}

function watchOf({ delivery: { watch }, guard: { token } }: NodeState): Watch {
  if (watch !== null && sameToken(watch.token, token)) return watch
  return { token, looks: [], reportedAt: NEVER, since: NEVER, gap: 0, engineFrom: null }
}

function notServing(master: NodeId): Fault {
  return {
    error: 'not-serving',
    why: `the API of ${master} does not answer in its cluster: it hangs or fails, or a firewall closes its port`,
  }
}

/** PL3: this node is shown to work. Against a master that is only late or does not serve, it must be no worse in any other respect. */
function couldDoBetter(
  state: NodeState,
  master: NodeId,
  { error }: Fault,
  { isFull }: Measured,
  now: Instant,
): boolean {
  const { election, peers, config } = state
  const { node } = config.election
  if (!electable(election) || (isUnfit(peers.told.fitness) && config.engine !== true)) return false
  if (differsFromMasterAt(state) !== null && error !== 'result-mismatch') return false
  if (error !== 'late-votes' && error !== 'not-serving') return true
  if (isFull || isUnserved(state, node, now)) return false
  const reaches = linkedMasters(state).length >= (peers.speeds.told.get(master)?.masters ?? 0)
  return error === 'not-serving' || (reaches && !countsAsSlow(state, node))
}
