import { assert } from '@baton/shared/base/assert'
import type { NodeId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { testInbox } from './test-inbox.ts'

const PEER = 'c1-n2' as NodeId

test('an error in the handler of a message is reported, and the next message of the link counts', async () => {
  const delivered: string[] = []
  const { send, codes } = testInbox({
    deliver(_, { t }) {
      if (t === 'wantEngineKey') throw new Error('the key file cannot be read')
      delivered.push(t)
      return Promise.resolve()
    },
  })
  send(PEER, { t: 'roster', nodes: [], notices: [] })
  send(PEER, { t: 'wantEngineKey' })
  send(PEER, { t: 'addresses', statements: [] })
  await expect.poll(() => delivered).toEqual(['roster', 'addresses'])
  expect(codes()).toEqual(['INTERNAL'])
})

test('a broken invariant in the handler of a message ends the node', () => {
  const { send } = testInbox({ deliver: () => void assert(false, 'broken') })
  expect(() => send(PEER, { t: 'wantEngineKey' })).toThrow('broken')
})
