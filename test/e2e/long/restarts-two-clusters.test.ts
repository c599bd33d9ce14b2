/** With two clusters f is 0: the chain needs every vote. The first cluster is a single node. */
import { expect, onTestFinished, test } from 'vitest'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { watchEvents } from '../../support/e2e/operator.ts'
import { allVote, rolesIn } from '../../support/e2e/roles.ts'

test('[RG2, RC3] with f = 0, masters resume after a power cut, and one whose standby stays away falls back', async () => {
  const network = await E2eNetwork.start({ clusters: [1, 2], preset: 'metro', policy: { recoverAfterMs: 2_000 } })
  onTestFinished(() => network.stop())
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(3)
  const epochs = await network.epochs()
  const [single, pair] = await Promise.all(['c1', 'c2'].map((cluster) => watchEvents(network, cluster)))

  await Promise.all([...network.nodes.map((node) => node.kill()), network.killAuthority()])
  for (const { files } of network.nodes) network.start(files.node)
  await acknowledgedHeight(network)
  expect(await network.epochs()).toEqual(epochs)
  await network.startAuthority()
  for (const [cluster, epoch] of Object.entries(epochs)) await network.master(cluster, epoch + 1)

  const { master, standby } = await rolesIn(network, 'c2')
  await Promise.all(network.nodes.map((node) => node.kill()))
  for (const node of ['c1-n1', master]) network.start(node)
  await allVote(network, ['c1', 'c2'])
  const isEnd = ({ event }: { readonly event: string }) => event.startsWith('recovery-')
  expect((await single!()).filter(isEnd)).toEqual([])
  expect((await pair!()).find(isEnd)).toMatchObject({
    event: 'recovery-fallback',
    evidence: { by: { from: master, missing: [standby] } },
  })

  network.start(standby)
  await network.whole()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})
