/** The masters run the chain alone, as the chosen side of a split does, and are then lost for good. */
import { LIMITS } from '@baton/shared/base/limits'
import { expect, onTestFinished, test } from 'vitest'
import { generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'

const CLUSTERS = ['c1', 'c2']
const SLOWLY = { timeout: 60_000, interval: 500 }

test('[RG6, RC4, RC5, CLI9] baton recovery continue lets the other side go on, and the lost nodes return only by a rebuild', async () => {
  const network = await E2eNetwork.start({ clusters: [2, 2], preset: 'metro', policy: { recoverAfterMs: 5_000 } })
  onTestFinished(() => network.stop())
  const goOn = (cluster: string, ...options: string[]) =>
    operate(network, cluster, 'recovery', 'continue', cluster, ...options)
  const pair = await generateKeyPair()
  const write = (nodes: string[], key: string) => network.client(nodes).execute(pair, { kind: 'put', key, value: 'v' })
  const lost = await Promise.all(CLUSTERS.map(async (cluster) => (await network.master(cluster)).name))
  const left = network.files.nodes.map(({ node }) => node as string).filter((node) => !lost.includes(node))

  await write(lost, 'kept')
  await network.agreed()
  for (const node of left) await network.node(node).kill()
  for (const key of ['given-up', 'given-up-too']) await write(lost, key)
  expect(await goOn('c1', '--yes')).toMatchObject({ status: 0, output: expect.stringContaining('still runs') })
  for (const node of lost) await network.node(node).kill()
  await network.killAuthority()
  const restartedAt = performance.now()
  await network.startAuthority()
  for (const node of left) network.start(node)

  await expect.poll(async () => (await goOn('c1', '--dry-run')).output, SLOWLY).toContain('dry run: data-loss-allowed')
  const listenedMs = performance.now() - restartedAt
  expect(listenedMs, 'a control plane that has just started knows of no loss').toBeGreaterThan(LIMITS.lostAfterMs)
  expect(await goOn('c1')).toMatchObject({ status: 65, errors: expect.stringContaining('needs a confirmation') })
  await expect
    .poll(() => goOn('c2', '--dry-run'), SLOWLY)
    .toMatchObject({ output: expect.stringContaining('dry run'), errors: expect.stringContaining('Blocks at stake') })
  for (const done of await Promise.all(CLUSTERS.map((cluster) => goOn(cluster, '--yes')))) {
    expect(done).toMatchObject({ status: 0, output: expect.stringContaining('votes again') })
  }
  await write(left, 'after')
  expect(await network.client(left).query('record/kept')).toMatchObject({ value: { value: 'v' } })
  expect(await network.client(left).query('record/given-up')).toMatchObject({ value: null })
  for (const node of left) await expect.poll(() => network.logOf(node), SLOWLY).toContain('"chain-continued"')

  for (const node of lost) {
    network.start(node)
    const reasons = async () => (await network.client([node]).health()).reasons.map(({ code }) => code)
    await expect.poll(reasons, SLOWLY).toContain('differs-from-network')
    await write(left, `beside-${node}`)
    await network.node(node).kill()
    const { configFile } = network.files.nodes.find((files) => files.node === node)!
    expect(await baton('rebuild', '--config', configFile, '--yes')).toMatchObject({ status: 0 })
    network.start(node)
  }
  await network.whole()
  await network.agreed()
})
