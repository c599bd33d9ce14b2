/** NW3, RC1: votes from before a recovery do not count. Judged by the grants made and by the logs. */

import { compareTokens, formatToken } from '@baton/shared/base/ids'
import { allProposals } from '@baton/shared/core/chain/consensus/proposal-book'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { contentOf } from '../decoded.ts'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

type Received = Extract<NodeInput, { kind: 'vote' }>

export class CountedVotes {
  readonly #scene: Scene

  constructor(scene: Scene) {
    this.#scene = scene
  }

  stepped(host: Host, before: NodeState, { vote }: Received, { state }: NodeStep): void {
    if (state.consensus === before.consensus) return
    const known = before.peers.masterships.get(vote.cluster)
    if (known === undefined || compareTokens(vote, known) >= 0) return
    const { grants } = this.#scene.authorities.get(vote.cluster)!
    const recovery = grants.find(
      (grant) =>
        grant.recovering && !grant.isOverruled && compareTokens(vote, grant) < 0 && compareTokens(grant, known) <= 0,
    )
    // RC1: old votes stay valid up to the height at which the host's own log recorded the recovering token.
    if (recovery === undefined || (known.recovering && vote.height <= learnedAt(host, known))) return
    if (isOfNamedPolka(before, vote)) return
    const what = `${host.node} counts a vote of ${vote.cluster} under ${formatToken(vote)} at ${vote.height}`
    this.#scene.breach(
      'NW3 a vote from before a recovery does not count',
      `${what}, which has been recovering since ${formatToken(recovery)}`,
    )
  }
}

/** RC1: above that height, only the proof of a lock counts. */
function isOfNamedPolka({ consensus }: NodeState, vote: Received['vote']): boolean {
  const proposals = consensus.kind === 'running' ? allProposals(consensus.proposals) : []
  const named = proposals.map(({ height, validRound, block }) => `prevote ${height}/${validRound} ${block}`)
  return named.includes(`${vote.type} ${vote.height}/${vote.round} ${vote.block}`)
}

/** Infinite when the log does not contain the token: it is compacted, or not on disk yet. */
function learnedAt({ disk }: Host, { credential }: Mastership): number {
  const heights = disk.entries.flatMap((entry) => {
    const content = entry.kind === 'token' ? contentOf(entry) : null
    return content?.kind === 'token' && content.credential.grant === credential.grant ? [content.height] : []
  })
  return Math.min(...heights)
}
