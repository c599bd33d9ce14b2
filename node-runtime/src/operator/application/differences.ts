/** How two executions of one transaction differ. */

import { sameBytes, toHex } from '@baton/shared/base/crypto/bytes'
import type { Run } from '@baton/shared/core/chain/execution/execute-transaction'
import type { Receipt } from '@baton/shared/core/chain/types'

export type Outcome = Pick<Run, 'receipt' | 'encoded' | 'writes'>

const SHOWN_CHARACTERS = 200
const SHOWN_KEYS = 5

/** Empty: both give the same result. */
export function differences(one: Outcome, other: Outcome): readonly string[] {
  const values = ({ writes }: Outcome) => new Map(writes.map(({ key, value }) => [key, value && toHex(value)]))
  const [first, second] = [values(one), values(other)]
  const keys = [...new Set([...first.keys(), ...second.keys()])].filter((key) => first.get(key) !== second.get(key))
  const more = keys.length > SHOWN_KEYS ? ` and ${keys.length - SHOWN_KEYS} more` : ''
  return [
    ...(sameBytes(one.encoded, other.encoded)
      ? []
      : [`the receipt: ${said(one.receipt)}, then ${said(other.receipt)}`]),
    ...(keys.length === 0 ? [] : [`the entries ${keys.slice(0, SHOWN_KEYS).join(', ')}${more}`]),
  ]
}

function said(receipt: Receipt): string {
  const text = receipt.ok ? `ok ${JSON.stringify(receipt.data) ?? ''}`.trim() : `${receipt.code} (${receipt.why})`
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text
}
