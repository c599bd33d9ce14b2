/** What a transaction can be found by, as the bytes that the index compares. */
import { decodeBundle } from '@baton/shared/codec/bundle'
import { firstValues } from '@baton/shared/codec/cbor-head'
import { publicKeyBytes } from '@baton/shared/codec/public-key'
import { transactionSignBytes } from '@baton/shared/codec/transaction'
import { namedIn } from '@baton/shared/core/ledger/built-in/named'
import { fromUtf8, toUtf8 } from '@baton/shared/crypto/bytes'
import type { Height } from '@baton/shared/ids'
import type { IndexRange } from '../../adapters/sqlite/index-file.ts'
import type { Place, Search } from '../../api/node-service.ts'

/** More than a block can have. Part of the format of the index. */
const PLACES_PER_BLOCK = 4_096
/** Of a transaction, up to what its action names. */
const VALUES = 8

export function numberOf({ height, index }: Place): number {
  return height * PLACES_PER_BLOCK + index
}

export function placeOf(number: number): Place {
  return { height: Math.floor(number / PLACES_PER_BLOCK) as Height, index: number % PLACES_PER_BLOCK }
}

/** @param bytes a transaction of a decided block. Of a format that this program does not know, it can be found by nothing. */
export function termsOf(bytes: Uint8Array): readonly Uint8Array[] {
  // `["baton-tx/1", network, sender, nonce, [kind, key or receiver, …]]`
  const [, format, , sender, , , kind, object] = firstValues(bytes, VALUES)
  if (object === undefined) return []
  if (fromUtf8(format!) !== 'baton-tx/1') return termsOfBundle(bytes)
  const signed = term('s', sender!)
  switch (fromUtf8(kind!)) {
    case 'put':
      return [signed, term('k', object)]
    case 'transfer':
      return [signed, term('a', sender!), term('a', object)]
    default:
      return [signed, term('a', object)]
  }
}

function termsOfBundle(bytes: Uint8Array): readonly Uint8Array[] {
  const decoded = decodeBundle(transactionSignBytes({ bytes }))
  if (!decoded.ok) return []
  const { records, accounts } = namedIn(decoded.value)
  return [
    term('s', publicKeyBytes(decoded.value.sender)),
    ...[...records].map((key) => term('k', toUtf8(key))),
    ...[...accounts].map((key) => term('a', publicKeyBytes(key))),
  ]
}

export function rangeOf(search: Search): Pick<IndexRange, 'first' | 'end'> {
  if ('key' in search) {
    const first = term('k', toUtf8(search.key))
    // The last byte can be raised, because UTF-8 has no byte 255.
    const end = Uint8Array.from(first)
    end[end.length - 1]! += 1
    return { first, end }
  }
  const first =
    'sender' in search ? term('s', publicKeyBytes(search.sender)) : term('a', publicKeyBytes(search.account))
  return { first, end: Uint8Array.of(...first, 0) }
}

function term(kind: 's' | 'a' | 'k', content: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + content.length)
  bytes[0] = kind.charCodeAt(0)
  bytes.set(content, 1)
  return bytes
}
