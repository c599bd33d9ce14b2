/** Makes shared/formats/proof-vectors.json from the answers of a real API. After an intended change, `UPDATE_GOLDEN=1` writes the file. */
import { readFileSync, writeFileSync } from 'node:fs'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { afterAll, expect, test } from 'vitest'
import ed25519 from '../../golden/ed25519.json' with { type: 'json' }
import { HEADER_NETWORKS, headerVectors } from '../../support/proof-vectors/headers.ts'
import { VECTOR_FILE, type Vector, writeVectors } from '../../support/proof-vectors/vector-file.ts'
import { CROWD } from '../../support/reference-tree.ts'
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { pathsOf, withField } from './lies.ts'
import { HEIR, type Json, provingNode, SELLER, sellInvoice } from './proving-node.ts'

const [node, grown] = await Promise.all([provingNode(), provingNode(undefined, 2)])
afterAll(() => Promise.all([node.stop(), grown.stop()]))
const ids = await sellInvoice(node)

const said = async (path: string, { url } = node): Promise<Json> => (await fetch(`http://${url}${path}`)).json()
const vector = (name: string, ask: Vector['ask'], answers: Json, proves: object | null): Vector => {
  return { name, network: 'ledger', notices: [], ask, answers, proves }
}
const bytesOf = (text: string) => Buffer.from(text, 'base64url')
const flipped = (text: string) =>
  Buffer.from(bytesOf(text).map((byte, at, { length }) => byte ^ Number(at === length - 1))).toString('base64url')

/** Only what a proof needs. */
async function transaction(id: string): Promise<Json> {
  const { signed, receiptBytes, proof, evidence } = await said(`/v1/transactions/${id}`)
  return { signed, receiptBytes, proof, evidence }
}

async function state(path: string): Promise<Json> {
  const { height, proof, reads } = await said(`/v1/query?path=${encodeURIComponent(path)}`)
  const header = `/v1/blocks/${reads.result.height + 1}/header`
  const written = /^(history|version)\//.test(path) ? [ids.first, ids.second] : []
  const transactions = await Promise.all(written.map(async (id) => [`/v1/transactions/${id}`, await transaction(id)]))
  return { '/v1/query': { height, proof, reads }, [header]: await said(header), ...Object.fromEntries(transactions) }
}

async function stateVectors(): Promise<Vector[]> {
  const vectors: Vector[] = []
  for (const query of pathsOf(ids)) {
    const { height, value } = await said(`/v1/query?path=${encodeURIComponent(query)}`)
    vectors.push(vector(`the query ${query}`, { query }, await state(query), { height, value }))
  }
  const lie = async (name: string, query: string, field: string, value: (truth: Json) => Json) => {
    const [answers, path] = [await state(query), ['/v1/query', ...field.split('.')]]
    const truth = path.reduce((inner, step) => inner[step], answers)
    vectors.push(vector(name, { query }, withField(answers, path, await value(truth)), null))
  }
  const balance = `balance/${HEIR.publicKey}/c1/eur`
  const absence = (await state('record/none'))['/v1/query'].proof
  await lie('a balance is changed', balance, 'proof.value', flipped)
  await lie('an entry is said to be absent', balance, 'proof.value', () => null)
  await lie('an entry is taken out of its bucket', balance, 'proof', (proof) => ({
    ...proof,
    value: null,
    state: { ...proof.state, leaves: '' },
  }))
  await lie('the absence of another key is proven', balance, 'proof', () => absence)
  await lie('the bucket of another key shows an absence', balance, 'proof', ({ key }) => ({ ...absence, key }))
  await lie('an absent entry is given a value', 'record/none', 'proof.value', () => 'AA')
  await lie('a sibling in the state tree is changed', balance, 'proof.state.siblings.2', flipped)
  await lie('a level of the state tree is left out', balance, 'proof.state.siblings', (all) => all.slice(1))
  await lie('the result has another state', balance, 'reads.result.state', () => sha256(Uint8Array.of(1)))
  await lie('an entry that the query reads is left out', `reference/${HEIR.publicKey}/sale-1`, 'reads.entries', (all) =>
    all.slice(0, -1),
  )
  const answers = await state(balance)
  const header = Object.keys(answers)[1]!
  vectors.push(
    vector(
      'the header certifies another result',
      { query: balance },
      { ...answers, [header]: await said('/v1/blocks/3/header') },
      null,
    ),
  )
  return vectors
}

