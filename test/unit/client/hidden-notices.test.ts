import type { Jws } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { C1, C2, C3, FIFTH, FOUR, signedBy } from '../../support/samples/four-members.ts'
import { keyOf, ProvenChanges } from '../../support/samples/proven-changes.ts'
import { createMemoryService } from '../api/memory-service.ts'
import { startApi } from '../api/start-api.ts'

async function nodeWith(notices: readonly Jws[], changes: readonly Jws[]): Promise<string> {
  const service = createMemoryService()
  service.known = { ...service.known, notices, changes: changes.length }
  service.changeProofs = (after) => ({ changes: changes.slice(after), more: false })
  const api = await startApi(service, { listen: { host: '127.0.0.1', port: 0 }, report: () => {}, refused: () => {} })
  onTestFinished(() => api.stop(0))
  return `127.0.0.1:${api.address.port}`
}

test.each(['first', 'masters'] as const)(
  '[API26, MB44] a node cannot make a new authority key late by showing only the changes of the members after it (route %s)',
  async (route) => {
    const keys = [...FOUR.authorityKeys, (await keyOf('next authority')).publicKey]
    const notices = await Promise.all(
      [C1, C2, C3].map((cluster) =>
        signedBy(`owner ${cluster}`, 'authorityKeys', { cluster, sequence: 1, keys, retired: [] }),
      ),
    )
    const changes = await new ProvenChanges(FOUR).join(FIFTH)
    const urls = [await nodeWith([], changes), await nodeWith(notices, changes)]
    const client = new BatonClient({ urls, route, genesis: FOUR })
    onTestFinished(() => client.close())
    expect((await client.provenMembers()).notices).toEqual([...notices, ...changes])
  },
)
