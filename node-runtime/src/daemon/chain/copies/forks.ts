/** RC6: finds out that there are two chains, and that no operator has ordered it. */

import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { faultsTolerated } from '@baton/shared/base/quorum'
import { type Copy, describeCopy } from '@baton/shared/core/chain/retention/inventory'
import { isOrdered } from '@baton/shared/core/node/log/given-up-chain'
import { isGivenUp } from '@baton/shared/core/node/state'
import { votersNow } from '@baton/shared/core/node/voters'
import type { Node } from '../../node.ts'

const ASK_MS = 5_000

/** @returns a function that says why this node is on one side of a fork, or gives null */
export function watchForks(node: Node, inFolders: () => readonly Copy[]): () => string | null {
  const { state, store, send, config, clock } = node
  const others = new Map<NodeId, { readonly cluster: ClusterId; readonly height: number; readonly at: number }>()
  let [lastTip, leftAt] = [0, 0]
  node.onEvent('differs-from-certificate', ({ fault, height }) => {
    if (fault === 'previous') leftAt = height - 1
  })
  // The blocks of another chain do not even verify here, because they have other tokens.
  node.job({ everyMs: ASK_MS }, () => {
    const { chain, peers } = state()
    const { height, hash } = chain.tip
    if (height === lastTip && height > 0)
      for (const [peer, its] of peers.heights)
        if (its > height && peers.links.has(peer)) send(peer, { t: 'blockAt', height, hash, isAnswer: false })
    lastTip = height
  })
  node.onPeer('blockAt', (from, { height, hash, isAnswer }) => {
    const [own, cluster] = [store.block(height)?.hash ?? hash, state().peers.links.get(from)]
    if (own === hash || cluster === undefined || isGivenUp(state())) return
    if (isAnswer) others.set(from, { cluster, height, at: clock.now() })
    else send(from, { t: 'blockAt', height, hash: own, isAnswer: true })
  })

  /** The first height that is known to differ; 0 if none is. Up to f other members may lie. */
  function forkedAt(): number {
    const voters = votersNow(state())
    const told = [...others.values()].filter(({ at }) => clock.now() - at < 3 * ASK_MS)
    const saying = (cluster: ClusterId) => told.some((one) => one.cluster === cluster)
    const isBelieved = saying(config.cluster) || voters.filter(saying).length > faultsTolerated(voters.length)
    return state().results.givenUpFrom ?? (isBelieved ? told[0]!.height : leftAt)
  }

  function whyForked(): string | null {
    const [height, [copy]] = [forkedAt(), inFolders()]
    if (height === 0 || isOrdered(state())) return copy === undefined ? null : describeCopy(copy)
    return `block ${height} of this node is not that of its peers, and its own chain reaches block ${state().chain.tip.height}`
  }

  node.alerts.watchAll(() => {
    const why = whyForked()
    if (why === null) return []
    const advice = 'Both sides may have acknowledged writes, so delete and rebuild nothing yet'
    return [{ code: 'history-differs', cause: 'fork', why: `the chain has forked: ${why}. ${advice}` }]
  })
  return whyForked
}
