/**
 * Replacing an owner's key (ID1). The old key signs which key replaces it, and until when both are valid. The authority
 * countersigns one rotation of each number and cannot make one itself, so a stolen old key cannot be rotated a second
 * time. Nothing here reads a clock: the end of a key is a date that callers compare with theirs, like the expiry of a
 * certificate (ID8).
 */

import { clusterOf } from '../genesis-schema.ts'
import type { ClusterId, PublicKey, UnixMs } from '../ids.ts'
import { LIMITS } from '../limits.ts'
import { knownKeys, type OwnerKeyEnd, type Trust } from './authority-keys.ts'
import type { OwnerRotation } from './statement-types.ts'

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
  if (owned === null) return `genesis has no cluster ${cluster}`
  const ended = endsOf(trust, cluster)
  if (sequence !== ended.length + 1)
    return `it is rotation ${sequence} of ${cluster}, but the next one must be ${ended.length + 1}`
  if (!owned.ownerKeys.includes(from)) return `${from} is not an owner key of ${cluster}`
  if (ended.some(({ key }) => key === from)) return `${from} was already replaced`
  if (from === to) return 'the new key is the same as the old key'
  // An owner with two clusters would have two votes, and an authority that owns a cluster could admit nodes (ID1, ID4).
  const taken = [...knownKeys(trust), ...trust.clusters.flatMap(({ ownerKeys }) => ownerKeys)]
  if (taken.includes(to)) return `${to} is or was a key of an owner or of the authority`
  if (until < issuedAt) return 'its window ends before it begins'
  if (until - issuedAt > LIMITS.ownerWindowMs)
    return `its window is longer than ${LIMITS.ownerWindowMs / 86_400_000} days`
  return null
}

/** When this owner key ends; null when no rotation is known. */
export function endOfOwnerKey(trust: Trust, cluster: ClusterId, key: PublicKey): UnixMs | null {
  return endsOf(trust, cluster).find((end) => end.key === key)?.at ?? null
}

/** The owner keys that have not been replaced. */
export function presentOwnerKeys(trust: Trust, cluster: ClusterId): readonly PublicKey[] {
  const keys = clusterOf(trust, cluster)?.ownerKeys ?? []
  return keys.filter((key) => endOfOwnerKey(trust, cluster, key) === null)
}

/** The replaced owner key of this cluster that is still valid beside its successor, or null. */
export function openWindow(trust: Trust, cluster: ClusterId, now: UnixMs): OwnerKeyEnd | null {
  return endsOf(trust, cluster).find(({ at }) => now < at) ?? null
}

/** How many rotations of this cluster were applied. */
export function rotationsOf(trust: Trust, cluster: ClusterId): number {
  return endsOf(trust, cluster).length
}

function endsOf({ ownerKeyEnds = [] }: Trust, cluster: ClusterId): readonly OwnerKeyEnd[] {
  return ownerKeyEnds.filter((end) => end.cluster === cluster)
}

function rotated(trust: Trust, { cluster, from, to, until }: OwnerRotation): Trust {
  return {
    ...trust,
    clusters: trust.clusters.map((each) =>
      each.cluster === cluster ? { ...each, ownerKeys: [...each.ownerKeys, to] } : each,
    ),
    ownerKeyEnds: [...(trust.ownerKeyEnds ?? []), { cluster, key: from, at: until }],
  }
}
