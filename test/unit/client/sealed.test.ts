/** Sealed records on a chain with real proofs, with writers and a node that lie, and the vectors of their page. */

import { formatAccount } from '@baton/shared/base/codec/account'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { generateKeyPair, importPrivateJwk, type KeyPair } from '@baton/shared/base/crypto/keys'
import type { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { generalDecrypt } from 'jose'
import { expect, test } from 'vitest'
import * as baton from '../../../node-runtime/src/client/index.ts'
import { withReference } from '../../../node-runtime/src/client/references.ts'
import { envelopeIn, freshSalt, open, seal, sealedBytes } from '../../../node-runtime/src/client/sealed/envelope.ts'
import { readingKeyIn } from '../../../node-runtime/src/client/sealed/readers.ts'
import { repeatableSalt } from '../../../node-runtime/src/client/sealed/seal-actions.ts'
import vectors from '../../../shared/formats/sealed-vectors.json' with { type: 'json' }
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { datedNode, HEIR, type Json, SELLER } from './proving-node.ts'

const { node, client, setClockToTip } = await datedNode()
const { genesis } = node
const member = CLUSTERS[0]!
const AGENT = await ownerOf(member)
const TEXT = '{"buyer":"Lindner Warenhaus","amount":"12480.00"}'
await node.decide()
await node.decide()

const newKey = () => baton.importReadingKey(baton.newReadingKey())
const run = async (pair: KeyPair, ...actions: baton.Order[]) => (await client.execute(pair, actions)).receipt
const recordOf = async (key: string) => (await client.query(`record/${key}`)).value as Json
const refusalOf = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error: BatonError) => error.details.refusal ?? error.details.field ?? error.code,
  )
const textFor = (key: string, keys: baton.ReadingKeys) =>
  baton.openRecord(client, key, keys).then(
    (record) => record?.text,
    (error: BatonError) => error.details.refusal,
  )

async function newReader() {
  const [pair, key] = [await generateKeyPair(), await newKey()]
  return { pair, key, name: (await baton.publishReadingKey(client, pair, key)).reader }
}
const sealFor = (key: string, ...readers: readonly { name: string }[]): baton.Seal => {
  return { kind: 'seal', key, value: TEXT, readers: readers.map(({ name }) => name) }
}

test.each(vectors.values)('[SE2, SE3] the vector: $about', async ({ genesis: hash, key, value, ...vector }) => {
  const readingKey = await baton.importReadingKey(JSON.stringify(vectors.readingKeys[vector.readingKey]))
  const opening = open({ genesis: hash as Hash, key }, value, [readingKey])
  if (vector.refusal === undefined) expect(await opening).toMatchObject({ text: vector.text, salt: vector.salt })
  else expect(await refusalOf(opening)).toBe(vector.refusal)
})

test.each(vectors.published)('[SE1] the vector of a reading key: $about', async (vector) => {
  expect(await readingKeyIn(vector.genesis as Hash, vector.reader, vector)).toBe(vector.key)
})

test('[SE4] the vector of a reference', async () => {
  const { writer, reference, text, readers, key, ...vector } = vectors.repeat
  const place = { genesis: vector.genesis as Hash, key }
  const salt = await repeatableSalt(
    ((await importPrivateJwk(JSON.stringify(writer))) as Json).value,
    place,
    reference,
    text,
  )
  const recipients = readers.map((reader, at) => ({ reader, readingKey: vectors.readingKeys[at]!.x })).reverse()
  const value = await seal(place, { text, salt }, recipients)
  const [, once] = withReference([{ kind: 'put', key, value }], reference)
  expect(vector).toMatchObject({ salt, digest: envelopeIn(value)!.digest, once })
})

