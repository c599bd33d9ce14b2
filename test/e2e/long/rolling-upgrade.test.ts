/**
 * Upgrades the nodes and the control plane of the last release one by one under load. Then tests the client, during switches and without the
 * control plane.
 */
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { BatonClient, type BatonClientOptions } from '../../../node-runtime/src/client/baton-client.ts'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import { checkDeployed } from '../../../node-runtime/src/operator/control-plane/check-deployed.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'
import { LAST_RELEASE } from '../../support/released/releases.ts'

/** The nodes of c3 are their own arbiter. c1 switches under the old Worker, and the old nodes of c2 switch under the new one. */
const BEFORE_CONTROL_PLANE = ['c1-n1', 'c1-n2', 'c3-n1']
const AFTER_CONTROL_PLANE = ['c2-n1', 'c2-n2', 'c3-n2', 'c3-n3']
const PEERS = BEFORE_CONTROL_PLANE.length + AFTER_CONTROL_PLANE.length - 1

test('[PV1, PV2] nodes and control plane of the last release are upgraded one by one under load: nothing is lost, and no client gets an error', async () => {
  const { network, upgradeNode, upgradeControlPlane } = await startReleasedNetwork({
    clusters: [2, 2, 3],
    majorities: ['c3'],
  })
  onTestFinished(() => network.stop())
  // A node that has just started may not be linked to every other node yet.
  const programsAt = (node: string) => expect.poll(async () => (await network.status(node))?.peers.programs)
  const checkedVersion = async () => {
    const findings = await checkDeployed(network.authorityUrl, network.files.genesis, VERSION)
    expect(findings.filter(({ ok }) => !ok)).toEqual([])
    return findings.find(({ what }) => what === 'version')?.detail
  }
  const load = await SteadyLoad.start(network, { perSecond: 30 })
  const upgrade = async (nodes: readonly string[]) => {
    for (const node of nodes) {
      await upgradeNode(node)
      await load.more(30)
    }
  }

  expect((await network.status('c1-n1'))?.version).toBe(LAST_RELEASE.version)
  expect(await checkedVersion()).toBe(`${LAST_RELEASE.version}; this command is ${VERSION}`)

  await load.more(30)
  await upgrade(BEFORE_CONTROL_PLANE)
  await programsAt('c1-n1').toEqual({ [LAST_RELEASE.version]: 4, [VERSION]: 2 })
  await programsAt('c2-n1').toEqual({ [LAST_RELEASE.version]: 3, [VERSION]: 3 })
  await upgradeControlPlane()
  await upgrade(AFTER_CONTROL_PLANE)
  for (const { files } of network.nodes) await programsAt(files.node).toEqual({ [VERSION]: PEERS })
  expect(await checkedVersion()).toBe(VERSION)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

describe('the client', () => {
  let network: E2eNetwork
  const clients: BatonClient[] = []

  beforeEach(async () => {
    network = await E2eNetwork.start({ clusters: [2, 2], preset: 'metro' })
  })
  afterEach(async () => {
    await Promise.all(clients.splice(0).map((client) => client.close()))
    await network?.stop()
  })

  function client(options: Partial<BatonClientOptions>): BatonClient {
    const { genesis } = network.files
    const made = new BatonClient({
      urls: [],
      route: 'masters',
      genesis,
      attemptMs: 3_000,
      retryForMs: 60_000,
      ...options,
    })
    clients.push(made)
    return made
  }

  test('[NW1, API10] the client follows a switch without an error, and finds all masters from one address', async () => {
    const pair = await generateKeyPair()
    const signer = { network: network.files.genesis.network, pair }
    // Decided under masters that are replaced below. The client can still prove it from genesis.
    const { genesis } = network.files
    const early = await signPut(signer, { key: 'early', value: 'x' })
    await network.client().submit(early.bytes)
    const { name, epoch } = await network.master('c1')
    const follower = network.nodes
      .map(({ files }) => files)
      .find(({ node, cluster }) => cluster === 'c1' && node !== name)!
    const following = client({ urls: [follower.apiAddress] })
    const submits: Promise<unknown>[] = []
    const submitSome = async (count: number) => {
      for (let i = 0; i < count; i++) {
        const { bytes } = await signPut(signer, { key: `switch/${submits.length}`, value: 'x' })
        submits.push(following.submit(bytes))
        await new Promise((resolve) => setTimeout(resolve, 20))
      }
    }
    await submitSome(25)
    expect(await following.masters()).toMatchObject([{ node: name, epoch }, { cluster: 'c2' }])
    await network.node(name).kill()
    await submitSome(100)
    const after = await network.master('c1', epoch + 1)
    await Promise.all(submits)
    await expect
      .poll(async () => (await following.masters())[0], { timeout: 20_000 })
      .toMatchObject({
        node: after.name,
        epoch: after.epoch,
      })
    const proven = await following.provenTransaction(early.id)
    expect(proven).toMatchObject({ id: early.id, bytes: early.bytes, receipt: { ok: true, height: proven.height } })
    const answer = await following.provenQuery('record/early')
    expect(answer).toMatchObject({ path: 'record/early', value: { value: 'x' } })
    expect(answer.stored?.length).toBeGreaterThan(0)
    const foreign = { ...genesis, authorityKeys: [pair.publicKey] }
    const misled = client({ urls: [follower.apiAddress], route: 'first', genesis: foreign, retryForMs: 0 })
    await expect(misled.provenTransaction(early.id)).rejects.toMatchObject({ code: 'PROOF_INVALID' })
    const query = misled.provenQuery('record/early', { retryForMs: 5_000 })
    await expect(query).rejects.toMatchObject({ code: 'PROOF_INVALID' })
  })

  test('[NW2, API10] a client that knows only the control plane finds all nodes; without the control plane, any one node is enough', async () => {
    const signer = { network: network.files.genesis.network, pair: await generateKeyPair() }
    const put = async (client_: BatonClient, key: string) => {
      const { bytes } = await signPut(signer, { key, value: 'x' })
      return (await client_.submit(bytes)).receipt
    }
    const byEdge = client({ authorityUrl: network.authorityUrl })
    expect(await put(byEdge, 'edge/1')).toMatchObject({ ok: true })
    expect((await byEdge.masters()).map(({ url }) => url)).not.toContain(null)
    await network.killAuthority()
    expect(await put(byEdge, 'edge/2')).toMatchObject({ ok: true })
    const [node] = network.files.nodes
    const byNode = client({ urls: [node!.apiAddress], authorityUrl: network.authorityUrl })
    expect(await put(byNode, 'edge/3')).toMatchObject({ ok: true })
    expect((await byNode.masters()).map(({ cluster }) => cluster)).toEqual(['c1', 'c2'])
  })
})
