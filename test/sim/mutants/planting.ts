/**
 * A defect must be caught by an invariant that watches from outside. The core's own assertions about its promises would
 * often stop the node first, so in a bundle with a defect they only record their message. Assertions that protect the
 * code itself still stop the node.
 */
import type { Patch } from '../jobs/bundle.ts'
import type { Mutant } from './mutant.ts'

const QUIET: Patch = {
  file: 'shared/src/base/assert.ts',
  find: 'if (!condition) throw new AssertionFailure(message)',
  replace: `if (condition) return
  const left = globalThis as { batonAssertion?: string }
  left.batonAssertion ??= message
  if (!/^(node|guard|election): |^MJ1|^GU3|^GU7|^RG2|^two own/.test(message)) throw new AssertionFailure(message)`,
}

/** Without patches: the unchanged core under the same conditions. */
export function planted({ patches }: Pick<Mutant, 'patches'>): readonly Patch[] {
  return [QUIET, ...patches]
}
