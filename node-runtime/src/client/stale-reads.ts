/** API25: what a reader is told about a node that cannot know the present state. */
import { BatonError } from '@baton/shared/base/errors'
import type { Stale } from '../api/stale.ts'

const TEXTS: Readonly<Record<string, string>> = {
  behind: 'lacks blocks that other members have decided',
  'cut-off': 'is cut off, or the chain has stalled',
  'other-chain': 'has blocks or results that the network has not',
  'former-member': 'belongs to a former member, and gets no more blocks',
}

export function staleError(url: string, stale: Stale): BatonError {
  const why = Object.hasOwn(TEXTS, stale) ? TEXTS[stale] : `may have a stale state (${stale})`
  return new BatonError('STALE', `the answer may be old: ${url} ${why}`, { details: { url, stale } })
}

/** The options of every client of this command. `--allow-stale` sets them. */
export const STALE_READS = {
  allowStale: false,
  onStale({ url, stale }: { readonly url: string; readonly stale: Stale }): void {
    if (hasWarned) return
    hasWarned = true
    const { message: warning } = staleError(url, stale)
    process.stderr.write(
      `${process.argv.includes('--json') ? JSON.stringify({ warning, stale }) : `warning: ${warning}`}\n`,
    )
  },
}
let hasWarned = false
