/** What a transaction can be found by, as the bytes that the index compares. */

import { firstValues } from '@baton/shared/base/codec/cbor-head'
import { publicKeyBytes } from '@baton/shared/base/codec/public-key'
import { fromUtf8, toUtf8 } from '@baton/shared/base/crypto/bytes'
import type { Height } from '@baton/shared/base/ids'
import { decodeBundle } from '@baton/shared/core/chain/codec/bundle'
import { transactionSignBytes } from '@baton/shared/core/chain/codec/transaction'
import { type Effect, eventsIn, givenBy } from '@baton/shared/core/chain/transactions/effects'
import { type Named, namedBy, namedIn } from '@baton/shared/core/chain/transactions/named'
import type { AnyTransaction } from '@baton/shared/core/chain/types'
import type { Place, Search } from '../../../api/node-service.ts'
import type { IndexRange } from '../../store/index-file.ts'

type ReadEffects = (transaction: AnyTransaction) => readonly Effect[]
type Range = Pick<IndexRange, 'first' | 'end'>

/** More than a block can have. Part of the format of the index. */
const PLACES_PER_BLOCK = 4_096
/** Of a transaction, up to what its action names. */
const VALUES = 8

/** The kinds of terms for what a transaction names itself, and for what only its effects name. */
const NAMED = { key: 'k', account: 'a' } as const
const BY_EFFECT = { key: 'K', account: 'A' } as const

export function numberOf({ height, index }: Place): number {
  return height * PLACES_PER_BLOCK + index
}

export function placeOf(number: number): Place {
  return { height: Math.floor(number / PLACES_PER_BLOCK) as Height, index: number % PLACES_PER_BLOCK }
}

/**
 * @param bytes a transaction of a decided block. Of a format that this program does not know, it can be found by nothing
 * @param effectsOf reads what it did
 */
export function termsOf(bytes: Uint8Array, effectsOf: ReadEffects): readonly Uint8Array[] {
  // `["baton-tx/1", network, sender, nonce, [kind, key or receiver, …]]`
  const [, format, , sender, , , kind, object] = firstValues(bytes, VALUES)
  if (object === undefined) return []
  if (fromUtf8(format!) !== 'baton-tx/1') return termsOfBundle(bytes, effectsOf)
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

function termsOfBundle(bytes: Uint8Array, effectsOf: ReadEffects): readonly Uint8Array[] {
  const decoded = decodeBundle(transactionSignBytes({ bytes }))
  if (!decoded.ok) return []
  const { sender, actions } = decoded.value
  // Most transactions only write or pay, and their receipts need not be read.
  const effects = actions.every(({ kind }) => kind === 'put' || kind === 'pay') ? [] : effectsOf(decoded.value)
  const [named, done] = [namedIn(decoded.value), namedBy(effects)]
  const further = { records: without(done.records, named.records), accounts: without(done.accounts, named.accounts) }
  return [
    term('s', publicKeyBytes(sender)),
    ...namedTerms(NAMED, named),
    ...namedTerms(BY_EFFECT, further),
    ...effects.flatMap(({ action }) => givenBy(action) ?? []).map((key) => term('w', toUtf8(key))),
    ...[...new Set(effects.flatMap(eventsIn).map(({ topic }) => topic))].map((topic) => term('e', toUtf8(topic))),
  ]
}

function without<Name>(names: ReadonlySet<Name>, known: ReadonlySet<Name>): ReadonlySet<Name> {
  return new Set([...names].filter((name) => !known.has(name)))
}

function namedTerms(kinds: typeof NAMED | typeof BY_EFFECT, { records, accounts }: Named): readonly Uint8Array[] {
  return [
    ...[...records].map((key) => term(kinds.key, toUtf8(key))),
    ...[...accounts].map((key) => term(kinds.account, publicKeyBytes(key))),
  ]
}

/** @param effects also the transactions that match only by their effects */
export function rangesOf(search: Search, effects: boolean): readonly Range[] {
  if ('sender' in search) return [exactly(term('s', publicKeyBytes(search.sender)))]
  if ('writers' in search) return [exactly(term('w', toUtf8(search.writers)))]
  if ('event' in search) return [beginningWith(term('e', toUtf8(search.event)))]
  return (effects ? [NAMED, BY_EFFECT] : [NAMED]).map((kinds) =>
    'key' in search
      ? beginningWith(term(kinds.key, toUtf8(search.key)))
      : exactly(term(kinds.account, publicKeyBytes(search.account))),
  )
}

function exactly(first: Uint8Array): Range {
  return { first, end: Uint8Array.of(...first, 0) }
}

function beginningWith(first: Uint8Array): Range {
  // The last byte can be raised, because UTF-8 has no byte 255.
  const end = Uint8Array.from(first)
  end[end.length - 1]! += 1
  return { first, end }
}

function term(kind: 's' | 'w' | 'e' | 'a' | 'A' | 'k' | 'K', content: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + content.length)
  bytes[0] = kind.charCodeAt(0)
  bytes.set(content, 1)
  return bytes
}
