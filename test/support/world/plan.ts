/** The changes of members that the owners of a world will make, and how many faulty clusters the world bears through all of them. */
import { faultsTolerated } from '@baton/shared/base/quorum'

export type PlannedChange =
  /** A promoted observer becomes a voter by its own request. */
  | { readonly kind: 'admit' | 'promote' | 'leaves' | 'ejected'; readonly cluster: string }
  | { readonly kind: 'policy'; readonly heartbeatBlockMs: number }

export const admit = (cluster: string): PlannedChange => ({ kind: 'admit', cluster })
export const promote = (cluster: string): PlannedChange => ({ kind: 'promote', cluster })
export const eject = (cluster: string): PlannedChange => ({ kind: 'ejected', cluster })

export interface Plan {
  /** The number of founders. Newcomers have the next numbers. */
  readonly clusters: number
  readonly changes?: readonly PlannedChange[]
}

/** Founders and newcomers. */
export function clusterCount({ clusters, changes = [] }: Plan): number {
  return clusters + changes.filter(({ kind }) => kind === 'admit').length
}

/** The voters before the first change, and after each one. */
export function plannedVoters({ clusters, changes = [] }: Plan): readonly (readonly string[])[] {
  const sets = [Array.from({ length: clusters }, (_, n) => `c${n + 1}`)]
  for (const change of changes) {
    const voters = sets.at(-1)!
    if (change.kind === 'promote') sets.push([...voters, change.cluster])
    if (change.kind === 'leaves' || change.kind === 'ejected') sets.push(voters.filter((one) => one !== change.cluster))
  }
  return sets
}

/** Whether at most f voters of each set are among the faulty clusters. So any number of observers may be faulty. */
export function tolerates(sets: readonly (readonly string[])[], faulty: Iterable<string>): boolean {
  const named = new Set(faulty)
  return sets.every((voters) => voters.filter((voter) => named.has(voter)).length <= faultsTolerated(voters.length))
}
