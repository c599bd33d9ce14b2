/** The library of the last release, and the present one, ask for a record before and after its bucket has split. */
import { afterAll, expect, test } from 'vitest'
import * as present from '../../../node-runtime/src/client/index.ts'
import { CROWD } from '../../support/reference-tree.ts'
import { releasedClient } from '../../support/released/programs.ts'
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { type Json, provingNode, SELLER } from '../client/proving-node.ts'

const node = await provingNode(undefined, 2)
afterAll(() => node.stop())
const { genesis, url } = node
const [CROWDED, LONELY] = [`record/${CROWD[0]}`, 'record/lonely']
const { library: released } = await releasedClient(node.folder)

function ask<Result>(library: typeof present, call: (client: present.BatonClient) => Promise<Result>): Promise<Result> {
  const client = new library.BatonClient({ urls: [url], genesis })
  return call(client).finally(() => client.close())
}

const votes = CLUSTERS.map(
  async (cluster) => [await ownerOf(cluster), { kind: 'put', key: `rules/4/${cluster}`, value: '3' }] as const,
)
const puts = [...CROWD.slice(0, -1), 'lonely'].map((key) => ({ kind: 'put', key, value: key }) as const)
await node.decide([SELLER, ...puts], ...(await Promise.all(votes)))
await node.decide()
const savedBefore = await ask(released, (client) => client.proof({ query: CROWDED }))
await node.decide()
await node.decide()

test('[LE52] both libraries prove presence and absence in a split bucket', async () => {
  for (const library of [released, present]) {
    expect(await ask(library, (client) => client.provenQuery(CROWDED))).toMatchObject({ value: { value: CROWD[0] } })
    expect(await ask(library, (client) => client.provenQuery(`record/${CROWD.at(-1)}`))).toMatchObject({ value: null })
    const answer = await ask(library, (client) => client.query(CROWDED))
    expect(answer.proof!.state.siblings).toHaveLength(5)
    expect(library.verifyAnswer(answer, answer.result)).toBe(true)
  }
})

test('[LE52] another HTTP client gets the value, and a proof only in a version that it has named', async () => {
  const get = async (more: string): Promise<Json> => {
    const answer = await fetch(`http://${url}/v1/query?path=${CROWDED}${more}`)
    return { status: answer.status, ...((await answer.json()) as object) }
  }
  const plain = await get('')
  expect(plain).toMatchObject({ status: 200, value: { value: CROWD[0] }, proof: null })
  expect(plain.unproven).toMatch(/upgrade your verifier/)
  expect(plain).not.toHaveProperty('reads')
  expect(await get('&proofVersion=1')).toMatchObject({ status: 426, error: 'PROTOCOL_VERSION' })
  for (const version of [2, 3]) expect((await get(`&proofVersion=${version}`)).proof.state.siblings).toHaveLength(5)
  for (const wrong of ['0', 'two', '2.0']) expect(await get(`&proofVersion=${wrong}`)).toMatchObject({ status: 400 })
})

test('[LE52] saved proofs stay valid', async () => {
  const check = (library: typeof present, { text }: { readonly text: string }) =>
    library.verifyProofFile(text, { genesis })
  const save = (query: string) => ask(present, (client) => client.proof({ query }))
  const [deep, flat] = [await save(CROWDED), await save(LONELY)]
  for (const library of [released, present]) {
    for (const saved of [savedBefore, deep, flat]) expect((await check(library, saved)).shows).toEqual(saved.shows)
  }
})
