/** Blocks are lost, and with them changes of the members that the control plane and a client know. */
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, onTestFinished, test } from 'vitest'
import { BatonClient, generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { NOTICES_FILE } from '../../../node-runtime/src/setup/config/stored-notices.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { baton } from '../../support/e2e/command.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'

const SLOWLY = { timeout: 60_000, interval: 500 }
const TIMEOUT = { timeout: 240_000 }
const POLICY = { preset: 'metro', policy: { recoverAfterMs: 5_000 } } as const

async function started(clusters: number) {
  const network = await E2eNetwork.start({ clusters: Array(clusters).fill(1), rules: 3, ...POLICY })
  onTestFinished(() => network.stop())
  const nodes = network.files.nodes.map(({ node }) => node as string)
  const pair = await generateKeyPair()
  const write = (at: readonly string[], key: string) =>
    network.client(at).execute(pair, { kind: 'put', key, value: 'v' })
  const copyOf = (node: string) => join(network.folder, `copy-${node}`)
  await write(nodes, 'kept')
  await network.agreed()
  return {
    network,
    nodes,
    write,
    problems: async (node: string) => {
      const health = await network.client([node]).health()
      return [...health.reasons, ...(health.warnings ?? [])].map(({ code }) => code)
    },
    async backUp(node: string) {
      const done = await baton('backup', '--config', network.node(node).files.configFile, '--out', copyOf(node))
      expect(done).toMatchObject({ status: 0 })
    },
    /** Leaves the notices in the folder, unless the whole folder is lost. */
    restore(node: string, isFolderLost: boolean) {
      const { dataFolder } = network.node(node).files
      const notices = join(network.folder, `notices-${node}`)
      if (!isFolderLost) cpSync(join(dataFolder, NOTICES_FILE), notices)
      rmSync(dataFolder, { recursive: true })
      cpSync(copyOf(node), dataFolder, { recursive: true })
      if (!isFolderLost) cpSync(notices, join(dataFolder, NOTICES_FILE))
      network.start(node)
    },
    async goOn(node: string) {
      const { cluster } = network.node(node).files
      await expect.poll(() => network.status(node), SLOWLY).not.toBeNull()
      expect(await operate(network, cluster, 'recovery', 'continue', cluster, '--yes')).toMatchObject({ status: 0 })
    },
    async atControlPlane() {
      const answer = await fetch(`${network.authorityUrl}/v1/networks/${network.files.genesis.network}/notices`)
      const { changes = [], continuations = [] } = (await answer.json()) as Record<string, unknown[]>
      return { changes: changes.length, continuations: continuations.length }
    },
  }
}

test(
  '[RC5] after a restore from older backups, all forget the lost change, and another newcomer gets its number',
  TIMEOUT,
  async () => {
    const { network, nodes, write, problems, backUp, restore, goOn, atControlPlane } = await started(2)
    const urls = network.files.nodes.map(({ apiAddress }) => apiAddress)
    const client = new BatonClient({ urls, genesis: network.files.genesis })
    onTestFinished(() => client.close())
    await Promise.all(nodes.map(backUp))
    const lost = await network.newcomer({ cluster: 'c3', nodes: 1, ...POLICY })
    await decideChange(network.files, client, { kind: 'admit', member: lost.member })
    await network.retire('c3')
    for (let n = 0; n < 30; n++) await write(nodes, 'given-up')
    await expect.poll(atControlPlane, SLOWLY).toEqual({ changes: 1, continuations: 0 })
    const seen = await client.provenQuery('record/given-up')
    expect((await client.provenMembers()).changes).toHaveLength(1)
    const blocks = client.subscribe({ from: seen.height })
    await blocks.next()

    await Promise.all(nodes.map((node) => network.node(node).kill()))
    for (const node of nodes) restore(node, node === 'c1-n1')
    await Promise.all(nodes.map(goOn))
    await write(nodes, 'after')
    await expect.poll(atControlPlane, SLOWLY).toEqual({ changes: 0, continuations: 1 })
    expect(await client.provenQuery('record/given-up')).toMatchObject({ value: null })
    const { changes, continuations } = await client.provenMembers()
    expect([changes, continuations]).toMatchObject([[], [{ signers: [{ cluster: 'c1' }, { cluster: 'c2' }] }]])
    expect(continuations[0]!.height).toBeLessThan(seen.height)
    const readOn = async () => {
      while (!(await blocks.next()).done);
    }
    await expect(readOn()).rejects.toThrow('of this subscription is rolled back')

    const { member } = await network.newcomer({ cluster: 'c4', nodes: 1, ...POLICY })
    await decideChange(network.files, client, { kind: 'admit', member })
    await untilStanding(client, member.cluster, 'observer')
    await expect.poll(atControlPlane, SLOWLY).toEqual({ changes: 1, continuations: 1 })
    network.start('c4-n1')
    await network.master('c4')
    await write(['c4-n1'], 'through-the-newcomer')
    const left = (await Promise.all(nodes.map(problems))).flat()
    expect(left.filter((code) => /differs|stuck/.test(code))).toEqual([])
  },
)

test('[RC5] a member whose ejection is given up votes again', TIMEOUT, async () => {
  const { network, nodes, write, backUp, restore, goOn, atControlPlane } = await started(4)
  const others = nodes.slice(0, 3)
  await Promise.all(nodes.map(backUp))
  await decideChange(network.files, network.client(), { kind: 'remove', cluster: 'c4' as ClusterId, reason: 'ejected' })
  await expect.poll(atControlPlane, SLOWLY).toEqual({ changes: 1, continuations: 0 })
  for (const node of nodes) await expect.poll(() => network.logOf(node), SLOWLY).toContain('"members-changed"')
  await Promise.all(nodes.map((node) => network.node(node).kill()))
  for (const node of others) restore(node, false)
  await Promise.all(others.map(goOn))
  await expect.poll(atControlPlane, SLOWLY).toEqual({ changes: 0, continuations: 1 })
  restore('c4-n1', false)
  await expect.poll(() => network.status('c4-n1'), SLOWLY).toMatchObject({ role: 'master' })
  await expect.poll(() => network.logOf('c4-n1'), SLOWLY).toContain('"recovery-ended"')
  await network.node('c1-n1').kill()
  await write(['c4-n1'], 'needs-the-vote-of-c4')
})
