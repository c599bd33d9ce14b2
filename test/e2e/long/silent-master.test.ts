import { expect, onTestFinished, test } from 'vitest'
import { BatonClient, generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

/** The link with a silent master lasts twice as long, which leaves a busy machine time for the switch. */
const MASTER_TTL_MS = 6_000

test('[API9, EL1] an ordinary node forwards a transaction to the new master before it has given up the link with the silent one', async () => {
  const policy = { masterTtlMs: MASTER_TTL_MS, startupGraceMs: MASTER_TTL_MS }
  const network = await E2eNetwork.start({ clusters: [3], preset: 'metro', policy })
  onTestFinished(() => network.stop())
  const master = await network.master('c1')
  const { syncSet } = (await network.status(master.name))!
  const ordinary = network.nodes.find(({ files }) => !syncSet.includes(files.node))!.files
  const client = new BatonClient({ urls: [ordinary.apiAddress], attemptMs: 60_000 })
  onTestFinished(() => client.close())
  const { bytes } = await client.sign(await generateKeyPair(), { kind: 'put', key: 'k', value: 'v' })
  const silentLinks = () => network.events(ordinary.node).filter(({ event }) => event === 'link-silent')

  network.node(master.name).freeze()
  expect(await client.submit(bytes)).toMatchObject({ receipt: { ok: true } })
  expect(silentLinks()).toEqual([])
  await expect.poll(silentLinks).toMatchObject([{ peer: master.name }])
})
