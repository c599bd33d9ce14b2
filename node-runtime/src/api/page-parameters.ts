/** Reads the parameters of the routes that answer in pages. A parameter that is unknown, repeated or out of range is refused, never ignored. */
import { parseAccount } from '@baton/shared/codec/account'
import { BatonError } from '@baton/shared/errors'
import type { Height } from '@baton/shared/ids'
import { LIMITS } from '@baton/shared/limits'
import type { Place, Search } from './node-service.ts'

type Given = Readonly<Record<string, readonly string[]>>

const SEARCHES = ['sender', 'account', 'key'] as const
const PLACE = /^(\d{1,12})(?:\.(\d{1,4}))?$/

export interface BlockRange {
  readonly from: Height
  readonly to: Height
}

export interface SearchPage {
  readonly search: Search
  readonly before: Place | null
  readonly limit: number
}

/** `from` and `to`, both included; by default everything. @throws BatonError BAD_REQUEST; NOT_FOUND above the tip */
export function blockRange(given: Given, tip: Height): BlockRange {
  const { from = '1', to } = only(given, ['from', 'to'])
  const range = { from: heightOf(from), to: to === undefined ? tip : heightOf(to) }
  const highest = Math.max(range.from, range.to)
  if (highest > tip) {
    throw new BatonError('NOT_FOUND', `this node has no block at height ${highest}: its last one is ${tip}`, {
      details: { tip },
    })
  }
  if (range.from > range.to) throw new BatonError('BAD_REQUEST', `from=${range.from} is above to=${range.to}`)
  return range
}

/** The last `limit` blocks up to `to`, by default up to the tip. @throws BatonError BAD_REQUEST; NOT_FOUND above the tip */
export function lastBlocks(given: Given, tip: Height): BlockRange {
  const { to, limit = '20' } = only(given, ['to', 'limit'])
  if (!/^[1-9]\d{0,8}$/.test(limit) || Number(limit) > LIMITS.blocksPerPage) {
    throw new BatonError('BAD_REQUEST', `limit: "${limit}" is not a number from 1 to ${LIMITS.blocksPerPage}`)
  }
  const last = to === undefined ? tip : heightOf(to)
  if (last > tip) throw new BatonError('NOT_FOUND', `this node has no block at height ${last}: its last one is ${tip}`)
  return { from: Math.max(1, last - Number(limit) + 1) as Height, to: last }
}

/** @throws BatonError BAD_REQUEST */
export function searchPage(given: Given): SearchPage {
  const { before, limit, ...terms } = only(given, [...SEARCHES, 'before', 'limit'])
  const named = SEARCHES.filter((name) => terms[name] !== undefined)
  const [name] = named
  if (name === undefined || named.length > 1) {
    throw new BatonError('BAD_REQUEST', `give one of ${SEARCHES.join(', ')}: ${named.length} are given`, {
      remedy:
        '/v1/transactions?key=receivable/ for records whose keys begin so, ?sender=PUBLIC-KEY or ?account=PUBLIC-KEY',
    })
  }
  return { search: searchOf(name, terms[name]!), before: placeOf(before), limit: limitOf(limit) }
}

/** @throws BatonError BAD_REQUEST */
export function heightOf(text: string, or = ''): Height {
  const height = Number(text)
  if (/^[1-9]\d{0,14}$/.test(text) && Number.isSafeInteger(height)) return height as Height
  throw new BatonError('BAD_REQUEST', `"${text}" is not a height: give a whole number from 1${or}`)
}

function searchOf(name: (typeof SEARCHES)[number], text: string): Search {
  if (name === 'key') return { key: text }
  const key = parseAccount(text)
  if (!key.ok) throw new BatonError(key.code, `${name}: ${key.why}`)
  return name === 'sender' ? { sender: key.value } : { account: key.value }
}

function placeOf(text: string | undefined): Place | null {
  if (text === undefined) return null
  const [, height, index = '0'] = PLACE.exec(text) ?? []
  if (height !== undefined) return { height: Number(height) as Height, index: Number(index) }
  throw new BatonError('BAD_REQUEST', `before: "${text}" is not a place: give "next" of the page before, or a height`)
}

function limitOf(text = String(LIMITS.transactionsPerPage)): number {
  const limit = Number(text)
  if (/^[1-9]\d{0,8}$/.test(text) && limit <= LIMITS.transactionsPerPage) return limit
  throw new BatonError('BAD_REQUEST', `limit: "${text}" is not a number from 1 to ${LIMITS.transactionsPerPage}`, {
    remedy: 'ask for the further ones with before=NEXT, where NEXT is "next" of the answer',
  })
}

function only<Name extends string>(given: Given, known: readonly Name[]): { readonly [One in Name]?: string } {
  for (const [name, values] of Object.entries(given)) {
    if (!known.includes(name as Name)) {
      throw new BatonError('BAD_REQUEST', `there is no parameter ${name}: choose from ${known.join(', ')}`)
    }
    if (values.length > 1) throw new BatonError('BAD_REQUEST', `${name} is given ${values.length} times`)
  }
  return Object.fromEntries(Object.entries(given).map(([name, [value]]) => [name, value])) as {
    readonly [One in Name]?: string
  }
}
