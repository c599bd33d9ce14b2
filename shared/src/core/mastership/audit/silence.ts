/** RG6: finds out since when other clusters have received no vote of a cluster, and tells its authority. */

import { type ClusterId, compareTokens, type Instant } from '../../../base/ids.ts'
import { faultsTolerated } from '../../../base/quorum.ts'
import { stepOf, unchanged } from '../../../base/step.ts'
import { presentClusters, presentVoters } from './members.ts'
import type { AuditSend, AuditState, AuditStep, ForeignSilenceOf, HeardEntry, Hearsay, Reporter } from './types.ts'

/** Stores when a master last heard each other cluster. Replaces its previous report. */
export function hear(state: AuditState, by: Reporter, heard: readonly HeardEntry[], now: Instant): AuditState {
  if (heard.length === 0) return state
  const before = state.hearsay.get(by.cluster)
  const order = before === undefined ? 1 : compareTokens(by, before.by)
  if (order < 0) return state
  const since = new Map<ClusterId, { at: Instant; never: boolean }>()
  for (const { cluster, forMs } of heard) {
    if (cluster === by.cluster || !presentClusters(state).includes(cluster)) continue
    if (forMs !== null) since.set(cluster, { at: (now - forMs) as Instant, never: false })
    else {
      // The master has heard nothing since its process started, and does not report when that was. So the silence counts from its first such report.
      const known = order === 0 ? before?.since.get(cluster) : undefined
      since.set(cluster, known?.never === true ? known : { at: now, never: true })
    }
  }
  return { ...state, hearsay: new Map(state.hearsay).set(by.cluster, { by, at: now, since }) }
}

/**
 * How long no master of another voter has heard a vote of this cluster. Only reports from the last third of `recoverAfter` count. An observer has no
 * votes, so its own reports end its silence (MB25).
 */
export function foreignSilence(state: AuditState, cluster: ClusterId, now: Instant): ForeignSilenceOf {
  const voters = presentVoters(state)
  const words = [...state.hearsay.values()].flatMap((word) => {
    if (!voters.includes(word.by.cluster)) return []
    return now - word.at > recoverAfter(state, cluster) / 3 ? [] : silenceIn(word, cluster)
  })
  const own = voters.includes(cluster) ? undefined : state.hearsay.get(cluster)
  const silences = own === undefined ? words : [...words, now - own.at]
  const silentForMs = words.length === 0 ? 0 : Math.floor(Math.min(...silences))
  return { reporters: words.length, clusters: voters.length, silentForMs }
}

function recoverAfter({ policy }: AuditState, cluster: ClusterId): number {
  return policy.recoverAfterOf?.get(cluster) ?? policy.recoverAfterMs
}

/** The silence up to the time of the report. What happened after the report is unknown. */
function silenceIn({ at, since }: Hearsay, cluster: ClusterId): readonly number[] {
  const known = since.get(cluster)
  return known === undefined ? [] : [Math.max(0, at - known.at)]
}

/** Tells an authority when its cluster has been silent for `recoverAfter`, repeats that while it lasts, and reports its end at once. */
export function tellSilence(state: AuditState, now: Instant): AuditStep {
  const send: AuditSend[] = []
  const told = new Map(state.told)
  for (const cluster of presentClusters(state)) {
    const recoverAfterMs = recoverAfter(state, cluster)
    const silence = foreignSilence(state, cluster, now)
    const silent = silence.silentForMs >= recoverAfterMs && silence.reporters > faultsTolerated(silence.clusters)
    const last = told.get(cluster)
    const due = silent ? last?.silent !== true || now - last.at >= recoverAfterMs / 6 : last?.silent === true
    if (!due) continue
    told.set(cluster, { at: now, silent })
    send.push({ kind: 'foreignSilence', cluster, ...silence })
  }
  return send.length === 0 ? unchanged(state) : stepOf({ ...state, told }, { send })
}
