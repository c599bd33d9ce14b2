/** shared/formats/signing.md and its vectors, held against the product. The encoder here knows only what the tables of that page say. */
import { createHash, createPrivateKey, sign } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { formatAccount, parseAccount } from '@baton/shared/base/codec/account'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { keyPairFromSeed } from '@baton/shared/base/crypto/keys'
import type { PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { type AnyTransaction, actionsOf, isBundle } from '@baton/shared/core/chain/types'
import { expect, test } from 'vitest'
import { FORMAT_1_FIELDS, PLAIN_FIELDS, PROPOSAL_FIELDS } from '../../../node-runtime/src/client/action-fields.ts'
import { signTransaction } from '../../../node-runtime/src/client/sign.ts'
import { blocksOf, page } from '../../tidy/markdown.ts'

interface Vectors {
  readonly keys: readonly { seed: string; key: string; publicKey: PublicKey; account: string }[]
  readonly transactions: readonly {
    name: string
    transaction: AnyTransaction
    signed: string
    id: string
    signature: string
  }[]
}
const { keys, transactions }: Vectors = JSON.parse(
  readFileSync(new URL('../../../shared/formats/signing-vectors.json', import.meta.url), 'utf8'),
)
const { text } = page('shared/formats/signing.md')
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex')

/** The items of each kind of action. */
const TABLE = new Map(
  [...text.matchAll(/^\| `([a-z-]+)` \| (`[\w.]+` \w+.*) \|$/gm)].map(([, kind, items]) => [
    kind!,
    items!.split(', ').map((item) => {
      const [, name, type, mark] = /^`([\w.]+)` (\w+)(?: (or null|optional))?$/.exec(item)!
      return { name: name!, type: type!, mark }
    }),
  ]),
)

function head(major: number, number: number): string {
  const size = [24, 2 ** 8, 2 ** 16, 2 ** 32, Infinity].findIndex((bound) => number < bound)
  const first = hex(Uint8Array.of(32 * major + (size === 0 ? number : 23 + size)))
  return size === 0 ? first : first + number.toString(16).padStart(2 ** size, '0')
}
const array = (items: readonly string[]) => head(4, items.length) + items.join('')

const TYPES: Readonly<Record<string, (value: never) => string>> = {
  integer: (value: number) => head(0, value),
  text: (value: string) => head(3, Buffer.byteLength(value)) + hex(Buffer.from(value)),
  flag: (value: boolean) => (value ? 'f5' : 'f4'),
  key: (value: string) => head(2, 32) + hex(Buffer.from(value, 'base64url')),
  hash: (value: string) => head(2, 32) + value,
  parties: (all: string[]) =>
    array(all.map((one) => (one.startsWith('member:') ? as('text', one.slice(7)) : as('key', one)))),
  group: (group: { parties: unknown; threshold: unknown }) =>
    array([as('parties', group.parties), as('integer', group.threshold)]),
  actions: (all: { kind: string }[]) => array(all.map(encodeAction)),
}
const as = (type: string, value: unknown): string => TYPES[type]!(value as never)
const valueIn = (action: object, name: string): unknown => name.split('.').reduce(Reflect.get, action)

function encodeAction(action: { readonly kind: string }): string {
  const items = TABLE.get(action.kind)!.map((item) => ({ ...item, value: valueIn(action, item.name) }))
  while (items.at(-1)!.mark === 'optional' && items.at(-1)!.value === undefined) items.pop()
  return array([
    as('text', action.kind),
    ...items.map(({ type, value }) => (value === undefined ? 'f6' : as(type, value))),
  ])
}

function encode(transaction: AnyTransaction): string {
  const [network, sender, nonce] = [
    as('text', transaction.network),
    as('key', transaction.sender),
    as('text', transaction.nonce),
  ]
  if (!isBundle(transaction))
    return array([as('text', 'baton-tx/1'), network, sender, nonce, encodeAction(transaction.action)])
  const { genesis, until, actions } = transaction
  return array([
    as('text', 'baton-tx/2'),
    network,
    as('hash', genesis),
    sender,
    nonce,
    as('integer', until),
    as('actions', actions),
  ])
}

test.each(transactions)(
  '[LE2] the vector "$name" is what the page specifies, the library signs and a node reads',
  async (vector) => {
    const { transaction, signed, id, signature } = vector
    const [{ seed, publicKey }] = keys as [Vectors['keys'][number]]
    expect(encode(transaction)).toBe(signed)
    expect(createHash('sha256').update(signed, 'hex').digest('hex')).toBe(id)
    const jwk = { kty: 'OKP', crv: 'Ed25519', d: Buffer.from(seed, 'hex').toString('base64url'), x: publicKey }
    expect(hex(sign(null, Buffer.from(signed, 'hex'), createPrivateKey({ key: jwk, format: 'jwk' })))).toBe(signature)

    const { bytes } = await signTransaction(await keyPairFromSeed(Buffer.from(seed, 'hex')), transaction)
    expect(hex(bytes)).toBe(signed + signature)
    expect(decodeSigned(sha256, bytes)).toEqual({ ok: true, value: expect.objectContaining({ id, transaction }) })
  },
)

test('[LE2] the page has every action with every field, and the vectors have each field with and without a value', () => {
  const fields = Object.entries({ ...FORMAT_1_FIELDS, ...PLAIN_FIELDS, ...PROPOSAL_FIELDS })
  expect([...TABLE.keys()].sort()).toEqual(fields.map(([kind]) => kind).sort())
  const shown = transactions.flatMap(({ transaction }) => actionsOf(transaction))
  for (const [kind, { shape }] of fields) {
    const items = TABLE.get(kind)!
    expect(new Set(items.map(({ name }) => name.split('.')[0])), kind).toEqual(new Set(Object.keys(shape)))
    for (const { name, mark } of items) {
      const given = shown.filter((action) => action.kind === kind).map((action) => valueIn(action, name) !== undefined)
      expect(new Set(given), `${kind}.${name}`).toEqual(new Set([true, mark === undefined]))
    }
  }
})

test.each(keys)('[LE2] the account $account is that of its seed', async ({ seed, key, publicKey, account }) => {
  expect(await keyPairFromSeed(Buffer.from(seed, 'hex'))).toMatchObject({ publicKey })
  expect(hex(Buffer.from(publicKey, 'base64url'))).toBe(key)
  expect([formatAccount(publicKey), parseAccount(account)]).toEqual([account, { ok: true, value: publicKey }])
})

test('[LE2] the example of the page is the first vector, and its limits are those of the code', () => {
  const [{ signed, signature, id }] = transactions as [Vectors['transactions'][number]]
  expect(blocksOf(text, 'hex')[0]!.replace(/#.*|\s/g, '')).toBe(signed + signature)
  const count = (limit: number) => limit.toLocaleString('en')
  for (const said of [
    id,
    keys[1]!.account,
    `nonce of up to ${LIMITS.nonceCharacters} characters`,
    `At most ${count(LIMITS.transactionHeights)} above`,
    `1 to ${count(LIMITS.transactionActions)} [actions]`,
    `at most ${count(LIMITS.transactionBytes)} bytes, and at most ${count(LIMITS.bundleValues)} CBOR items`,
    `1 to ${LIMITS.writers} different parties`,
    `record | 1 to ${LIMITS.recordKeyCharacters} characters`,
    `up to ${count(LIMITS.recordValueBytes)} bytes`,
    `NAME\`, up to ${LIMITS.assetCharacters} characters`,
    `\`decimals\` | 0 to ${LIMITS.assetDecimals} `,
    `\`reference\` | 1 to ${LIMITS.referenceCharacters} characters`,
  ]) {
    expect(text).toContain(said)
  }
})
