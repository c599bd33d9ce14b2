import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { DemoNetwork } from '../../../node-runtime/src/trial/local-network/network.ts'

test('[EL1] the link between the sites of the demo lets a dead master be noticed at once, and is cut without closing anything', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'baton-site-link-'))
  const events: string[] = []
  const network = await DemoNetwork.create({
    folder,
    nodesPerCluster: 2,
    clusters: 2,
    preset: 'metro',
    siteLink: true,
    onEvent: (node, { event, why }) => events.push(`${node} ${event} ${why}`),
    onDeath: (node, why) => events.push(`${node} died ${why}`),
  })
  onTestFinished(async () => {
    await network.stop()
    rmSync(folder, { recursive: true, force: true })
  })
  const reach = async () =>
    [...(await network.statuses()).values()].map((one) => `${one?.peers.connected} links, ${one?.arbiter.inReach}`)
  await network.start()

  const { node, epoch } = await network.master('c1')
  await node.kill()
  await network.promoted([{ cluster: 'c1', epoch }])
  expect(events).toContain('c1-n2 suspected refused')
  await network.heal()
  await expect.poll(reach).toEqual(Array(4).fill('3 links, true'))

  network.siteLink!.cut()
  await expect.poll(reach).toEqual(Array(4).fill('1 links, true'))
  expect(events.filter((line) => line.includes(' link-silent '))).not.toEqual([])
  await network.heal()
  await expect.poll(reach).toEqual(Array(4).fill('3 links, true'))
  await network.whole()
})