test('[SE4] only the readers open a record, also with plain jose, and also one that a proposal has written', async () => {
  const [a, b, c] = [await newReader(), await newReader(), await newReader()]
  const { bytes } = await client.sign(SELLER, sealFor('one', a, b))
  expect(Buffer.from(bytes).includes('Lindner')).toBe(false)
  await client.submit(bytes)
  await run(SELLER, { kind: 'propose', until: 900, actions: [sealFor('proposed', { name: c.pair.publicKey })] })
  const texts = await Promise.all(['one', 'proposed'].flatMap((key) => [a, b, c].map((one) => textFor(key, one.key))))
  expect(texts).toEqual([TEXT, TEXT, 'NOT_A_READER', 'NOT_A_READER', 'NOT_A_READER', TEXT])
  const { value } = await recordOf('one')
  const { plaintext } = await generalDecrypt(JSON.parse(value), b.key.privateKey)
  expect(Buffer.from(plaintext).toString().slice(44)).toBe(TEXT)
  expect(await baton.openValue(genesis, { key: 'one', value }, [c.key, a.key])).toEqual({
    text: TEXT,
    readers: [a.name, b.name],
  })
  await run(HEIR, { kind: 'put', key: 'copy', value })
  expect([await textFor('copy', a.key), await textFor('none', a.key)]).toEqual(['COPIED', undefined])
})

test('[SE4] a call that cannot seal refuses, and signs no text', async () => {
  const a = await newReader()
  const order = sealFor('unsealed', a)
  const signer = { network: genesis.network, genesis: genesisHash(sha256, genesis), pair: SELLER }
  const calls = [
    client.sign(SELLER, { ...order, kind: 'put' }),
    client.sign(SELLER, { ...order, readers: [] }),
    client.sign(SELLER, { ...order, readers: [`${a.name}/A B`] }),
    client.sign(SELLER, order, { nonce: 'n' }),
    baton.signActions(signer, [order as Json], 900),
    baton.signActions(signer, [{ kind: 'propose', until: 900 as Json, actions: [order as Json] }], 900),
    node.read((plain) => plain.sign(SELLER, order), { genesis: undefined as Json }),
  ]
  expect(await Promise.all(calls.map(refusalOf))).toEqual([
    ...['actions.readers', 'actions.readers', 'actions.readers[0]', 'options.nonce'],
    ...['actions[0].kind', 'actions[0].actions[0].kind', 'BAD_REQUEST'],
  ])
})

test('[API17] a put may have a field `readers` of the program, if that names no account', async () => {
  const put = { kind: 'put', key: 'own', value: 'open' } as const
  const refusals = [12, ['legal'], ['legal', `${SELLER.publicKey}/a`], 'baton1mistyped'].map((readers) =>
    refusalOf(client.sign(SELLER, { ...put, readers } as Json)),
  )
  expect(await Promise.all(refusals)).toEqual(['none', 'none', 'actions.readers', 'actions.readers'])
})

test('[SE3, SE4] a reference executes once although sealing is random, and equal texts do not look equal', async () => {
  const a = await newReader()
  const order = sealFor('ordered', a)
  const first = await client.execute(SELLER, order, { reference: 'order-1' })
  await baton.publishReadingKey(client, a.pair, await newKey())
  expect(await client.execute(SELLER, order, { reference: 'order-1' })).toMatchObject({ id: first.id, repeated: true })
  const other = await client.execute(SELLER, { ...order, value: 'other' }, { reference: 'order-1' })
  expect(other.receipt).toMatchObject({ ok: false, code: 'REFERENCE_USED' })
  await client.execute(SELLER, order, { reference: 'order-2' })
  await run(SELLER, order)
  await run(SELLER, order)
  const { versions } = await client.provenHistory('ordered')
  expect(new Set(versions.map(({ value }) => envelopeIn(value)!.digest)).size).toBe(4)
})

