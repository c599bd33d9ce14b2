import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { raiseGeneration } from '../../../node-runtime/src/cli/operate/restore.ts'
import { AuthorityClient } from '../../../node-runtime/src/client/authority-client.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { baton, type EndedCommand } from '../../support/e2e/command.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'

const PER_SECOND = 30
/** Longer than an authority listens after its start. */
const STEP_MS_MAX = 45_000

let network: E2eNetwork
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [2, 3, 1, 1], preset: 'metro' })
  for (const cluster of ['c1', 'c2']) await makeOwnerToken(cluster)
})
afterAll(() => network?.stop())

test('[RG8, RG13, GU2, ID7] an old copy of a control plane grants nothing while a node is away; it is restored by hand or by itself, and nothing is lost', {
  timeout: 240_000,
}, async () => {
  const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
  await load.more(PER_SECOND)
  await network.killAuthority()
  const copy = join(network.folder, 'copy')
  cpSync(databases(), copy, { recursive: true })
  await network.startAuthority()

  // Changes since the copy: a failover of c1, and the eviction of c2's master, which leaves a bar.
  const before = { c1: await network.master('c1'), c2: await network.master('c2') }
  await network.node(before.c1.name).kill()
  await network.master('c1', before.c1.epoch + 1)
  network.start(before.c1.name)
  await waitFor('a standby of c2', STEP_MS_MAX, async () => (await as('c2', 'explain', 'c2')).output.startsWith('Yes'))
  expect(await as('c2', 'evict', before.c2.name, '--yes', '--reason', 'bad disk')).toMatchObject({ status: 0 })
  await network.master('c2', before.c2.epoch + 1)
  await network.whole()
  const since = { c1: await network.master('c1'), c2: await network.master('c2') }

  await network.killAuthority()
  const away = { c1: before.c1.name, c2: before.c2.name }
  for (const node of Object.values(away)) await network.node(node).kill()
  rmSync(databases(), { recursive: true })
  cpSync(copy, databases(), { recursive: true })
  await network.startAuthority()

  for (const cluster of ['c1', 'c2'] as const) {
    const told = await explained(cluster, `It waits for ${away[cluster]}.`)
    expect(told).toContain('The registry is frozen')
    expect(told).toContain(`baton restore accept-incomplete ${cluster}`)
    expect(told).toContain('A switchover is not possible now: the registry is frozen')
    const refused = await as(cluster, 'switchover', cluster)
    expect(refused).toMatchObject({ output: '' })
    expect(refused.status).not.toBe(0)
    expect(refused.errors).toContain('error CLUSTER_FROZEN')
    expect(refused.errors).toContain('baton explain CLUSTER')
    expect(await network.master(cluster)).toEqual(since[cluster])
  }
  // Normal operation needs no registry, and clusters whose registry has forgotten nothing are not affected.
  await load.more(PER_SECOND)
  expect(await stateOf('c3')).toMatchObject({ generation: 0, epoch: 1, frozen: null })

  const raised = await as('c1', 'restore', 'raise-generation', 'c1', '--yes')
  expect(raised).toMatchObject({ status: 0 })
  expect(raised.output).toContain('the registry is frozen, so no other node can take over: ')
  await explained('c1', `waiting for the grants of ${away.c1}`)
  expect(await stateOf('c1')).toMatchObject({ generation: 1, frozen: expect.stringContaining(away.c1) })
  for (const node of Object.values(away)) network.start(node)

  for (const cluster of ['c1', 'c2'] as const) {
    const state = await waitFor(`${cluster} under its new generation`, STEP_MS_MAX, async () => {
      const known = await stateOf(cluster)
      return known.frozen === null && known.epoch > since[cluster].epoch && known
    })
    expect(state).toMatchObject({ generation: 1, master: since[cluster].name })
  }
  await network.whole()
  await load.more(PER_SECOND)
  const evicted = { node: before.c2.name, evicted: true, why: 'bad disk' }
  expect(await stateOf('c2')).toMatchObject({ bars: [before.c2.name], quarantine: [evicted] })

  // The registry works again: a master that dies gets a successor.
  await network.node(since.c1.name).kill()
  const next = await network.master('c1', since.c1.epoch + 2)
  expect(next.name).toBe(away.c1)
  network.start(since.c1.name)
  await network.whole()
  await load.more(PER_SECOND)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

test('[RG8] if the registry reaches the generation that raise-generation has read, only --yes goes on to the next, if something is left to do', async () => {
  await makeOwnerToken('c3')
  const { status } = AuthorityClient.prototype
  const restored = (generation: number) =>
    expect.poll(() => stateOf('c3'), { timeout: STEP_MS_MAX }).toMatchObject({ generation, frozen: null })
  const raiseLate = (options: { readonly yes?: true; readonly bar?: string[] }) => {
    vi.spyOn(AuthorityClient.prototype, 'status').mockImplementationOnce(async function (
      this: AuthorityClient,
      cluster,
    ) {
      const read = await status.call(this, cluster)
      expect(await as('c3', 'restore', 'raise-generation', 'c3', '--yes')).toMatchObject({ status: 0 })
      await restored((read.state?.generation ?? 0) + 1)
      return read
    })
    return raiseGeneration('c3', { authorityUrl: network.authorityUrl, token: tokenOf('c3'), ...options })
  }
  await expect(raiseLate({})).rejects.toThrow('generation 1 has turned out to be taken: nothing was done')
  await raiseLate({ yes: true })
  expect(await stateOf('c3')).toMatchObject({ generation: 2, frozen: null })
  await raiseLate({ yes: true, bar: ['c3-n8'] })
  await restored(4)
  expect(await stateOf('c3')).toMatchObject({ bars: ['c3-n8'] })
  const bars = ['--bar', 'c3-n1', '--bar', 'c3-n9']
  const given = await as('c3', 'restore', 'raise-generation', 'c3', '--to', '3', ...bars, '--yes')
  expect(given).toMatchObject({ status: 65, errors: expect.stringContaining('must be above 4') })
  expect(given.errors.match(/knows no node \S+/g)).toEqual(['knows no node c3-n9:'])
}, 90_000)

/** The output of `baton explain` as soon as it contains `text`. */
function explained(cluster: string, text: string): Promise<string> {
  return waitFor(`"${text}" of ${cluster}`, STEP_MS_MAX, async () => {
    const { output } = await as(cluster, 'explain', cluster)
    return output.includes(text) && output
  })
}

function databases(): string {
  return join(network.files.folder, 'authority', 'state', 'databases')
}

async function stateOf(cluster: string): Promise<RegistryView> {
  const headers = { authorization: `Bearer ${network.files.context.clusters[0]!.operatorToken}` }
  const answer = await fetch(`${network.authorityUrl}/v1/networks/e2e/clusters/${cluster}`, { headers })
  return ((await answer.json()) as { state: RegistryView }).state
}

function as(cluster: string, ...command: string[]): Promise<EndedCommand> {
  return baton(...command, '--authority-url', network.authorityUrl, '--token', tokenOf(cluster))
}

function tokenOf(cluster: string): string {
  return join(network.folder, `${cluster}.token`)
}

async function makeOwnerToken(cluster: string): Promise<void> {
  const { owners, genesisFile } = network.files
  const { keyFile } = owners.find((owner) => owner.cluster === cluster)!
  const named = ['--cluster', cluster, '--role', 'owner', '--name', 'Ann', '--expires', '1h']
  const files = ['--owner-key', keyFile, '--genesis', genesisFile, '--out', tokenOf(cluster)]
  expect(await baton('operator', 'create', ...named, ...files)).toMatchObject({ status: 0 })
}
