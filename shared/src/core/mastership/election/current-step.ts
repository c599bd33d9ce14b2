/** The step that the election is taking. */
import type { Instant, NodeId, UnixMs } from '../../../base/ids.ts'
import { type MutableStep, setState, setTimer } from '../../../base/step.ts'
import type { ElectionEvent, ElectionSend, ElectionTimer, ElectionWrite } from './outputs.ts'
import type { ElectionState, PeerState, Role } from './types.ts'

/** Timers that belong to one role and end with it. */
const ROLE_TIMERS = {
  starting: [],
  follower: [],
  suspecting: ['candidacy'],
  preVoting: ['preVote'],
  claiming: ['claim'],
  master: [],
  resigning: ['handover'],
  stopped: [],
  frozen: [],
} as const satisfies Record<Role['kind'], readonly ElectionTimer[]>

export interface CurrentStep
  extends MutableStep<ElectionState, ElectionWrite, ElectionSend, ElectionTimer, ElectionEvent> {
  readonly now: Instant
  readonly wallClock: UnixMs
}

export function setPeer(step: CurrentStep, peer: NodeId, change: Partial<PeerState>): void {
  const known = step.state.peers.get(peer)
  if (known === undefined) return
  setState(step, { peers: new Map(step.state.peers).set(peer, { ...known, ...change }) })
}

/** Enters a role and cancels the timers of the previous one. Set the timers of the new role after this. */
export function become(step: CurrentStep, role: Role, why: string): void {
  const from = step.state.role.kind
  for (const name of ROLE_TIMERS[from]) setTimer(step, name, null)
  setState(step, { role })
  if (from !== role.kind) step.events.push({ kind: 'role', from, to: role.kind, why })
}
