/** RT8: asks the masters for their result of a height. A standby does not count: the network never compares its results. */

import type { ClusterId, Height } from '@baton/shared/base/ids'
import { decodeSaidResult, type SaidResult } from '@baton/shared/core/chain/state/state-pages'
import type { Node } from '../../node.ts'
import type { StateQuestions } from './state-questions.ts'

/** A master that is silent, or lacks the height, is left out. */
export async function askResults(
  { state, links }: Node,
  questions: StateQuestions,
  height: Height,
): Promise<ReadonlyMap<ClusterId, SaidResult>> {
  const { masterships } = state().peers
  const masters = links()
    .open()
    .filter(({ node, cluster }) => masterships.get(cluster)?.node === node)
  const said = new Map<ClusterId, SaidResult>()
  await Promise.allSettled(
    masters.map(async ({ node, cluster }) => {
      const answer = decodeSaidResult(await questions.askShort(node, 'result', height))
      if (answer.ok) said.set(cluster, answer.value)
    }),
  )
  return said
}
