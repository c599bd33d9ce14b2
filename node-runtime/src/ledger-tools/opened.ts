/** Opens the sealed values in what `query` and `export` show. */

import type { Hash } from '@baton/shared/base/ids'
import { envelopeIn, open } from '../client/sealed/envelope.ts'
import type { ReadingKey } from '../client/sealed/reading-key.ts'
import { SealError } from '../client/sealed/seal-error.ts'

export interface Opener {
  readonly genesis: Hash
  readonly keys: readonly ReadingKey[]
}

/** The fields under which an answer has further records. What an application or a caller has put elsewhere stays as it is. */
const NESTED = ['records', 'versions', 'ownerChanges', 'transaction', 'action', 'actions', 'effects', 'details']

/**
 * A copy in which each sealed record has `readers` and `sealed`. That is `opened` if `value` is now its text, and else the reason why not.
 * @param record the key of the records that do not name it
 */
export async function withOpened<Shown>(shown: Shown, opener: Opener, record?: string): Promise<Shown> {
  if (Array.isArray(shown)) return (await Promise.all(shown.map((one) => withOpened(one, opener, record)))) as Shown
  if (typeof shown !== 'object' || shown === null) return shown
  const copy = { ...shown } as Record<string, unknown>
  for (const name of NESTED) if (name in copy) copy[name] = await withOpened(copy[name], opener, record)
  const { key = record, value } = copy
  if (typeof key !== 'string' || typeof value !== 'string') return copy as Shown
  const readers = envelopeIn(value)?.readers
  if (readers === undefined) return copy as Shown
  try {
    const { text } = await open({ genesis: opener.genesis, key }, value, opener.keys)
    return { ...copy, value: text, sealed: 'opened', readers } as Shown
  } catch (error) {
    if (!(error instanceof SealError)) throw error
    return { ...copy, sealed: error.refusal, readers } as Shown
  }
}
