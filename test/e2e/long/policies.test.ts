/** Owners change the policies of their clusters under load. The tests run in order. c1 has the control plane as its arbiter, and c2 is its own. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { baton } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate, tokenOf } from '../../support/e2e/operator.ts'

const SOON = { timeout: 60_000, interval: 100 }
const LONG = { timeout: 240_000 }
/** Its heartbeats are further apart than `metro` waits for one. */
const SLOW = ['--heartbeat-ms', '1500', '--suspect-after-ms', '5000', '--master-ttl-ms', '10000']

let network: E2eNetwork
let load: SteadyLoad
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [3, 3], majorities: ['c2'], preset: 'metro' })
  load = await SteadyLoad.start(network, { perSecond: 10 })
  // `policy show` and `policy send` list the nodes, and have no owner key to sign for that.
  const token = join(network.folder, 'viewer.token')
  writeFileSync(token, await tokenOf(network, 'c1', 'viewer'), { mode: 0o600 })
  vi.stubEnv('BATON_OPERATOR_TOKEN_FILE', token)
})
afterAll(() => network?.stop())

const genesis = () => ['--genesis', network.files.genesisFile]
const controlPlane = () => ['--authority-url', network.authorityUrl]
const showAtControlPlane = (...more: string[]) => baton('policy', 'show', ...genesis(), ...controlPlane(), ...more)
const throughNode = (node: string) => ['--url', network.node(node).files.apiAddress]

function tryChange(cluster: string, ...options: string[]) {
  const { keyFile } = network.files.owners.find((owner) => owner.cluster === cluster)!
  return baton(
    'policy',
    'change',
    ...genesis(),
    '--cluster',
    cluster,
    '--owner-key',
    keyFile,
    '--reason',
    'a test',
    ...options,
  )
}

async function change(cluster: string, ...options: string[]): Promise<void> {
  const { status, output, errors } = await tryChange(cluster, ...options)
  expect(status, errors).toBe(0)
  expect(output).toMatch(/policy \d+ of c\d is in force/)
  await load.more(10)
}

async function policyAt(node: string) {
  return (await network.status(node))?.policy
}

async function hasStandbys(cluster: string, standbys: number): Promise<void> {
  const size = async () => (await network.clusters()).find((one) => one.cluster === cluster)!.syncSet.length
  await expect.poll(size, SOON).toBe(1 + standbys)
}

test.each(['c1', 'c2'])(
  '[PO1, PO3, PO6] every value of %s changes and changes back, and no master does',
  LONG,
  async (cluster) => {
    const epochs = await network.epochs()
    const ordinary = `${cluster}-n3`
    const first = await policyAt(ordinary)
    const others = [
      '--recovery',
      'operator',
      '--recover-after',
      '10s',
      '--settle-time',
      '5m',
      '--switches-per-hour',
      '2',
    ]
    const stricter = ['--durability', 'required', '--standbys', '2', '--bars-end', 'operator']
    await change(cluster, ...controlPlane(), ...SLOW, ...stricter, ...others)
    await hasStandbys(cluster, 2)
    expect(await policyAt(ordinary)).toEqual({
      ...{ number: 1, heartbeatMs: 1_500, suspectAfterMs: 5_000, masterTtlMs: 10_000, startupGraceMs: 20_000 },
      ...{ durability: 'required', syncReplicas: 2, recovery: 'operator', recoverAfterMs: 10_000 },
      ...{ settleTimeMs: 300_000, switchesPerHour: 2, barsEnd: 'operator' },
    })
    await load.more(30)
    expect((await operate(network, cluster, 'explain', cluster)).output).toContain(
      'Policy 1 is in force: timings 1500/',
    )
    // The events of a cluster that is its own arbiter reach the control plane's log with a later report.
    const events = async () => (await operate(network, cluster, 'events', cluster, '--kind', 'policy-changed')).output
    await expect.poll(events, SOON).toContain('heartbeatMs 100 → 1500')

    const back = [
      '--recovery',
      'automatic',
      '--recover-after',
      '30s',
      '--settle-time',
      '1m',
      '--switches-per-hour',
      '6',
    ]
    const laxer = ['--durability', 'preferred', '--standbys', '1', '--bars-end', 'verified']
    await change(cluster, ...throughNode(ordinary), '--preset', 'metro', ...laxer, ...back)
    await hasStandbys(cluster, 1)
    expect(await policyAt(ordinary)).toEqual({ ...first, number: 2, barsEnd: 'verified' })
    await load.more(30)
    expect(await network.epochs(), network.electionOf(cluster)).toEqual(epochs)
  },
)

