/** GU8, RT10: names the databases that repairs have kept, and whether they may be deleted. */

import { existsSync } from 'node:fs'
import { describeSpans, type Span } from '@baton/shared/core/chain/retention/inventory'
import type { Node } from '../../node.ts'
import { wrongDatabases } from '../../store/set-aside.ts'
import { StoredCopy } from '../copies/stored-copy.ts'
import type { Copies } from '../retention/copies.ts'

export function watchEvidence(node: Node, copies: Pick<Copies, 'onlyIn'>): void {
  const kept = wrongDatabases(node.config.dataFolder).map((path) => ({ path, heights: heightsIn(path) }))
  node.alert('state-repaired', () => {
    const advice = kept
      .filter(({ path }) => existsSync(path))
      .map(({ path, heights }) => {
        const stake = copies.onlyIn(heights)
        if (stake.length === 0) return `delete ${path}`
        return `move ${path} to a safe place, because it may have the last copy of the blocks ${describeSpans(stake)}`
      })
    if (advice.length === 0) return null
    return `this node has repaired a wrong result or a damaged state. Check its host, then ${advice.join(', and ')}`
  })
}

/** A database that cannot be read may have any block. */
function heightsIn(path: string): Span {
  try {
    using copy = new StoredCopy(path)
    return copy.heights
  } catch {
    return { from: 1, to: Number.POSITIVE_INFINITY }
  }
}
