import { BatonError } from '@baton/shared/base/errors'

/**
 * Runs code that only reshapes the unproven answer of a node. A field that it misses is the node's fault, and no bug.
 * @throws BatonError PEER_MALFORMED
 */
export function asSaid<Shown>(reshape: () => Shown): Shown {
  try {
    return reshape()
  } catch (cause) {
    throw cause instanceof TypeError ? malformed(`its blocks lack a field (${cause.message})`) : cause
  }
}

export function malformed(why: string): BatonError {
  return new BatonError('PEER_MALFORMED', `the answer of the node cannot be used: ${why}`, {
    why: 'the node is broken or lies, or another program has its address',
    remedy: 'ask another node with --url; with --genesis, the answer is proven',
  })
}
