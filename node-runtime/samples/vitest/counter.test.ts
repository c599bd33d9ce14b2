import { testChain } from '@baton/node/application'
import { ownAction } from '@baton/node/client'
import { testNetwork } from '@baton/node/testing'
import { expect, test } from 'vitest'

const application = new URL('./counter.mjs', import.meta.url)

test('the module adds', { timeout: 60_000 }, async () => {
  const chain = await testChain(application)
  const add = () => chain.send(chain.key('ann'), { kind: 'call', name: 'add', arguments: { id: 'a', by: 2 } })
  expect([add(), add()]).toMatchObject([{ events: [{ data: 2 }] }, { events: [{ data: 4 }] }])
})

test('a call executes once while its master hangs', { timeout: 60_000 }, async () => {
  await using net = await testNetwork({ application })
  const master = await net.master('c1')
  master.freeze()
  const { receipt } = await net.client.execute(net.account, ownAction('add', { id: 'a', by: 2 }))
  expect(receipt.ok).toBe(true)
  expect(await net.registry('c1')).toMatchObject({ epoch: 2 })
  expect(await net.check()).toMatchObject({ verdict: 'true', acknowledged: 1 })
})
