/** A network of the last release is upgraded, and changes its members. */
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/index.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { releasedClient, startReleasedNetwork } from '../../support/released/programs.ts'

const [C2, C3] = ['c2', 'c3'] as unknown as [ClusterId, ClusterId]

test('[MB4, MB6] in a released network a member joins and one leaves; its clients write and read, and prove blocks of the new members', async () => {
  const released = await startReleasedNetwork({ clusters: [1, 1], present: ['c3-n1'] })
  const { network } = released
  onTestFinished(() => network.stop())
  const { genesis, nodes } = network.files
  const urls = [nodes[0]!.apiAddress]
  const { library } = await releasedClient(network.folder)
  const old = new library.BatonClient({ urls, genesis, route: 'masters', retryForMs: 60_000 })
  onTestFinished(() => old.close())
  const signer = { network: genesis.network, pair: await generateKeyPair() }
  let writes = 0
  const write = async () => {
    const submitted = await old.submit(
      (await library.signPut(signer, { key: `old/${writes++}`, value: 'written' })).bytes,
    )
    expect(submitted.receipt).toMatchObject({ ok: true })
    return submitted
  }
  const ofRelease = await write()

  await released.upgradeControlPlane()
  for (const { node } of nodes) await released.upgradeNode(node)
  const before = await write()

  const client = network.client([nodes[0]!.node])
  const { member, nodeKeys } = await network.newcomer({ cluster: C3, nodes: 1, preset: 'metro' })
  await decideChange(network.files, client, { kind: 'admit', member })
  network.start('c3-n1')
  await network.whole(120_000)
  await write()
  const observed = await write()
  expect(await old.provenTransaction(observed.id)).toMatchObject({ id: observed.id })
  await decideChange(network.files, client, { kind: 'promote', cluster: C3, nodeKeys })
  await untilStanding(client, C3, 'voter')
  const between = await write()
  await decideChange(network.files, client, { kind: 'remove', cluster: C2, reason: 'leaves' })
  await untilStanding(client, C2, 'former')
  await network.retire(C2)
  const after = await write()

  const ofNewcomer = [network.node('c3-n1').files.apiAddress]
  const late = new library.BatonClient({ urls: ofNewcomer, genesis, retryForMs: 60_000 })
  onTestFinished(() => late.close())
  const put = await library.signPut(signer, { key: 'old/late', value: 'written' })
  expect((await late.submit(put.bytes)).receipt).toMatchObject({ ok: true })
  expect((await late.query('record/old/late')).value).toMatchObject({ value: 'written' })
  expect((await old.query(`record/old/${writes - 1}`)).value).toMatchObject({ value: 'written' })
  expect(await old.provenTransaction(before.id)).toMatchObject({ id: before.id })
  const stranger = new BatonClient({ urls: ofNewcomer, genesis })
  onTestFinished(() => stranger.close())
  for (const { id } of [between, after]) expect(await old.provenTransaction(id)).toMatchObject({ id })
  await network.agreed()
  for (const { id, height } of [after, ofRelease, between]) {
    expect(await stranger.provenTransaction(id)).toMatchObject({ id, height })
  }
  for (const { files } of network.nodes) {
    network.signal(files.node, 'SIGTERM')
    await network.ended(files.node)
    const { height, blocks } = await verifyFolder(files.dataFolder, { genesis, progress: () => {} })
    expect([blocks, height >= after.height]).toEqual([height, true])
  }
}, 480_000)
