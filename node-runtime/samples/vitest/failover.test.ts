import { testNetwork } from '@baton/node/testing'
import { expect, test } from 'vitest'

test('a record survives its master', { timeout: 60_000 }, async () => {
  await using net = await testNetwork({ members: 1 })
  const { height } = await net.client.execute(net.account, { kind: 'put', key: 'a', value: '1' })
  const old = await net.master('c1')
  await old.kill()
  expect((await net.master('c1')).name).not.toBe(old.name)
  expect(await net.client.record('a', { minHeight: height })).toMatchObject({ value: '1' })
})
