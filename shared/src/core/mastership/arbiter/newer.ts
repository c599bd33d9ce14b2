/** Compares two decided registries (MJ1). The token counts first, because a majority has signed it; then the version. */
import { compareTokens } from '../../../base/ids.ts'
import type { FoundedRegistry } from '../registry/types.ts'

export function isNewer(registry: FoundedRegistry, known: FoundedRegistry): boolean {
  const order = compareTokens(registry.lastGrant, known.lastGrant)
  return order > 0 || (order === 0 && registry.version > known.version)
}
