import { readFileSync, writeFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

/** Instead of five minutes. A slot is a fifth of it, and a cluster asks in the first half of its slot. */
const HOME_AFTER_MS = 20_000
const HOME_MS_MAX = 180_000
const PER_SECOND = 20
const LOST = ['c1-n1', 'c2-n1']

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [3, 2, 1, 1],
    majorities: ['c1'],
    preset: 'wan',
    policy: { settleTimeMs: 1_000 },
    prepare: ({ nodes }) => {
      for (const { configFile } of nodes) {
        const text = readFileSync(configFile, 'utf8')
        writeFileSync(configFile, text.replace('[debug]', `[debug]\nhomeAfterMs = ${HOME_AFTER_MS}`))
      }
    },
  })
})
afterAll(() => network?.stop())

test('[EL9, MJ1] masters that have fled go home one after the other once all is well, whichever arbiter they have, and no request fails', {
  timeout: 400_000,
}, async () => {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  await Promise.all(LOST.map((node) => network.node(node).kill()))
  for (const cluster of ['c1', 'c2']) expect((await network.master(cluster, 2)).name).toBe(`${cluster}-n2`)
  for (const node of LOST) network.start(node)
  await network.whole()

  const siteOf = (node: string | null) => network.files.nodes.find((files) => files.node === node)?.site
  const homecomings = await waitFor('the masters to go home', HOME_MS_MAX, async () => {
    const masters = (await network.clusters()).map(({ master }) => siteOf(master))
    return masters.join() === 'x,x,y,y' && ['c1-n2', 'c2-n2'].map(homecoming)
  })
  expect(Math.abs(homecomings[0]! - homecomings[1]!)).toBeGreaterThan(HOME_AFTER_MS / 10)
  await network.whole()
  await load.more(PER_SECOND)
  expect(await network.epochs()).toEqual({ c1: 3, c2: 3, c3: 1, c4: 1 })
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

/** When this master asked for the switch home. */
function homecoming(node: string): number {
  const asked = network.events(node).filter(({ event }) => event === 'goes-home')
  expect(asked.length, network.electionOf(node.slice(0, 2))).toBe(1)
  return asked[0]!.at
}
