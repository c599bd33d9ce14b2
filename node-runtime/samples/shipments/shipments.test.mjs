import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testChain } from '@baton/node/application'

const call = (name, given) => ({ kind: 'call', name, arguments: given })

test('only its holder hands a shipment over, and the second version goes on with it', async () => {
  const chain = await testChain(new URL('./shipments-1.mjs', import.meta.url))
  const [ann, bob] = [chain.key('ann'), chain.key('bob')]
  assert.equal(chain.send(ann, call('register', { id: 's1', kilograms: 20 })).ok, true)
  assert.equal(chain.send(bob, call('hand-over', { id: 's1', to: bob })).code, 'NOT_HOLDER')
  const { events } = chain.send(ann, call('hand-over', { id: 's1', to: bob }))
  assert.equal(events[0].topic, 'shipment/s1/handed-over')
  assert.equal(chain.send(bob, call('deliver', { id: 's1' })).code, 'UNKNOWN_ACTION')

  await chain.replace(new URL('./shipments-2.mjs', import.meta.url))
  assert.equal(chain.send(bob, call('deliver', { id: 's1' })).ok, true)
  assert.equal(chain.query('shipment/s1').holder, null)
})
