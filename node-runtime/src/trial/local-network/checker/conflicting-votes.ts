import type { LoggedVote } from './evidence.ts'

export interface VoteFindings {
  readonly count: number
  readonly findings: readonly string[]
  readonly unverifiable: readonly string[]
}

/**
 * Finds conflicting votes (NW3): a cluster may have only one vote per (height, round, type), whichever master signs it. The same vote repeated
 * under a later epoch does not conflict. Only votes with a valid signature count, because a journal may contain false lines.
 */
export function conflictingVotes(
  votes: readonly LoggedVote[],
  isGenuine: (vote: LoggedVote) => boolean | null,
): VoteFindings {
  const unverifiable: string[] = []
  /** (cluster, height, round, type) → block → a valid vote for this block. */
  const slots = new Map<string, Map<string | null, LoggedVote>>()
  for (const vote of distinct(votes)) {
    const slot = `${vote.cluster}, height ${vote.height}, round ${vote.round}, ${vote.type}`
    const genuine = isGenuine(vote)
    if (genuine === null)
      unverifiable.push(`no credential shows the master of ${vote.cluster} under epoch ${vote.epoch}: ${slot}`)
    if (genuine !== true) continue
    const blocks = slots.get(slot) ?? new Map<string | null, LoggedVote>()
    blocks.set(vote.block, vote)
    slots.set(slot, blocks)
  }
  const findings = [...slots]
    .filter(([, blocks]) => blocks.size > 1)
    .map(([slot, blocks]) => `conflicting votes: ${slot}: ${[...blocks.values()].map(show).join(' and ')}`)
  return { count: findings.length, findings, unverifiable }
}

/** Removes duplicates: several receivers log the same vote. */
function distinct(votes: readonly LoggedVote[]): Iterable<LoggedVote> {
  return new Map(votes.map((vote) => [JSON.stringify(Object.values(vote)), vote])).values()
}

function show(vote: LoggedVote): string {
  return `${vote.block ?? 'nil'} under epoch ${vote.epoch}`
}
