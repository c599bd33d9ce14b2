/** A member is ejected while its node is off, and the node comes back. Clients still have its address. */

import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const C4 = 'c4' as ClusterId
const SOON = { timeout: 60_000, interval: 100 }

test('[API25] the node of a former member says that it cannot know, and clients read from a present member', async () => {
  const network = await E2eNetwork.start({ clusters: [1, 1, 1, 1], preset: 'wan' })
  onTestFinished(() => network.stop())
  const [present, pair] = [network.client(['c1-n1']), await generateKeyPair()]
  const put = (value: string) => present.execute(pair, { kind: 'put', key: 'invoice/1', value })
  const urlsOf = (...names: string[]) => names.map((name) => network.node(name).files.apiAddress)
  function clientOf(...names: string[]): BatonClient {
    const client = new BatonClient({ urls: urlsOf(...names), genesis: network.files.genesis })
    onTestFinished(() => client.close())
    return client
  }
  const { height } = await put('open')
  await clientOf('c4-n1').provenQuery('record/invoice/1', { minHeight: height })
  await network.node('c4-n1').kill()
  await decideChange(network.files, present, { kind: 'remove', cluster: C4, reason: 'ejected' })
  await untilStanding(present, C4, 'former')
  for (const value of ['due', 'late', 'paid']) await put(value)
  network.start('c4-n1')

  const alone = clientOf('c4-n1')
  const said = async () => {
    const { stale } = await alone.query('record/invoice/1', { allowStale: true })
    expect(stale).toBeDefined()
    return stale
  }
  await said()
  await expect.poll(said, SOON).toBe('former-member')
  const paid = { value: { value: 'paid' } }
  expect(await clientOf('c4-n1', 'c1-n1').query('record/invoice/1')).toMatchObject(paid)
  expect(await clientOf('c4-n1', 'c1-n1').provenQuery('record/invoice/1')).toMatchObject(paid)
  const command = (...names: string[]) => baton('query', 'record', 'invoice/1', '--url', urlsOf(...names).join())
  expect(await command('c4-n1', 'c1-n1')).toMatchObject({
    status: 0,
    output: expect.stringContaining('paid'),
    errors: '',
  })
  expect(await command('c4-n1')).toMatchObject({
    status: 75,
    errors: expect.stringContaining('belongs to a former member'),
  })
}, 240_000)
