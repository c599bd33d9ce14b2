/** Collects the outputs of one step of the election. */
import type { Instant, NodeId } from '../../ids.ts'
import { StepBuilder } from '../step-builder.ts'
import type {
  ElectionEvent,
  ElectionSend,
  ElectionState,
  ElectionTimer,
  ElectionWrite,
  PeerState,
  Role,
} from './types.ts'

/** Timers that belong to one role and end with it. */
const ROLE_TIMERS = {
  starting: [],
  follower: [],
  suspecting: ['stand'],
  preVoting: ['preVote'],
  claiming: ['claim'],
  master: [],
  resigning: ['handover'],
  stopped: [],
  frozen: [],
} as const satisfies Record<Role['kind'], readonly ElectionTimer[]>

export class Turn extends StepBuilder<ElectionState, ElectionWrite, ElectionSend, ElectionTimer, ElectionEvent> {
  readonly now: Instant

  constructor(state: ElectionState, now: Instant) {
    super(state)
    this.now = now
  }

  setPeer(peer: NodeId, change: Partial<PeerState>): void {
    const known = this.state.peers.get(peer)
    if (known === undefined) return
    this.set({ peers: new Map(this.state.peers).set(peer, { ...known, ...change }) })
  }

  /** Enters a role and cancels the timers of the previous one. Set the timers of the new role after this. */
  become(role: Role, why: string): void {
    const from = this.state.role.kind
    for (const name of ROLE_TIMERS[from]) this.timer(name, null)
    this.set({ role })
    if (from !== role.kind) this.event({ kind: 'role', from, to: role.kind, why })
  }
}
