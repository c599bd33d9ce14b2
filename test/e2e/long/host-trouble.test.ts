import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const WRONG_CLOCK = pathToFileURL(join(import.meta.dirname, '../../support/e2e/wrong-clock.ts')).href
/** More than the clock of a node may be off without an alert, and less than what the authority refuses. */
const AHEAD_MS = 4 * 60_000
/** A node whose clock is ahead uses the authority's time, which allows at most one minute ahead. The rest is for a busy machine. */
const DATED_AHEAD_MS_MAX = 90_000
const PER_SECOND = 40
const STORAGE_STATUS = 'exit status 74'

let network: E2eNetwork
beforeAll(async () => {
  const environment = {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=${WRONG_CLOCK}`.trim(),
    BATON_TEST_AHEAD_MS: String(AHEAD_MS),
  }
  network = await E2eNetwork.start({
    clusters: [2],
    preset: 'wan',
    environmentOf: (node) => (node === 'c1-n1' ? environment : {}),
  })
})
afterAll(() => network?.stop())

const warningsOf = async (node: string) => (await network.client([node]).health()).warnings?.map(({ code }) => code)

test('a master whose clock is minutes ahead reports it, and does not use that time for blocks', async () => {
  expect((await network.master('c1')).name).toBe('c1-n1')
  await waitFor('the alert', 10_000, async () => (await warningsOf('c1-n1'))?.includes('clock-off'))
  expect(await warningsOf('c1-n2')).not.toContain('clock-off')
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  await load.stop()
  const { header } = (await network.client().block('latest')) as { readonly header: { readonly time: number } }
  expect(header.time - Date.now()).toBeLessThan(DATED_AHEAD_MS_MAX)
})

test('[GU1, GU2, EL6] a master whose data folder is deleted ends at once, its standby takes over, and nothing acknowledged is lost', async () => {
  await network.whole()
  const { name, epoch } = await network.master('c1')
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  // The node can create a file while the folder is emptied.
  rmSync(network.node(name).files.dataFolder, { recursive: true, maxRetries: 5, retryDelay: 0 })
  expect(await network.ended(name)).toBe(STORAGE_STATUS)
  const last = network.events(name).findLast(({ event }) => event === 'fail-stop')
  expect(last).toMatchObject({ code: 'STORAGE_FAILED', msg: expect.stringMatching(/is gone: its folder was deleted/) })
  expect((await network.master('c1', epoch + 1)).name).not.toBe(name)
  await load.more(PER_SECOND)
  network.start(name)
  await network.whole()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})
