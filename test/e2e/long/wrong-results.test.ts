import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { diagnose } from '@baton/shared/insight/diagnosis'
import type { Overview } from '@baton/shared/insight/overview'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { wrongDatabases } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { readDatabase } from '../../../node-runtime/src/trial/local-network/checker/read-database.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import {
  installFaultyApplication,
  makeWrong,
  putRight,
} from '../../../node-runtime/src/trial/local-network/wrong-application.ts'
import { baton } from '../../support/e2e/command.ts'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { tokenOf } from '../../support/e2e/operator.ts'

const PER_SECOND = 60
const FOUND_MS_MAX = 30_000
/** A cluster that neither votes nor proposes costs the others one round when it is its turn to propose. A busy machine adds some. */
const ROUND_MAX = 3
const THRESHOLD = 3

interface Told {
  readonly at: number
  readonly event: {
    readonly event: string
    readonly by?: { readonly node: string }
    readonly order?: { readonly id: string }
  }
}

/** Of four clusters, the three correct ones agree on a different result. Three are more than two thirds. */
describe('a master whose application computes wrong results', () => {
  let network: E2eNetwork
  let token: string
  beforeAll(async () => {
    network = await E2eNetwork.start({
      clusters: [2, 1, 1, 1],
      preset: 'metro',
      prepare: ({ nodes }) => {
        installFaultyApplication(nodes.find(({ founder, cluster }) => founder && cluster === 'c1')!)
      },
    })
    token = await tokenOf(network, 'c1', 'viewer')
  })
  afterAll(() => network?.stop())

  async function told(name?: string): Promise<readonly Told[]> {
    const url = `${network.authorityUrl}/v1/networks/e2e/events?limit=200`
    const answer = await fetch(url, { headers: { authorization: `Bearer ${token}` } })
    const { events } = (await answer.json()) as { events: readonly Told[] }
    return events.filter(({ event }) => name === undefined || event.event === name)
  }

  /** A wrong master misses votes too. If the others report 20 of them before it reports its results, the order comes sooner and does not bar it (NW5). */
  async function countResultsFirst(): Promise<void> {
    const { genesisFile, owners } = network.files
    const [proposal, audit] = [join(network.folder, 'policy.json'), join(network.folder, 'audit.json')]
    writeFileSync(audit, '{ "missedInARow": 1024 }')
    const genesis = ['--genesis', genesisFile]
    const node = [...genesis, '--url', network.node('c2-n1').files.apiAddress]
    const proposed = await baton('policy', 'propose', ...node, '--audit', audit, '--out', proposal, '--json')
    const sign = ['member', 'sign', proposal, ...genesis, '--fingerprint', JSON.parse(proposed.output).fingerprint]
    const copies = owners.map(({ cluster }) => `${proposal}.${cluster}`)
    for (const [at, { keyFile }] of owners.entries()) await baton(...sign, '--owner-key', keyFile, '--out', copies[at]!)
    expect(await baton('member', 'submit', ...copies, ...node)).toMatchObject({ status: 0 })
    const shown = async () => (await baton('policy', 'show', ...node)).output
    await expect.poll(shown, { timeout: FOUND_MS_MAX }).toContain('audit.missedInARow: 1024')
  }

  test('[NW4, NW5, RG9, GU4] is found by comparison and replaced automatically, exactly at the threshold, and the chain continues', async () => {
    await countResultsFirst()
    await network.whole()
    const before = await network.master('c1')
    const { files } = network.node(before.name)
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND, nodes: healthy(network, before.name) })
    await load.more(PER_SECOND)
    expect(await told('result-mismatch')).toEqual([])
    const wrongAt = performance.timeOrigin + performance.now()
    makeWrong(files)
    const after = await network.master('c1', before.epoch + 1)
    expect(after.name).not.toBe(before.name)
    await load.more(2 * PER_SECOND)

    const [given, ...more] = await told('order-given')
    expect(more).toEqual([])
    expect(given).toMatchObject({ event: { by: { node: before.name }, bars: true } })
    const [passed] = await told('threshold-passed')
    const all = await told()
    const mismatches = all.filter(({ event }) => event.event === 'result-mismatch')
    expect(mismatches.every(({ event }) => event.by?.node === before.name)).toBe(true)
    const earlier = all.slice(
      0,
      all.findIndex(({ event }) => event.event === 'threshold-passed'),
    )
    expect(earlier.filter(({ event }) => event.event === 'result-mismatch')).toHaveLength(THRESHOLD)
    expect(passed).toMatchObject({ event: { by: { node: before.name } } })
    await waitFor('the order to have ended', FOUND_MS_MAX, async () => (await told('order-ended')).length === 1)
    const claims = network.events(after.name).filter(({ event }) => event === 'claiming')
    // The old master may resign meanwhile. The claim that follows comes from the same node.
    expect(claims[0]).toMatchObject({ epoch: before.epoch + 1, why: 'ordered' })
    const quarantine = await waitFor('the quarantine', FOUND_MS_MAX, async () => {
      return (await network.status(before.name))?.quarantine ?? undefined
    })
    expect(quarantine).toMatchObject({ order: given!.event.order!.id, cause: 'threshold', evicted: false })

    const decided = network.events('c2-n1').filter(({ event, at }) => event === 'decided' && at >= wrongAt)
    expect(decided.length).toBeGreaterThan(THRESHOLD)
    expect(Math.max(...decided.map(({ round }) => Number(round)))).toBeLessThanOrEqual(ROUND_MAX)

    // The program is repaired, and its wrong state is deleted.
    await network.node(before.name).kill()
    putRight(files)
    network.start(before.name)
    await network.whole()
    await waitFor('the bar to be lifted', FOUND_MS_MAX, async () => {
      const status = await network.status(before.name)
      return status !== null && status.quarantine === null
    })
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    expect(load.failures).toEqual([])
    expect(load.acknowledged.length).toBe(load.submitted)
    expect(await told('order-given')).toHaveLength(1)
    expect(await network.epochs()).toMatchObject({ c1: before.epoch + 1 })
  })
})

