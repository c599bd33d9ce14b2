/** A Baton cluster is one member of an etcd cluster, with the commands of docs/start/etcd.sh. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { EtcdMember } from '../../support/engines/etcd.ts'

const BOUND_MS = 60_000

const member = new EtcdMember()
let network: E2eNetwork

beforeAll(async () => {
  network = await E2eNetwork.start({
    clusters: [2],
    prepare: (files) => member.prepare(files),
    release: () => member.end(),
  })
  await member.begin()
})
afterAll(() => network?.stop())

test('[SG5] the next master takes part only when the old member is out of its chain, although its process still runs', async () => {
  const { name, epoch } = await network.master('c1')
  await member.takesPart(network)
  const old = member.running()
  const own = () => member.members().find((line) => line.includes(' c1,'))
  const before = own()
  await network.node(name).kill()
  expect(member.running()).toEqual(old)
  const next = await network.master('c1', epoch + 1)
  await member.takesPart(network)
  expect(member.ctl(next.name, 'get', 'asset', '--print-value-only')).toBe('kept')
  expect(member.members()).toHaveLength(3)
  expect(own()).not.toBe(before)
  await waitFor('the end of the old member', BOUND_MS, () => !member.running().includes(old[0]!))
})
