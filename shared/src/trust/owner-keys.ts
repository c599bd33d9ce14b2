/**
 * Replacing an owner's key (ID1). The old key signs which key replaces it, and until when both are valid. The authority
 * countersigns one rotation of each number and cannot make one itself, so a stolen old key cannot be rotated a second
 * time. Nothing here reads a clock: the end of a key is a date that callers compare with theirs, like the expiry of a
 * certificate (ID8).
 */

import type { ClusterId, PublicKey, UnixMs } from '../base/ids.ts'
import { LIMITS } from '../base/limits.ts'
import { whyFormer, whyUnknown } from '../core/membership/standing.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import { newestSet } from '../formats/members/member-list.ts'
import type { OwnerRotation } from '../formats/statements/types.ts'
import { keysAfter, knownKeys, type OwnerKeyEnd, type Trust } from './authority-keys.ts'

/**
 * Applies verified rotations, given in any order. Those of a cluster apply by number, without gaps; of two with the same
 * number the first in `rotations` wins. Invalid ones are skipped.
 */
export function withOwnerKeys(genesis: Trust, rotations: readonly OwnerRotation[]): Trust {
  let trust = genesis
  const inOrder = [...rotations].sort((a, b) => a.sequence - b.sequence)
  for (const rotation of inOrder) if (rotationProblem(trust, rotation) === null) trust = rotated(trust, rotation)
  return trust
}

/** Why this is not the next rotation of its cluster: one line, or null. Does not check the signature of `from`. */
export function rotationProblem(
  trust: Trust,
  { cluster, sequence, from, to, issuedAt, until }: OwnerRotation,
): string | null {
  const owned = clusterOf(trust, cluster)
  if (owned === null) return whyUnknown(cluster)
  const ended = rotatedKeys(trust, cluster)
  if (sequence !== ended.length + 1)
    return `it is rotation ${sequence} of ${cluster}, but the next one must be ${ended.length + 1}`
  if (!owned.ownerKeys.includes(from)) return `${from} is not an owner key of ${cluster}`
  if (ended.some(({ key }) => key === from)) return `${from} was already replaced`
  if (from === to) return 'the new key is the same as the old key'
  // An owner with two clusters would have two votes, and an authority that owns a cluster could admit nodes (ID1, ID4).
  const taken = [...knownKeys(trust), ...trust.clusters.flatMap(({ ownerKeys }) => ownerKeys)]
  if (taken.includes(to) && !keysAfter(trust, 0).has(to)) return isTaken(to)
  if (until < issuedAt) return 'its window ends before it begins'
  if (until - issuedAt > LIMITS.ownerWindowMs)
    return `its window is longer than ${LIMITS.ownerWindowMs / 86_400_000} days`
  return null
}

/** Why the authority does not record a rotation now, besides `rotationProblem`. No change of the members undoes a recorded one (MB45). */
export function recordingProblem(trust: Trust, { cluster, from, to }: OwnerRotation): string | null {
  const isLost = endsOf(trust, cluster).some((end) => end.key === from && end.isLost)
  if (isLost) return `the other members have replaced ${from}`
  return whyFormer(trust, cluster) ?? (keysAfter(trust, 0).has(to) ? isTaken(to) : null)
}

function isTaken(key: PublicKey): string {
  return `${key} is or was a key of an owner or of the authority`
}

/** MB45: ends the keys that the other members have replaced, and every key that a rotation has made from them. */
export function withLostKeys(trust: Trust, rotations: readonly OwnerRotation[]): Trust {
  const inOrder = rotations.toSorted((a, b) => a.sequence - b.sequence)
  const everyone = trust.members === undefined ? [] : newestSet(trust.members).everyone
  const ends = everyone.flatMap(({ cluster, replacements }) =>
    replacements.flatMap(({ until: at }, index) => {
      const kept = new Set(replacements.slice(index).map(({ key }) => key))
      for (const { from, to } of inOrder.filter((one) => one.cluster === cluster)) if (kept.has(from)) kept.add(to)
      const lost = (clusterOf(trust, cluster)?.ownerKeys ?? []).filter((key) => !kept.has(key))
      return lost.map((key): OwnerKeyEnd => ({ cluster, key, at, isLost: true }))
    }),
  )
  return ends.length === 0 ? trust : { ...trust, ownerKeyEnds: [...(trust.ownerKeyEnds ?? []), ...ends] }
}

/** When this owner key ends; null when it was not replaced. */
export function endOfOwnerKey(trust: Trust, cluster: ClusterId, key: PublicKey): UnixMs | null {
  const ends = endsOf(trust, cluster).flatMap((end) => (end.key === key ? [end.at] : []))
  return ends.length === 0 ? null : (Math.min(...ends) as UnixMs)
}

/** All owner keys of a cluster, each with its end if it was replaced. */
export function ownerKeysOf(trust: Trust, cluster: ClusterId) {
  const keys = clusterOf(trust, cluster)?.ownerKeys ?? []
  return keys.map((key) => ({ key, until: endOfOwnerKey(trust, cluster, key) ?? undefined }))
}

/** The owner keys that have not been replaced. */
export function presentOwnerKeys(trust: Trust, cluster: ClusterId): readonly PublicKey[] {
  const keys = clusterOf(trust, cluster)?.ownerKeys ?? []
  return keys.filter((key) => endOfOwnerKey(trust, cluster, key) === null)
}

/** The replaced owner key of this cluster that is still valid beside its successor, or null. */
export function openWindow(trust: Trust, cluster: ClusterId, now: UnixMs): OwnerKeyEnd | null {
  return rotatedKeys(trust, cluster).find(({ key }) => now < endOfOwnerKey(trust, cluster, key)!) ?? null
}

/** How many rotations of this cluster were applied. */
export function rotationsOf(trust: Trust, cluster: ClusterId): number {
  return rotatedKeys(trust, cluster).length
}

function rotatedKeys(trust: Trust, cluster: ClusterId): readonly OwnerKeyEnd[] {
  return endsOf(trust, cluster).filter(({ isLost }) => !isLost)
}

function endsOf({ ownerKeyEnds = [] }: Trust, cluster: ClusterId): readonly OwnerKeyEnd[] {
  return ownerKeyEnds.filter((end) => end.cluster === cluster)
}

function rotated(trust: Trust, { cluster, from, to, until }: OwnerRotation): Trust {
  return {
    ...trust,
    clusters: trust.clusters.map((each) =>
      each.cluster === cluster ? { ...each, ownerKeys: [...new Set([...each.ownerKeys, to])] } : each,
    ),
    ownerKeyEnds: [...(trust.ownerKeyEnds ?? []), { cluster, key: from, at: until }],
  }
}