/** A network that has gone to version 4 of the rules, with a full bucket. */
async function splitVectors(): Promise<Vector[]> {
  const votes = CLUSTERS.map(
    async (one) => [await ownerOf(one), { kind: 'put', key: `rules/4/${one}`, value: '3' }] as const,
  )
  const puts = CROWD.slice(0, -1).map((key) => ({ kind: 'put', key, value: 'v' }) as const)
  await grown.decide([SELLER, ...puts], ...(await Promise.all(votes)))
  for (const _ of [2, 3, 4]) await grown.decide()
  const header = { '/v1/blocks/4/header': await said('/v1/blocks/4/header', grown) }
  const of = async (name: string, key: string, lie?: (proof: Json) => Json): Promise<Vector> => {
    const { height, value, proof, reads } = await said(`/v1/query?path=record/${key}&proofVersion=2`, grown)
    expect(proof.state.siblings).toHaveLength(5)
    const answers = { '/v1/query': { height, proof: { ...proof, ...lie?.(proof) }, reads }, ...header }
    return { ...vector(name, { query: `record/${key}` }, answers, lie ? null : { height, value }), network: 'grown' }
  }
  const absentWith = (siblings: (all: string[]) => string[]) => (proof: Json) => ({
    value: null,
    state: { leaves: '', siblings: siblings(proof.state.siblings) },
  })
  return [
    await of('an entry is in a bucket that has split', CROWD[0]!),
    await of('an entry is absent from a bucket that has split', CROWD.at(-1)!),
    await of(
      'a proof ends above a bucket that has split',
      CROWD[0]!,
      absentWith((all) => all.slice(1)),
    ),
    await of(
      'a proof goes on below a bucket',
      CROWD[0]!,
      absentWith((all) => [all[0]!, ...all]),
    ),
  ]
}

async function chainVectors(): Promise<Vector[]> {
  const [own, neighbor, other] = await Promise.all([ids.refused, ids.first, ids.approval].map(transaction))
  const path = `/v1/transactions/${ids.refused}`
  const ofTransaction = (name: string, changed: Json, proves: object | null = null) =>
    vector(name, { transaction: ids.refused }, { [path]: { ...own, ...changed } }, proves)
  const { transactions, receipts, parts, evidence, hash, executed } = await said('/v1/blocks/2')
  const ofBlock = (name: string, changed: Json, proves: object | null = null, block = 2) =>
    vector(
      name,
      { block },
      { [`/v1/blocks/${block}`]: { transactions, receipts, parts, evidence, ...changed } },
      proves,
    )
  // The last of three leaves has the path of the second of two.
  const moved = (inclusion: Json) => ({ ...inclusion, index: 1, size: 2 })
  const { receipt } = await said(path)
  const proof = { ...own.proof, transaction: moved(own.proof.transaction), receipt: moved(own.proof.receipt) }
  const ofNeighbor = await transaction(executed[1].id)
  return [
    ofTransaction('a transaction with its receipt', {}, receipt),
    ofTransaction('a path that fits another position does not move the transaction', { proof }, receipt),
    ofTransaction('the answer proves another transaction', neighbor),
    ofTransaction('the signature of the transaction is changed', { signed: flipped(own.signed) }),
    ofTransaction('the receipt is changed', { receiptBytes: flipped(own.receiptBytes) }),
    ofTransaction('the receipt is that of a neighbor at the same position', {
      receiptBytes: ofNeighbor.receiptBytes,
      proof: { ...proof, receipt: ofNeighbor.proof.receipt },
    }),
    vector(
      'the right receipt comes with the bytes of a neighbor at the same position',
      { transaction: executed[1].id },
      {
        [`/v1/transactions/${executed[1].id}`]: {
          ...ofNeighbor,
          signed: own.signed,
          proof: { ...ofNeighbor.proof, transaction: proof.transaction },
        },
      },
      null,
    ),
    ofTransaction('the transaction is not in this block', { evidence: other.evidence }),
    ofTransaction('no block certifies the receipt', { evidence: { ...evidence, next: null } }),
    ofTransaction('the next block is a later one', { evidence: { ...evidence, next: other.evidence.next } }),
    ofBlock('a block with its receipts', {}, { hash, receipts: executed.map((one: Json) => one.receipt) }),
    ofBlock('the block has another height', {}, null, 3),
    ofBlock('a transaction is left out of a block', {
      transactions: transactions.slice(1),
      receipts: receipts.slice(1),
    }),
    ofBlock('the transactions of a block are swapped', {
      transactions: transactions.toReversed(),
      receipts: receipts.toReversed(),
    }),
    ofBlock('a receipt of a block is changed', { receipts: receipts.with(2, flipped(receipts[2])) }),
    ofBlock('the result is that of another block', { parts: other.proof.parts }),
  ]
}

test('[API31] shared/formats/proof-vectors.json has what this program makes', async () => {
  const networks = Object.entries({ ...HEADER_NETWORKS, ledger: node.genesis, grown: grown.genesis })
  const text = writeVectors({
    signatures: ed25519.signatures.map(({ name, key, message, signature, valid }) => ({
      name,
      key,
      message,
      signature,
      valid,
    })),
    networks: Object.fromEntries(
      networks.map(([name, genesis]) => [name, { hash: genesisHash(sha256, genesis), genesis }]),
    ),
    cases: [
      ...(await headerVectors()),
      ...(await stateVectors()),
      ...(await splitVectors()),
      ...(await chainVectors()),
    ],
  })
  if (process.env.UPDATE_GOLDEN === '1') writeFileSync(VECTOR_FILE, text)
  expect(
    readFileSync(VECTOR_FILE, 'utf8') === text,
    'if the change is intended, run this test with UPDATE_GOLDEN=1',
  ).toBe(true)
}, 60_000)
