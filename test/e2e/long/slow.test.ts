import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterEach, describe, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const LONG = { timeout: 200_000 }
const REPLACED_MS_MAX = 90_000
const PER_SECOND = 10

let network: E2eNetwork
afterEach(() => network?.stop())

/** Runs a load until the node has left a whole sync set, and returns the alert that the node has raised. */
async function untilReplaced(node: string): Promise<unknown> {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await waitFor(`${node} to lose its place`, REPLACED_MS_MAX, async () => {
    const [cluster] = await network.clusters()
    return cluster?.syncSet.length === 2 && !cluster.syncSet.some((one) => one === node)
  })
  await load.more(PER_SECOND)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  return network.events(node).find(({ event, code }) => event === 'alert-raised' && code === 'slow-node')?.why
}

describe.each([
  ['the control plane', []],
  ['its own arbiter', ['c1']],
])('a cluster with %s', (_, majorities) => {
  const options = { clusters: [3], majorities, preset: 'metro' } as const

  test('[SP4] replaces a standby whose disk is slow, and keeps its master', LONG, async () => {
    network = await E2eNetwork.start({
      ...options,
      prepare({ nodes }) {
        const { configFile } = nodes.find(({ node }) => node === 'c1-n2')!
        writeFileSync(configFile, readFileSync(configFile, 'utf8').replace('[debug]', '[debug]\ninjectFsyncMs = 150'))
      },
    })
    // It is the only node at another site than the master.
    await waitFor('c1-n2 to be a standby', REPLACED_MS_MAX, () =>
      network.events('c1-n1').some(({ event, syncSet }) => event === 'sync-set' && String(syncSet).includes('c1-n2')),
    )
    expect(await untilReplaced('c1-n2')).toMatch(/is slow: a commit to its disk takes \d{3} ms, against \d+ ms on c1-/)
    expect(await network.epochs()).toEqual({ c1: 1 })
  })

  test('[SP4] replaces a master that gets a sixth of the time', LONG, async () => {
    network = await E2eNetwork.start(options)
    const { name } = await network.master('c1')
    let isStarved = true
    const starving = (async () => {
      while (isStarved) {
        network.node(name).freeze()
        await sleep(250)
        network.node(name).thaw()
        await sleep(50)
      }
    })()
    try {
      expect(await untilReplaced(name), network.electionOf('c1')).toMatch(/is slow: it waits \d+ ms for a processor/)
    } finally {
      isStarved = false
      await starving
    }
    expect(network.events(name).filter(({ event }) => event === 'gives-way')).toHaveLength(1)
  })
})
