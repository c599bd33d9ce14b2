/** Derives the verdict from the gathered evidence: a pure function. */
import type { ChainCopy, CopiedBlock, Evidence, Judgement, LoggedVote, Verdict } from './evidence.ts'
import { lostTransactions, repeatedTransactions } from './transactions.ts'

const FINDINGS_PER_KIND = 5

export function judge(evidence: Evidence): Judgement {
  const lost = lostTransactions(evidence.acknowledged, evidence.copies, evidence.height)
  const repeated = repeatedTransactions(evidence.copies)
  const chains = compareChains(evidence.copies, evidence.height)
  const votes = conflictingVotes(evidence.votes, evidence.isGenuine)
  const wrong = [lost.findings, repeated.findings, chains.findings, votes.findings]
  const unknown = [...evidence.missing, ...lost.behind, ...votes.unverifiable]
  return {
    verdict: verdict(wrong.flat().length > 0, unknown.length > 0),
    lost: lost.count,
    ...(lost.count > 0 && { lostIds: lost.ids }),
    duplicated: repeated.count,
    resultHashesEqual: chains.equal,
    conflictingVotes: votes.count,
    height: chains.height,
    findings: [...wrong, unknown].flatMap(firstFew),
  }
}

/** A proven error makes the verdict `false`, even if something else could not be checked. */
function verdict(wrong: boolean, unknown: boolean): Verdict {
  if (wrong) return 'false'
  return unknown ? 'unknown' : 'true'
}

function firstFew(findings: readonly string[]): string[] {
  const rest = findings.length - FINDINGS_PER_KIND
  return rest <= 0 ? [...findings] : [...findings.slice(0, FINDINGS_PER_KIND), `… and ${rest} more of this kind`]
}

interface ChainComparison {
  /** Whether all copies have the same blocks and result hashes at the heights that they share. */
  readonly equal: boolean
  /** The highest block of any copy. */
  readonly height: number
  readonly findings: readonly string[]
}

/** Checks that every copy has linked blocks from height 1 to `required`, and that the copies agree on blocks and results. */
function compareChains(copies: readonly ChainCopy[], required: number): ChainComparison {
  const height = copies.flatMap(({ blocks }) => [...blocks.keys()]).reduce((a, b) => Math.max(a, b), 0)
  const gaps: string[] = []
  const differences: string[] = []
  for (let at = 1; at <= height; at += 1) {
    const first = copies.find(({ blocks }) => blocks.has(at))
    const reference = first?.blocks.get(at)
    for (const copy of copies) {
      const name = `${copy.node} (${copy.source})`
      const block = copy.blocks.get(at)
      if (block === undefined) {
        if (at <= required && copy.settled) gaps.push(`${name} has no block at height ${at}`)
        continue
      }
      const below = copy.blocks.get(at - 1)
      if (below !== undefined && block.previous !== below.hash)
        gaps.push(`${name}: block ${at} does not follow ${at - 1}`)
      const difference = differ(block, reference!)
      if (difference !== null)
        differences.push(`${name} and ${first!.node} differ in the ${difference} of height ${at}`)
    }
  }
  return { equal: differences.length === 0, height, findings: [...differences, ...gaps] }
}

function differ(a: CopiedBlock, b: CopiedBlock): string | null {
  if (a.hash !== b.hash) return 'block'
  return a.result === b.result ? null : 'result hash'
}

interface VoteFindings {
  readonly count: number
  readonly findings: readonly string[]
  readonly unverifiable: readonly string[]
}

/**
 * Finds conflicting votes (NW3): a cluster may have only one vote per (height, round, type), whichever master signs it. The same vote repeated
 * under a later epoch does not conflict. Only votes with a valid signature count, because a journal may contain false lines.
 */
function conflictingVotes(votes: readonly LoggedVote[], isGenuine: (vote: LoggedVote) => boolean | null): VoteFindings {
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
