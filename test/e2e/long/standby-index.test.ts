import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { expect, onTestFinished, test } from 'vitest'
import { E2eNetwork } from '../../support/e2e/network.ts'

test('[API15] a standby keeps the index unasked, and answers the first search after a failover', async () => {
  const network = await E2eNetwork.start({ clusters: [2], preset: 'metro' })
  onTestFinished(() => network.stop())
  const { name: master } = await network.master('c1')
  const standby = network.files.nodes.find(({ node }) => node !== master)!
  const { id } = await network.client([master]).execute(await generateKeyPair(), { kind: 'put', key: 'a/1', value: '' })
  await expect.poll(() => existsSync(join(standby.dataFolder, 'index.db')), { timeout: 30_000 }).toBe(true)
  await network.node(master).kill()
  await network.master('c1', 2)
  const answer = await fetch(`http://${standby.apiAddress}/v1/transactions?key=a/`)
  expect(await answer.json()).toMatchObject({ transactions: [{ id }], next: null })
})