test('[GU8] a standby repairs one wrong result and keeps the evidence; after a second one it stays out, and pages', async () => {
  const sick = 'c1-n2'
  const network = await E2eNetwork.start({
    clusters: [2, 1],
    preset: 'metro',
    prepare: ({ nodes }) => installFaultyApplication(nodes[1]!),
  })
  onTestFinished(() => network.stop())
  const { files } = network.node(sick)
  const client = network.client([sick])
  const soon = { timeout: 3 * FOUND_MS_MAX, interval: 250 }
  const alert = async (code: string) => {
    const { reasons, warnings = [] } = await client.health()
    return [...reasons, ...warnings].find((one) => one.code === code)
  }
  async function flip(): Promise<number> {
    makeWrong(files)
    const height = await acknowledgedHeight(network, ['c2-n1'])
    await acknowledgedHeight(network, ['c2-n1'])
    await expect.poll(() => alert('differs-from-network'), soon).toBeDefined()
    rmSync(join(files.folder, 'wrong'))
    return height
  }

  const wrongAt = await flip()
  await expect.poll(() => alert('differs-from-network'), soon).toMatchObject({ cause: 'repairs-itself' })
  await expect.poll(() => alert('state-repaired'), soon).toBeDefined()
  await network.whole()
  await network.agreed()
  const evidence = wrongDatabases(files.dataFolder)[0]!
  expect((await alert('state-repaired'))?.why).toContain(evidence)
  expect(readDatabase(files.node, evidence).blocks.has(wrongAt)).toBe(true)
  rmSync(evidence, { recursive: true })
  await expect.poll(() => alert('state-repaired'), soon).toBeUndefined()

  await flip()
  // Longer than a repair waits.
  await sleep(25_000)
  expect(await alert('differs-from-network')).toEqual({ code: 'differs-from-network', why: expect.any(String) })
  expect((await baton('status', '--url', files.apiAddress)).output).toMatch(/To do.*baton rebuild/s)
  expect(wrongDatabases(files.dataFolder)).toEqual([])
})

function healthy(network: E2eNetwork, wrong: string): readonly string[] {
  return network.nodes.map(({ files }) => files.node as string).filter((node) => node !== wrong)
}

test('[DG2] masters whose results stall the chain are named by the command, by one node alone, and by the control plane', async () => {
  const network = await E2eNetwork.start({
    clusters: [1, 1, 1],
    preset: 'metro',
    prepare: ({ nodes }) => installFaultyApplication(nodes[0]!),
  })
  onTestFinished(() => network.stop())
  await network.whole()
  makeWrong(network.node('c1-n1').files)
  await acknowledgedHeight(network, ['c2-n1'])
  const { apiAddress } = network.node('c2-n1').files
  const named = 'Masters have different results of the last block: c2-n1, c3-n1 ≠ c1-n1.'
  const soon = { timeout: 2 * FOUND_MS_MAX }
  await expect
    .poll(() => baton('status', '--check', '--url', apiAddress), soon)
    .toMatchObject({
      status: 76,
      output: expect.stringMatching(`^${named} \\(block \\d+\\)\nTHE CHAIN HAS STALLED.*the result of c`),
    })
  const ofNode = (await (await fetch(`http://${apiAddress}/v1/overview`)).json()) as Overview
  expect(diagnose(ofNode).problems[0]).toMatchObject({ code: 'results-differ', subject: 'c2-n1 ≠ c1-n1' })
  const headers = { authorization: `Bearer ${await tokenOf(network, 'c1', 'viewer')}` }
  await expect
    .poll(async () => (await fetch(`${network.authorityUrl}/v1/networks/e2e/overview`, { headers })).json(), soon)
    .toMatchObject({ diagnosis: { chain: 'stands', text: expect.stringContaining(named) } })
}, 180_000)
