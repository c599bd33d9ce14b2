import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readStatus } from '../../../node-runtime/src/trial/local-network/node-status.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { Twin } from '../../support/e2e/twin.ts'

const PER_SECOND = 60
const TAKEN_MS_MAX = 30_000

describe('[ID9] a copy of a running master', () => {
  let network: E2eNetwork
  let twin: Twin | undefined
  beforeAll(async () => {
    network = await E2eNetwork.start({ clusters: [2, 1], preset: 'metro' })
  })
  afterAll(async () => {
    await twin?.stop()
    await network?.stop()
  })

  const reasonFile = () => join(twin!.files.dataFolder, 'stopped.json')

  /** Expects that the twin ends with the reason on its disk. */
  async function refusedTwin(): Promise<void> {
    twin!.start()
    expect(await twin!.ended()).toBe('exit status 75')
    expect(JSON.parse(readFileSync(reasonFile(), 'utf8'))).toMatchObject({ code: 'IDENTITY_IN_USE' })
    expect(twin!.log()).toContain('IDENTITY_IN_USE')
  }

  test('ends with its reason at every start; the master, its standby and the chain continue, and an alert stays active', async () => {
    await network.whole()
    const master = await network.master('c1')
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
    await load.more(PER_SECOND)
    twin = await Twin.of(network, master.name)
    const before = network.nodes.map(({ files: { node } }) => network.events(node).length)
    await refusedTwin()
    await refusedTwin()
    await load.more(PER_SECOND)

    const since = network.nodes.flatMap(({ files: { node } }, i) => network.events(node).slice(before[i]))
    const told = since.map(({ event }) => event)
    for (const event of ['authority-down', 'claiming', 'promoted', 'stepped-down', 'fail-stop']) {
      expect(told).not.toContain(event)
    }
    expect(await network.master('c1')).toEqual(master)
    const raised = since.filter(({ event, code }) => event === 'alert-raised' && code === 'identity-in-use')
    expect(raised.map(({ why }) => why).join()).toContain(twin.files.peerAddress)
    const metrics = await (await fetch(`http://${network.node(master.name).files.apiAddress}/metrics`)).text()
    expect(metrics).toContain('baton_alert{code="identity-in-use"} 1')
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    expect(load.failures).toEqual([])
  })

  test('is refused by the peers while the control plane is down', async () => {
    const epochs = await network.epochs()
    await network.killAuthority()
    await refusedTwin()
    await network.startAuthority()
    await network.whole()
    expect(await network.epochs()).toEqual(epochs)
  })

  test('runs after the original has ended, which allows a node to move to another host', async () => {
    const { name, epoch } = await network.master('c1')
    network.signal(name, 'SIGTERM')
    await network.ended(name)
    await network.master('c1', epoch + 1)
    twin!.start()
    await waitFor('the copy to follow', TAKEN_MS_MAX, async () => (await readStatus(twin!.files))?.role === 'standby')
    expect(existsSync(reasonFile())).toBe(false)
  })

  test('when frozen, loses its place to the original, and ends when it wakes up', async () => {
    const { node } = twin!.files
    twin!.freeze()
    network.start(node)
    await waitFor('the original in the place of its twin', TAKEN_MS_MAX, async () => {
      const status = await network.status(node)
      return status?.authority.connected === true && status.peers.connected === status.peers.configured
    })
    twin!.thaw()
    expect(await twin!.ended()).toBe('exit status 75')
    expect(existsSync(reasonFile())).toBe(true)
    await network.whole()
  })
})
