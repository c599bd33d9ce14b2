/** LE33: holds the readers that wait for the next block, and tells the node's machine of them. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { mayAskFor } from '@baton/shared/core/node/heights/readers'
import type { Node } from '../node.ts'

/** All readers of a height share one wait, so their number costs the machine and the links nothing. */
export function holdReaders(node: Pick<Node, 'state' | 'enqueue' | 'on'>): (height: Height) => Promise<void> {
  let held: (PromiseWithResolvers<void> & { readonly timer: NodeJS.Timeout }) | null = null
  function release(): void {
    clearTimeout(held?.timer)
    held?.resolve()
    held = null
  }
  node.on('output', ({ kind }) => kind === 'executed' && release())
  return async (height) => {
    if (!mayAskFor(node.state(), height, sha256)) return
    if (held === null) {
      held = { ...Promise.withResolvers<void>(), timer: setTimeout(release, LIMITS.readerHoldMs).unref() }
      node.enqueue({ kind: 'reader', height })
    }
    await held.promise
  }
}
