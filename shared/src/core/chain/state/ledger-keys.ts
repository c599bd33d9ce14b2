/** The entries of the built-in ledger that the chain reads too, because they decide who votes on the rules. */
import type { PublicKey } from '../../../base/ids.ts'

export function recordKey(key: string): string {
  return `r/${key}`
}

export function minterKey(key: PublicKey): string {
  return `m/${key}`
}