test('the largest text that is accepted fits into a record, and a larger one is told the room', async () => {
  const { publicKey } = await newKey()
  const place = { genesis: genesisHash(sha256, genesis), key: '請'.repeat(256) }
  for (const count of [1, 2, LIMITS.sealedReaders]) {
    const readers = Array.from({ length: count }, (_, at) => `${formatAccount(SELLER.publicKey)}/${at}`)
    const order = { kind: 'seal', key: place.key, value: 'x'.repeat(30_000), readers } as const
    const room = await client.sign(SELLER, order).catch(({ message }) => Number(/room for (\d+)/.exec(message)![1]))
    const text = 'x'.repeat(room as number)
    const recipients = readers.map((reader) => ({ reader, readingKey: publicKey }))
    const { length } = await seal(place, { text, salt: freshSalt() }, recipients)
    expect(sealedBytes(place.key, text, readers)).toBeLessThanOrEqual(LIMITS.recordValueBytes)
    expect(length).toBeLessThanOrEqual(sealedBytes(place.key, text, readers))
    expect(length).toBeGreaterThan(0.9 * LIMITS.recordValueBytes)
  }
})

test('[SE1] a stranger who takes the name of a reader gets nothing, and the reader goes on with a label', async () => {
  const [pair, key] = [await generateKeyPair(), await newKey()]
  const name = formatAccount(pair.publicKey)
  const sealing = () => refusalOf(client.sign(SELLER, sealFor('k', { name })))
  expect(await sealing()).toBe('NO_KEY')
  const thief = await newReader()
  const record = `reading-key/${name}`
  await run(thief.pair, { kind: 'put', key: record, value: (await recordOf(`reading-key/${thief.name}`)).value })
  expect([await sealing(), await refusalOf(baton.publishReadingKey(client, pair, key))]).toEqual([
    'NAME_TAKEN',
    'NAME_TAKEN',
  ])
  expect((await baton.publishReadingKey(client, pair, key, { label: 'b' })).reader).toBe(`${name}/b`)
  await run(thief.pair, { kind: 'give', key: record, writers: { parties: [pair.publicKey], threshold: 1 } })
  expect(await sealing()).toBe('INVALID_KEY')
  expect(await baton.publishReadingKey(client, pair, key)).toMatchObject({ readingKey: key.publicKey, version: 2 })
  expect(await baton.publishReadingKey(client, pair, key)).toMatchObject({ version: 2 })
})

test('[SE1] nothing is sealed for a frozen account', async () => {
  const pair = await generateKeyPair()
  await run(AGENT, { kind: 'admit', member, key: pair.publicKey, agent: false })
  const { reader } = await baton.publishReadingKey(client, pair, await newKey())
  await run(AGENT, { kind: 'freeze', key: pair.publicKey })
  expect(await refusalOf(client.sign(SELLER, sealFor('k', { name: reader })))).toBe('FROZEN')
})

test('[SE1] a node cannot give a writer another key, or a replaced one after a minute', async () => {
  const [a, b] = [await newReader(), await newReader()]
  const sealing = () => refusalOf(node.read((liar) => liar.sign(SELLER, sealFor('k', a))))
  const answers = new Map<string, Json>()
  node.liar.lie = (path, body) => answers.set(path, body).get(path)
  expect(await sealing()).toBe('none')
  node.liar.lie = async (path, body) =>
    path.includes(a.name) ? (await fetch(`http://${node.url}${path.replace(a.name, b.name)}`)).json() : body
  expect(await sealing()).toBe('PROOF_INVALID')
  await baton.publishReadingKey(client, a.pair, await newKey())
  await setClockToTip(59_000)
  node.liar.lie = (path, body) => answers.get(path) ?? body
  expect(await sealing()).toBe('PROOF_INVALID')
  node.liar.lie = (_, body) => body
  expect(await sealing()).toBe('none')
})

