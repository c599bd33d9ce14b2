/** The TypeScript library passes shared/formats/proof-vectors.json, as the Java library does. `making-vectors.test.ts` makes the file. */
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { verifyEd25519 } from '@baton/shared/base/crypto/ed25519'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, Jws, PublicKey } from '@baton/shared/base/ids'
import { RecordsAndTransfers } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { expect, test } from 'vitest'
import { headerSchema, notProven, openHeader, readSaid } from '../../../node-runtime/src/api/open-header.ts'
import { KnownNetwork } from '../../../node-runtime/src/client/known-network.ts'
import { nodeSource } from '../../../node-runtime/src/client/proof-source.ts'
import { Prover } from '../../../node-runtime/src/client/prover.ts'
import { readVectors, type Vector } from '../../support/proof-vectors/vector-file.ts'

const { signatures, networks, cases } = readVectors()

async function proven({ network, notices, ask, answers }: Vector): Promise<object> {
  const { genesis, hash } = networks[network]!
  const known = new KnownNetwork(genesis, [])
  await known.learnNotices(notices as Jws[])
  const trust = known.trust!
  expect(trust.members.genesis).toBe(hash)
  const get = async (path: string) =>
    answers[path.replace(/\?.*/, '')] ?? Promise.reject(new BatonError('NOT_FOUND', path))
  const prover = new Prover(
    genesis,
    trust,
    nodeSource({ get, awaitBlock: () => Promise.reject(notProven('no next block')) }),
  )
  if ('header' in ask) {
    const { hash, header } = await openHeader(
      trust,
      readSaid(headerSchema, await get(`/v1/blocks/${ask.header}/header`)),
    )
    return { height: header.height, hash }
  }
  if ('query' in ask) {
    const { height, value } = await prover.query(new RecordsAndTransfers(genesis), ask.query)
    return { height, value }
  }
  if ('transaction' in ask) return (await prover.transaction(ask.transaction as Hash)).receipt
  const { hash: block, transactions } = await prover.block(ask.block as Height)
  return { hash: block, receipts: transactions.map(({ receipt }) => receipt) }
}

test('[ID6] each signature of the vectors is accepted or refused as they say', async () => {
  for (const { name, key, message, signature, valid } of signatures) {
    const [keyBytes, ...signed] = [key, message, signature].map((hex) => Uint8Array.from(Buffer.from(hex, 'hex')))
    expect(await verifyEd25519(toBase64Url(keyBytes!) as PublicKey, signed[0]!, signed[1]!), name).toBe(valid)
  }
})

test.each(cases)('[API21, API31] $name', async (vector) => {
  if (vector.proves === null) await expect(proven(vector)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
  else expect(await proven(vector)).toEqual(vector.proves)
})
