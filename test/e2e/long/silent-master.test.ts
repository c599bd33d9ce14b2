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
  const { site } = network.node(master.name).files
  // A master takes the first node that follows, and then replaces it by one at another site.
  const ordinary = network.files.nodes.find((node) => node.site === site && node.node !== master.name)!
  await expect.poll(async () => (await network.status(master.name))?.syncSet).not.toContain(ordinary.node)
  const client = new BatonClient({ urls: [ordinary.apiAddress], attemptMs: 60_000 })
  onTestFinished(() => client.close())
  const { bytes } = await client.sign(await generateKeyPair(), { kind: 'put', key: 'k', value: 'v' })
  const silentLinks = () => network.events(ordinary.node).filter(({ event }) => event === 'link-silent')

  network.node(master.name).freeze()
  expect(await client.submit(bytes)).toMatchObject({ receipt: { ok: true } })
  expect(silentLinks()).toEqual([])
  await expect.poll(silentLinks).toMatchObject([{ peer: master.name }])
})

test('[API9, EL1] a follower whose silent master cannot be replaced says so, and a client leaves it', async () => {
  const network = await E2eNetwork.start({ clusters: [2, 1, 1, 1], preset: 'metro' })
  onTestFinished(() => network.stop())
  const { name: master } = await network.master('c1')
  const follower = master === 'c1-n1' ? 'c1-n2' : 'c1-n1'
  const measured = { sites: expect.arrayContaining([expect.anything()]), controlPlaneMs: expect.any(Number) }
  await expect.poll(async () => (await network.status(follower))?.roundTrips).toEqual(measured)
  const urls = [follower, 'c2-n1'].map((node) => network.node(node).files.apiAddress)
  const metrics = await (await fetch(`http://${urls[0]}/metrics`)).text()
  expect(metrics).toMatch(/^baton_round_trip_seconds\{to="control plane"\} 0\./m)
  // One attempt only: the follower would refuse in the end, and a second attempt would succeed.
  const client = new BatonClient({ urls, attemptMs: 60_000, retryForMs: 0 })
  onTestFinished(() => client.close())
  const { bytes } = await client.sign(await generateKeyPair(), { kind: 'put', key: 'k', value: 'v' })

  await network.killAuthority()
  network.node(master).freeze()
  expect(await client.submit(bytes)).toMatchObject({ receipt: { ok: true } })
  // FL9: the write can be answered before that.
  const reasons = async () => (await network.client([follower]).health()).reasons.map(({ code }) => code)
  await expect.poll(reasons).toContain('not-following')
  const { site } = network.node(master).files
  await expect.poll(async () => (await network.status('c2-n1'))?.peers.unreached).toEqual([{ node: master, site }])
})