test('[SE5] readers are added and removed, and a new key takes over, with the same text and digest', async () => {
  const [a, b, c] = [await newReader(), await newReader(), await newReader()]
  await run(SELLER, sealFor('shared', a, b))
  const before = await recordOf('shared')
  // A writer needs no reading key to add a recipient.
  const jwe = JSON.parse(before.value)
  jwe.recipients.push({ ...jwe.recipients[0], header: { ...jwe.recipients[0].header, kid: c.key.publicKey } })
  await run(SELLER, { kind: 'put', key: 'shared', value: JSON.stringify(jwe) })
  const next = await newKey()
  await baton.publishReadingKey(client, a.pair, next)
  expect(await textFor('shared', next)).toBe('NOT_A_READER')
  expect(await baton.resealRecord(client, SELLER, 'shared', a.key)).toMatchObject({ version: 3 })
  const texts = () => Promise.all([a.key, next, b.key, c.key].map((key) => textFor('shared', key)))
  expect(await texts()).toEqual(['NOT_A_READER', TEXT, TEXT, 'NOT_A_READER'])
  expect(await baton.resealRecord(client, SELLER, 'shared', next)).toMatchObject({ version: 3, transaction: null })
  const change = { add: [c.name], remove: [b.name] }
  expect(await refusalOf(baton.resealRecord(client, b.pair, 'shared', b.key, change))).toBe('NOT_AUTHORIZED')
  expect((await baton.resealRecord(client, SELLER, 'shared', next, change)).readers).toEqual([a.name, c.name])
  expect(await texts()).toEqual(['NOT_A_READER', TEXT, 'NOT_A_READER', TEXT])
  expect(envelopeIn((await recordOf('shared')).value)!.digest).toBe(envelopeIn(before.value)!.digest)
})

test('[SE5] a record that two writers must sign is resealed by a proposal', async () => {
  const [a, b] = [await newReader(), await newReader()]
  const writers = { parties: [SELLER.publicKey, a.pair.publicKey].sort(), threshold: 2 }
  await run(SELLER, sealFor('joint', a), { kind: 'give', key: 'joint', writers })
  const { transaction } = await baton.resealRecord(client, SELLER, 'joint', a.key, { add: [b.name] })
  expect(await textFor('joint', b.key)).toBe('NOT_A_READER')
  await run(a.pair, { kind: 'approve', proposal: transaction! })
  expect(await textFor('joint', b.key)).toBe(TEXT)
})

test('[SE6] an auditor verifies one version with genesis alone, and no other text', async () => {
  const a = await newReader()
  await run(SELLER, sealFor('audited', a), { ...sealFor('beside', a), value: 'a secret' })
  await run(SELLER, { ...sealFor('audited', a), value: 'paid' })
  await node.indexed()
  const files = [
    await baton.discloseRecord(client, 'audited', a.key, { version: 1 }),
    await baton.discloseRecord(client, 'audited', a.key),
  ]
  expect(await Promise.all(files.map((file) => baton.verifyDisclosure(file, { genesis })))).toMatchObject([
    { key: 'audited', version: 1, text: TEXT, readers: [a.name] },
    { key: 'audited', version: 2, text: 'paid' },
  ])
  const [first, second] = files.map((file) => JSON.parse(file))
  const changes = [{ text: 'paid' }, { salt: second.salt }, { version: 2 }, { key: 'beside' }, { proof: second.proof }]
  const forged = [
    ...changes.map((change) => `${JSON.stringify({ ...first, ...change }, null, 2)}\n`),
    files[0]!.replace('  "key"', '  "text": "paid",\n  "key"'),
  ]
  for (const file of forged) expect(await refusalOf(baton.verifyDisclosure(file, { genesis }))).toBe('PROOF_INVALID')
  expect(await refusalOf(baton.discloseRecord(client, 'audited', a.key, { version: 3 }))).toBe('NOT_FOUND')
})

test('[SE6] a disclosure needs no block before that of its version, and none for the present version', async () => {
  const a = await newReader()
  const written: Hash[] = []
  for (const _ of [1, 2, 3]) written.push((await run(SELLER, sealFor('aged', a))).id)
  const asked = new Set<string>()
  node.liar.lie = (path, body) => {
    asked.add(path)
    return body
  }
  for (const version of [3, 2]) {
    const file = await node.read((other) => baton.discloseRecord(other, 'aged', a.key, { version }))
    expect(await baton.verifyDisclosure(file, { genesis })).toMatchObject({ version, text: TEXT })
    expect(written.filter((id) => asked.has(`/v1/transactions/${id}`))).toEqual(version === 3 ? [] : written.slice(1))
  }
})
