/** The control plane comes back empty, beside other faults and features. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { decideChange } from '../../../node-runtime/src/trial/local-network/members.ts'
import { baton } from '../../support/e2e/command.ts'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { askArbiter, operate } from '../../support/e2e/operator.ts'
import { rolesIn } from '../../support/e2e/roles.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'

const SOON = { timeout: 45_000, interval: 500 }
const DONE = { status: 0 }

async function operatorOf(starting: E2eNetwork | Promise<E2eNetwork>) {
  const network = await starting
  onTestFinished(() => network.stop())
  const { folder, genesisFile, owners } = network.files
  const registry = async (cluster: string) => (await askArbiter(network, cluster, (one) => one.status(cluster))).state
  const signed = ['--cluster', 'c1', '--genesis', genesisFile, '--owner-key', owners[0]!.keyFile]
  return {
    network,
    async startEmpty() {
      await network.killAuthority()
      rmSync(join(folder, 'authority', 'state'), { recursive: true })
      await network.startAuthority()
    },
    status: async (node: string) => (await baton('status', '--url', network.node(node).files.apiAddress)).output,
    asOwner: (...command: string[]) => baton(...command, ...signed, '--authority-url', network.authorityUrl),
    accept: () => operate(network, 'c1', 'restore', 'accept-incomplete', 'c1', '--yes'),
    restored: (cluster: string, state: object) =>
      expect.poll(() => registry(cluster), SOON).toMatchObject({ frozen: null, ...state }),
    async failOver() {
      await expect.poll(async () => (await operate(network, 'c1', 'explain', 'c1')).output, SOON).toMatch(/^Yes/)
      const { name, epoch } = await network.master('c1')
      await network.node(name).kill()
      await acknowledgedHeight(network, [(await network.master('c1', epoch + 1)).name])
      network.start(name)
    },
  }
}

test('[RG13] an ordinary node is lost too: status names it, one command restores, and once revoked it is not awaited', async () => {
  const { network, ...ann } = await operatorOf(E2eNetwork.start({ clusters: [3], preset: 'metro' }))
  const { master, standby, ordinary } = await rolesIn(network, 'c1')
  const lost = ordinary[0]!
  await Promise.all([network.killAuthority(), network.node(lost).kill()])
  await expect.poll(() => ann.status(master), SOON).toContain(`do not stop ${master}, ${standby}`)
  await ann.startEmpty()
  await expect.poll(() => ann.status(master), SOON).toMatch(RegExp(`waits for ${lost}\\. .*accept-incomplete c1`))
  const canStop = await fetch(`http://${network.node(standby).files.apiAddress}/can-stop`)
  expect(await canStop.json()).toMatchObject({ canStop: false, why: expect.stringContaining('frozen') })
  network.signal(standby, 'SIGTERM')
  await network.ended(standby)
  expect(network.logOf(standby)).toContain('c1 does not vote until this node or the arbiter is back')
  network.start(standby)
  await expect.poll(() => ann.status(standby), SOON).toContain(`waits for ${lost}.`)
  expect(await ann.accept()).toMatchObject(DONE)
  await ann.restored('c1', { generation: 1, master, recovering: false })

  expect(await ann.asOwner('node', 'revoke', lost, '--reason', 'lost', '--yes')).toMatchObject(DONE)
  await acknowledgedHeight(network, [master])
  await ann.startEmpty()
  await ann.restored('c1', { generation: 2, master, recovering: false })
  await ann.failOver()
})

test('[RG13, EL13] a master that has restarted in the outage needs every node, and says so until the registry is restored', async () => {
  const { network, ...ann } = await operatorOf(E2eNetwork.start({ clusters: [3], preset: 'metro' }))
  const { master, ordinary } = await rolesIn(network, 'c1')
  const third = ordinary[0]!
  const restart = async (node: string) => {
    network.signal(node, 'SIGTERM')
    await network.ended(node)
    network.start(node)
    await acknowledgedHeight(network, [master])
  }
  await network.killAuthority()
  await restart(master)
  await expect.poll(() => ann.status(third), SOON).toContain('do not stop c1-n1, c1-n2, c1-n3')
  const canStop = await fetch(`http://${network.node(third).files.apiAddress}/can-stop`)
  expect(await canStop.json()).toMatchObject({ canStop: false })
  await restart(third)
  expect(network.logOf(third)).toContain('If its master has restarted meanwhile, c1 does not vote')
  await ann.startEmpty()
  await ann.restored('c1', { generation: 1, master, recovering: false })
  await ann.failOver()
})

test('[RG13] the founder is master, and is lost too: after one command its standby recovers, and nothing is lost', async () => {
  const { network, ...ann } = await operatorOf(E2eNetwork.start({ clusters: [2, 1, 1, 1], preset: 'metro' }))
  const { master, standby } = await rolesIn(network, 'c1')
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(10)
  await network.killAuthority()
  await network.node(master).kill()
  await ann.startEmpty()
  await expect.poll(() => ann.status(standby), SOON).toMatch(RegExp(`waits for ${master}\\. .*accept-incomplete c1`))
  expect((await operate(network, 'c1', 'evict', master, '--yes')).errors).toContain('is empty, and not restored yet')
  expect(await ann.accept()).toMatchObject(DONE)
  await ann.restored('c1', { generation: 1, master: standby, recovering: false })
  network.start(master)
  await network.whole()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

test('[RG13] a policy, and a member that genesis does not name, come back', async () => {
  const { network, ...ann } = await operatorOf(E2eNetwork.start({ clusters: [2], preset: 'metro' }))
  const client = network.client()
  const { member } = await network.newcomer({ cluster: 'c2' as ClusterId, nodes: 1, preset: 'metro' })
  await decideChange(network.files, client, { kind: 'admit', member })
  network.start('c2-n1')
  await network.whole()
  expect(await ann.asOwner('policy', 'change', '--switches-per-hour', '7', '--reason', 'a test')).toMatchObject(DONE)
  await ann.startEmpty()
  const published = async (what: string) => (await fetch(`${network.authorityUrl}/v1/networks/e2e/${what}`)).json()
  await expect.poll(() => published('masters'), SOON).toMatchObject({ masters: [{ generation: 1 }, { generation: 1 }] })
  const source = ['--genesis', network.files.genesisFile]
  const { output } = await operate(network, 'c1', 'policy', 'show', ...source, '--cluster', 'c1', '--json')
  expect(JSON.parse(output)).toMatchObject({ sequence: 1, recordedPolicy: 1 })
  await ann.failOver()
})

test('[RG13] a node of the last release gives its promise too', async () => {
  const released = await startReleasedNetwork({ clusters: [2], present: ['c1-n2'] })
  const ann = await operatorOf(released.network)
  await released.upgradeControlPlane()
  await ann.network.whole()
  await ann.startEmpty()
  await ann.restored('c1', { generation: 1, recovering: false })
  await ann.failOver()
})

test('[RG13, ID1] every certificate is signed by an owner key that genesis does not name', async () => {
  const { network, ...ann } = await operatorOf(E2eNetwork.start({ clusters: [2], preset: 'metro' }))
  const [key, change] = [join(network.folder, 'next.jwk'), join(network.folder, 'owner.jws')]
  await baton('key', 'create', '--out', key)
  expect(
    await ann.asOwner('owner', 'rotate-key', '--new-owner-key', key, '--window', '1h', '--out', change),
  ).toMatchObject(DONE)
  const by = ['--owner-key', key, '--owner-changes', change, '--genesis', network.files.genesisFile]
  for (const { node, configFile, certificateFile } of network.files.nodes) {
    const out = `${certificateFile}.next`
    await baton('node', 'certify', ...by, '--certificate', certificateFile, '--out', out)
    await network.node(node).kill()
    expect(await baton('key', 'install', '--config', configFile, '--certificate', out)).toMatchObject(DONE)
    network.start(node)
    await network.whole()
  }
  await ann.startEmpty()
  await ann.restored('c1', { generation: 1 })
  await ann.failOver()
})
