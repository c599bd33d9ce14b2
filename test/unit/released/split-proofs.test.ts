/** The libraries of released versions, and the present one, ask for a record before and after its bucket has split. */
import { afterAll, expect, test, vi } from 'vitest'
import { describeOldClients, oldClients } from '../../../node-runtime/src/cli/owner/rules/old-clients.ts'
import * as present from '../../../node-runtime/src/client/index.ts'
import { CROWD } from '../../support/reference-tree.ts'
import { releasedClient } from '../../support/released/programs.ts'
import { RELEASES } from '../../support/released/releases.ts'
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { type Json, provingNode, SELLER } from '../client/proving-node.ts'

const node = await provingNode(undefined, 2)
afterAll(() => node.stop())
const { genesis, url } = node
const [CROWDED, LONELY] = [`record/${CROWD[0]}`, 'record/lonely']
const libraries = await Promise.all(RELEASES.map(async (one) => (await releasedClient(one, node.folder)).library))
/** Those from 0.4.0 on know split buckets. */
const [earlier, later] = [libraries.slice(0, 3), libraries.slice(3)]
const [first, second, third] = earlier as [typeof present, typeof present, typeof present]

function ask<Result>(library: typeof present, call: (client: present.BatonClient) => Promise<Result>): Promise<Result> {
  const client = new library.BatonClient({ urls: [url], ...(library === first ? {} : { genesis }) })
  return call(client).finally(() => client.close())
}

const votes = CLUSTERS.map(
  async (cluster) => [await ownerOf(cluster), { kind: 'put', key: `rules/4/${cluster}`, value: '3' }] as const,
)
const puts = [...CROWD.slice(0, -1), 'lonely'].map((key) => ({ kind: 'put', key, value: key }) as const)
await node.decide([SELLER, ...puts], ...(await Promise.all(votes)))
await node.decide()
const savedBefore = await ask(third, (client) => client.proof({ query: CROWDED }))
await node.decide()
await node.decide()

test('[LE52] the libraries from 0.4.0 on prove presence and absence in a split bucket', async () => {
  for (const library of [...later, present]) {
    expect(await ask(library, (client) => client.provenQuery(CROWDED))).toMatchObject({ value: { value: CROWD[0] } })
    expect(await ask(library, (client) => client.provenQuery(`record/${CROWD.at(-1)}`))).toMatchObject({ value: null })
    const answer = await ask(library, (client) => client.query(CROWDED))
    expect(answer.proof!.state.siblings).toHaveLength(5)
    expect(library.verifyAnswer(answer, answer.result)).toBe(true)
  }
})

test('[LE52] an earlier library gets no proof of a split bucket, and still proves the keys of whole buckets', async () => {
  const unproven = { code: 'PROOF_INVALID' }
  for (const library of earlier) {
    expect(await ask(library, (client) => client.query(CROWDED))).toMatchObject({
      value: { value: CROWD[0] },
      proof: null,
    })
    expect(await ask(library, (client) => client.query(LONELY))).toMatchObject({ value: { value: 'lonely' } })
  }
  for (const library of [second, third]) {
    await expect(ask(library, (client) => client.provenQuery(CROWDED, { retryForMs: 0 }))).rejects.toMatchObject(
      unproven,
    )
    // 0.2.0 waits for the block after the answer.
    let isAnswered = false
    const proven = ask(library, (client) => client.provenQuery(LONELY)).finally(() => {
      isAnswered = true
    })
    await vi.waitUntil(() => node.decide().then(() => isAnswered), { timeout: 30_000, interval: 100 })
    expect(await proven).toMatchObject({ value: { value: 'lonely' } })
  }
  await expect(ask(third, (client) => client.provenHistory(CROWD[0]!, { retryForMs: 0 }))).rejects.toMatchObject(
    unproven,
  )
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

test('[LE52] saved proofs stay valid, and 0.3.0 asks for a newer version only if a file has a deeper proof', async () => {
  const check = (library: typeof present, { text }: { readonly text: string }) =>
    library.verifyProofFile(text, { genesis })
  const save = (query: string) => ask(present, (client) => client.proof({ query }))
  const [deep, flat] = [await save(CROWDED), await save(LONELY)]
  for (const library of [...later, present]) {
    for (const saved of [savedBefore, deep, flat]) expect((await check(library, saved)).shows).toEqual(saved.shows)
  }
  expect((await check(third, flat)).shows).toEqual(flat.shows)
  await expect(check(third, deep)).rejects.toThrow('only a newer version of Baton can read the file')
})

test('[LE52] the vote says from which size old clients need an upgrade, and how large the state is', async () => {
  expect(describeOldClients(await ask(present, oldClients))).toMatch(
    /about 1\.2 million entries.*now below 0\.1 million/s,
  )
})
