/** Signing for a network whose rules the client learns from a node. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { NodeStatus } from '../../../node-runtime/src/api/node-service.ts'
import type { ApiServer } from '../../../node-runtime/src/api/server.ts'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { GENESIS, HASH_A, NETWORK, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { createMemoryService, type MemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

let service: MemoryService
let api: ApiServer
let client: BatonClient

beforeEach(async () => {
  service = createMemoryService()
  api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
  client = new BatonClient({ urls: [`127.0.0.1:${api.address.port}`], retryForMs: 0 })
})
afterEach(async () => {
  await client.close()
  await api.stop(0)
})

function withRules(version: number): void {
  const { status } = service
  service.status = () =>
    ({ ...status(), genesis: HASH_A, height: 500, rules: { version, known: 2, named: {}, from: {} } }) as NodeStatus
}
const sent = () =>
  service.submitted.map((bytes) => {
    const signed = decodeSigned(sha256, bytes)
    return signed.ok ? signed.value.transaction : null
  })
const put = (key: string) => ({ kind: 'put', key, value: 'v' }) as const

describe('execute', () => {
  test('[API9] signs several actions as one transaction for the genesis and the height of the node', async () => {
    withRules(2)
    const { id, receipt } = await client.execute(OUTSIDER, [put('a'), put('b')])
    expect(receipt).toMatchObject({ ok: true, id })
    expect(sent()).toMatchObject([{ genesis: HASH_A, until: 10_500, actions: [put('a'), put('b')] }])
  })

  test('[API9] uses format 1 for what only format 1 has, and for everything that an older network knows', async () => {
    withRules(2)
    await client.execute(OUTSIDER, { kind: 'mint', to: OUTSIDER.publicKey, amount: 1 })
    const older = new BatonClient({ urls: [`127.0.0.1:${api.address.port}`], retryForMs: 0 })
    withRules(1)
    await older.execute(OUTSIDER, put('a'))
    expect(sent()).toMatchObject([{ action: { kind: 'mint' } }, { action: put('a') }])
    await expect(older.execute(OUTSIDER, [put('a'), put('b')])).rejects.toThrow(
      'the network has version 1 of the ledger rules, and a transaction with several actions needs version 2',
    )
    await expect(older.sign(OUTSIDER, { kind: 'approve', proposal: HASH_A as Hash })).rejects.toThrow('action approve')
    await older.close()
  })

  test('[API9] signs for the network of the given genesis, whatever the node says', async () => {
    withRules(2)
    const own = new BatonClient({ urls: [`127.0.0.1:${api.address.port}`], retryForMs: 0, genesis: GENESIS })
    await own.execute(OUTSIDER, put('a'))
    expect(sent()).toMatchObject([{ network: NETWORK, genesis: genesisHash(sha256, GENESIS) }])
    await own.close()
  })

  test('[API20] adds no action for a nonce where the application keeps no references', async () => {
    withRules(3)
    await client.execute(OUTSIDER, put('a'), { nonce: 'n' })
    expect(sent()).toMatchObject([{ nonce: 'n', actions: [put('a')] }])
  })

  test('[API9] names the transaction whose outcome is unknown, and signs it again with the same nonce', async () => {
    withRules(2)
    service.failures.push(new BatonError('NOT_HELD', 'not confirmed'))
    const error = await client
      .execute(OUTSIDER, put('a'), { nonce: 'n', until: 900 })
      .catch((thrown: unknown) => thrown)
    const { id } = await client.sign(OUTSIDER, put('a'), { nonce: 'n', until: 900 })
    expect(error).toMatchObject({ code: 'NOT_HELD', details: { id } })
  })
})
