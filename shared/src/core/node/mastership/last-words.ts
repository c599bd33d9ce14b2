/**
 * EL11: while its disk syncs, the machine takes no step, and so a master would be silent. Its driver repeats its last heartbeat meanwhile, and its last
 * report if the arbiter asks. A repeat says nothing that is not on disk, and ends as soon as the steps that wait for the sync have made it untrue.
 */

import { type Instant, sameToken } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import type { Heartbeat } from '../../../formats/peer-messages.ts'
import { heartbeatOf } from '../../mastership/election/reporting.ts'
import type { NodeSend } from '../io.ts'
import type { NodeState } from '../state.ts'

type Said = Pick<Heartbeat, 'token' | 'role' | 'stalled' | 'durableIndex'>

export class LastWords {
  #heartbeat: Heartbeat | null = null
  #report: Extract<NodeSend, { kind: 'report' }> | null = null

  /** Call it for each output that leaves. */
  note(send: NodeSend): void {
    if (send.kind === 'report') this.#report = send
    else if (send.kind === 'peer' && send.message.t === 'heartbeat') this.#heartbeat = send.message
  }

  /**
   * Call it once in each heartbeat interval of a sync.
   * @param state after the steps whose outputs wait
   * @param sync `isAsked`: the input `wantReport` waits
   */
  again(
    { election }: NodeState,
    now: Instant,
    sync: { readonly since: Instant; readonly isAsked: boolean },
  ): readonly NodeSend[] {
    const [message, report] = [this.#heartbeat, this.#report]
    if (now - sync.since >= LIMITS.backgroundSyncMs) return []
    const present = heartbeatOf(election, now)
    const sends: NodeSend[] = []
    if (message !== null && isStillTrue(message, present) && message.electable === present.electable) {
      for (const [to, { linkUp }] of election.peers) if (linkUp) sends.push({ kind: 'peer', to, message })
    }
    if (sync.isAsked && report !== null && isStillTrue(report.message, present)) sends.push(report)
    return sends
  }
}

function isStillTrue(said: Said, present: Said): boolean {
  const works = [said, present].every(({ role, stalled }) => role === 'master' && !stalled)
  return works && sameToken(said.token, present.token) && said.durableIndex <= present.durableIndex
}
