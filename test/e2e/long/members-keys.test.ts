/** Keys are replaced in a network whose members have changed, with the commands of the manual. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterId } from '@baton/shared/base/ids'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { BatonClient, loadKey } from '../../../node-runtime/src/client/index.ts'
import { sendMemberAction } from '../../../node-runtime/src/client/member-action.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { decideChange, untilStanding } from '../../../node-runtime/src/trial/local-network/members.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { baton } from '../../support/e2e/command.ts'
import { acknowledgedHeight } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { verifiedFolder } from '../../support/e2e/verified-folder.ts'

const [C2, C3, C4] = ['c2', 'c3', 'c4'] as unknown as [ClusterId, ClusterId, ClusterId]
const WAIT_MS = 60_000

let network: E2eNetwork
let client: BatonClient
/** A block with the vote of c3. */
let ofFormer: number
let files = 0

/** c4 takes the place of c3. */
beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [1, 1, 1], preset: 'metro' })
  client = network.client(['c1-n1'])
  ofFormer = await acknowledgedHeight(network)
  const { member, nodeKeys } = await network.newcomer({ cluster: C4, nodes: 2, preset: 'metro' })
  await decideChange(network.files, client, { kind: 'admit', member })
  for (const node of ['c4-n1', 'c4-n2']) network.start(node)
  await decideChange(network.files, client, { kind: 'promote', cluster: C4, nodeKeys })
  await untilStanding(client, C4, 'voter')
  await decideChange(network.files, client, { kind: 'remove', cluster: C3, reason: 'ejected' })
  await untilStanding(client, C3, 'former')
  await network.retire(C3)
  await network.whole()
}, 300_000)
afterAll(() => network?.stop())

const newFile = () => join(network.folder, `file-${files++}`)
const genesis = () => ['--genesis', network.files.genesisFile]
const online = () => [...genesis(), '--authority-url', network.authorityUrl]
const ownerKey = (cluster: string) => network.files.owners.find((owner) => owner.cluster === cluster)!.keyFile

async function succeeds(...command: string[]): Promise<string> {
  const ended = await baton(...command)
  expect(ended.status, `${command.join(' ')}: ${ended.errors}`).toBe(0)
  return ended.output
}

/** Runs a command that writes a file, and returns that. */
async function written(...command: string[]): Promise<string> {
  const file = newFile()
  await succeeds(...command, '--out', file)
  return file
}

/** When the control plane has all changes of the chain. */
async function ownerChanges(): Promise<string> {
  const { set } = await client.members()
  await waitFor('the changes at the control plane', WAIT_MS, async () => {
    const answer = await fetch(`${network.authorityUrl}/v1/networks/e2e/notices?after=${set.number - 1}`)
    return 'changes' in ((await answer.json()) as object)
  })
  return written('owner', 'changes', ...online())
}

test('[MB42, ID3] a host joins the cluster of a newcomer with a join token', async () => {
  const signing = ['--owner-key', ownerKey(C4), '--owner-changes', await ownerChanges()]
  const { token } = JSON.parse(
    await succeeds('token', 'create', '--cluster', C4, '--site', 'x', ...signing, ...online(), '--json'),
  )
  const folder = newFile()
  const at = ['--host', '127.0.0.1', '--base-port', String((await freePorts(1))[0])]
  await succeeds('join', token, '--data', folder, '--node', 'c4-n3', ...at)
  expect(await succeeds('config', 'check', join(folder, 'baton.toml'))).toContain('peers        4')
}, 200_000)

test('[MB44] the present voters retire the key of the authority, and blocks of a former member stay proven', async () => {
  const nextFile = await written('key', 'create')
  const [old, next] = [network.files.genesis.authorityKeys[0]!, (await loadKey(nextFile)).publicKey]
  const changes = await ownerChanges()
  const signing = (cluster: string) => [
    '--cluster',
    cluster,
    '--owner-key',
    ownerKey(cluster),
    '--owner-changes',
    changes,
    ...genesis(),
  ]
  const outdated = await written('authority', 'propose', '--sequence', '1', '--keys', next, ...genesis())
  const refused = await baton(
    'node',
    'send',
    '--yes',
    await written('authority', 'sign', outdated, ...signing('c1')),
    ...online(),
  )
  expect(refused.errors).toContain('others vote after change 4: propose it again')
  expect((await baton('authority', 'sign', outdated, ...signing(C3), '--out', newFile())).errors).toContain(
    'c3 was ejected',
  )

  const proposal = await written(
    'authority',
    'propose',
    '--sequence',
    '1',
    '--keys',
    next,
    '--retire',
    old,
    ...online(),
  )
  for (const cluster of ['c1', C2, C4]) {
    await succeeds(
      'node',
      'send',
      '--yes',
      await written('authority', 'sign', proposal, ...signing(cluster)),
      ...online(),
    )
  }
  const deployed = await ownerChanges()
  await network.killAuthority()
  await network.startAuthority({ keyFile: nextFile, changes: [deployed] })
  const { name, epoch } = await network.master(C4)
  await network.node(name).kill()
  await network.master(C4, epoch + 1)
  const height = await acknowledgedHeight(network, ['c1-n1'])

  // With genesis alone, this node must verify grants of both keys, and the votes of c3.
  rmSync(network.node(name).files.dataFolder, { recursive: true })
  network.start(name)
  await network.whole()
  await network.agreed()
  const stranger = new BatonClient({ urls: [network.node(name).files.apiAddress], genesis: network.files.genesis })
  onTestFinished(() => stranger.close())
  for (const proven of [height, ofFormer]) expect((await stranger.provenBlock(proven)).height).toBe(proven)
  expect((await verifiedFolder(network, 'c1-n1')).height).toBeGreaterThanOrEqual(ofFormer)
}, 300_000)

test('[MB45] after its lost owner key is replaced, a node says when its certificate ends, and goes on with one of the new key', async () => {
  const keyFile = await written('key', 'create')
  const next = await loadKey(keyFile)
  const { policy } = (await client.members()).set
  await decideChange(network.files, client, { kind: 'policy', policy: { ...policy, ownerKeyWaitMs: 1_000 } })
  await acknowledgedHeight(network, ['c1-n1'])
  await decideChange(network.files, client, {
    kind: 'claim-owner',
    cluster: C2,
    key: next.publicKey,
    windowMs: 3_600_000,
  })
  await waitFor('the end of the waiting time', WAIT_MS, async () => {
    return (await sendMemberAction(client, next, { kind: 'replace-owner', cluster: C2 })).receipt.ok
  })
  const ofC2 = network.client(['c2-n1'])
  const expires = async () => (await ofC2.health()).reasons.some(({ code }) => code === 'certificate-expires')
  await waitFor('the alert', WAIT_MS, expires)

  const { certificateFile, configFile } = network.node('c2-n1').files
  const signing = ['--owner-key', keyFile, '--owner-changes', await ownerChanges(), ...genesis()]
  const certificate = await written('node', 'certify', '--certificate', certificateFile, ...signing)
  await network.node('c2-n1').kill()
  await succeeds('key', 'install', '--config', configFile, '--certificate', certificate)
  network.start('c2-n1')
  await network.whole()
  await acknowledgedHeight(network, ['c2-n1'])
  expect(await expires()).toBe(false)
}, 300_000)