test('[PO7] the members change the policy of the network, and nodes and control plane show it', LONG, async () => {
  const epochs = await network.epochs()
  const [proposal, audit] = [join(network.folder, 'policy.json'), join(network.folder, 'audit.json')]
  writeFileSync(audit, '{ "threshold": 5 }')
  const node = [...genesis(), ...throughNode('c1-n1')]
  const values = ['--heartbeat-block', '2s', '--preferred-site', 'y', '--audit', audit]
  const proposed = await baton('policy', 'propose', ...node, ...values, '--out', proposal, '--json')
  expect(proposed.status, proposed.errors).toBe(0)
  const { fingerprint } = JSON.parse(proposed.output)
  const copies = network.files.owners.map(({ cluster }) => `${proposal}.${cluster}`)
  for (const [at, { keyFile }] of network.files.owners.entries()) {
    await baton(
      'member',
      'sign',
      proposal,
      ...genesis(),
      '--fingerprint',
      fingerprint,
      '--owner-key',
      keyFile,
      '--out',
      copies[at]!,
    )
  }
  expect(await baton('member', 'submit', ...copies, ...node)).toMatchObject({ status: 0 })
  for (const show of [showAtControlPlane, () => baton('policy', 'show', ...genesis(), ...throughNode('c2-n3'))]) {
    const shown = async () => (await show()).output
    await expect.poll(shown, SOON).toMatch(/heartbeatBlockMs: 2000\s+preferredSite: y[\s\S]*audit.threshold: 5/)
  }
  expect(await network.epochs()).toEqual(epochs)
})

test('[PO5] a dry run changes nothing, and what would stall the cluster is refused', async () => {
  const dry = await tryChange('c1', ...controlPlane(), '--preset', 'wan', '--dry-run')
  expect(dry).toMatchObject({ status: 0, output: expect.stringContaining('suspectAfterMs: 1000 → 2500') })
  const refused = await tryChange('c1', ...controlPlane(), '--durability', 'required', '--standbys', '3')
  expect(refused).toMatchObject({ errors: expect.stringContaining('only 2 can be one') })
  expect(refused.status).not.toBe(0)
  expect(await policyAt('c1-n1')).toMatchObject({ number: 2 })
})

test(
  '[PO1] a policy that was signed offline reaches a node that was away, and an earlier file cannot bring its values back',
  LONG,
  async () => {
    const [notices, kept, sent] = ['notices', 'kept', 'sent'].map((name) => join(network.folder, `${name}.jws`)) as [
      string,
      string,
      string,
    ]
    await baton('owner', 'changes', ...genesis(), ...controlPlane(), '--out', notices)
    await tryChange('c1', '--owner-changes', notices, '--standbys', '0', '--out', kept)
    await tryChange('c1', '--owner-changes', notices, '--preset', 'wan', '--durability', 'required', '--out', sent)
    await network.node('c1-n3').kill()
    expect(await baton('policy', 'send', sent, ...genesis(), ...controlPlane())).toMatchObject({ status: 0 })
    expect((await baton('policy', 'send', kept, ...genesis(), ...controlPlane())).errors).toContain(
      'already has policy 3',
    )
    expect((await showAtControlPlane()).output).toMatch(/c1 +3 +wan +required[\s\S]*c1-n3 is not heard/)
    expect((await baton('node', 'send', kept, '--yes', ...genesis(), ...controlPlane())).errors).toContain(
      'another change came first',
    )
    network.start('c1-n3')
    await expect
      .poll(() => policyAt('c1-n3'), SOON)
      .toMatchObject({ number: 3, ...TIMING_PRESETS.wan, syncReplicas: 1 })
    expect((await baton('status', ...throughNode('c1-n1'))).output).toContain('c1  policy 3: timings wan')
  },
)

test(
  '[PO1, RG5] while the chain stands still and the control plane is down, a node takes the change to preferred',
  LONG,
  async () => {
    const { name: master, epoch } = await network.master('c1')
    const others = ['c1-n1', 'c1-n2', 'c1-n3'].filter((node) => node !== master)
    for (const node of others) await network.node(node).kill()
    await hasStandbys('c1', 0)
    await expect.poll(async () => (await network.status(master))?.stalled, SOON).toBe(true)
    await network.killAuthority()
    const unrecorded = await tryChange('c1', ...throughNode(master), '--durability', 'preferred')
    expect(unrecorded.errors).toContain('policy 4 of c1 was sent, but the arbiter did not confirm it')
    await load.more(10)
    await network.startAuthority()
    const shown = async () => (await showAtControlPlane('--cluster', 'c1', '--json')).output
    await expect.poll(async () => JSON.parse(await shown()), SOON).toMatchObject({ sequence: 4, recordedPolicy: 4 })
    for (const node of others) network.start(node)
    await network.whole()
    expect(await network.master('c1')).toEqual({ name: master, epoch })
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  },
)
