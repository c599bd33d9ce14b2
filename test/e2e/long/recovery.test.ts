/**
 * The paths of docs/operate/recovery.md on real processes, with the commands that `baton status` advises. Other files have the rest: `backup` and
 * `old-disk` a restored host, `restarts` the fallback, `roll-forward` every disk, `cometbft-restart` a validator, and `spare` the spare.
 */
import { appendFileSync, cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { expect, onTestFailed, onTestFinished, test, vi } from 'vitest'
import { generateKeyPair } from '../../../node-runtime/src/client/index.ts'
import { ORIGINAL_FILE } from '../../../node-runtime/src/operator/control-plane/copies.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { decideChange } from '../../../node-runtime/src/trial/local-network/members.ts'
import { baton } from '../../support/e2e/command.ts'
import { acknowledgedHeight, NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork, type E2eOptions } from '../../support/e2e/network.ts'
import { askArbiter, operate, tokenOf } from '../../support/e2e/operator.ts'
import { rolesIn } from '../../support/e2e/roles.ts'
import { startReleasedNetwork } from '../../support/released/programs.ts'

const SOON = { timeout: 60_000, interval: 1_000 }
const DONE = { status: 0 }
const RECOVER_AFTER_MS = 5_000
/** A fallback that is allowed has happened by then. */
const NO_FALLBACK_MS = 3 * RECOVER_AFTER_MS
const JOIN_TOKEN_S = 20
const PLANE = 'control-plane'

function started(clusters: readonly number[], more: Partial<E2eOptions> = {}) {
  const policy = { recoverAfterMs: RECOVER_AFTER_MS }
  return operatorOf(E2eNetwork.start({ clusters, preset: 'metro', policy, ...more }))
}

async function operatorOf(starting: E2eNetwork | Promise<E2eNetwork>) {
  const network = await starting
  onTestFinished(() => network.stop())
  onTestFailed(() => {
    const lines = network.files.nodes.flatMap(({ node }) =>
      network.events(node).map(({ at, event, msg }) => `${new Date(at).toISOString()} ${node} ${event}: ${msg}`),
    )
    console.error(
      lines
        .filter((line) => !line.includes(' decided: '))
        .sort()
        .join('\n'),
    )
  })
  const { folder, genesisFile, owners } = network.files
  const pair = await generateKeyPair()
  const signed = ['--cluster', 'c1', '--genesis', genesisFile, '--owner-key', owners[0]!.keyFile]
  const registry = async (cluster: string) => (await askArbiter(network, cluster, (one) => one.status(cluster))).state
  const status = async (node: string) => (await baton('status', '--url', network.node(node).files.apiAddress)).output
  const explain = async (cluster: string) => (await operate(network, cluster, 'explain', cluster)).output
  const canFailOver = (cluster: string) => expect.poll(() => explain(cluster), SOON).toMatch(/^Yes/)
  const diskOf = (host: string) =>
    host === PLANE ? join(folder, 'authority', 'state') : network.node(host).files.dataFolder
  const kill = (...hosts: string[]) =>
    Promise.all(hosts.map((host) => (host === PLANE ? network.killAuthority() : network.node(host).kill())))
  async function start(...hosts: string[]) {
    for (const host of hosts) await (host === PLANE ? network.startAuthority() : network.start(host))
  }
  /** The journals of votes stay, because they are the checker's evidence. */
  async function empty(...hosts: string[]) {
    await kill(...hosts)
    for (const disk of hosts.map(diskOf))
      for (const name of readdirSync(disk))
        if (!name.startsWith('votes.')) rmSync(join(disk, name), { recursive: true })
  }
  /** Copies the disks of stopped hosts. The returned function stops the hosts again, and puts the copies back. */
  function copy(...hosts: string[]) {
    for (const disk of hosts.map(diskOf)) cpSync(disk, `${disk}.copy`, { recursive: true })
    return async () => {
      await kill(...hosts)
      for (const disk of hosts.map(diskOf)) {
        rmSync(disk, { recursive: true })
        renameSync(`${disk}.copy`, disk)
      }
    }
  }
  return {
    ...{ network, registry, status, explain, canFailOver, kill, start, empty, copy },
    async startEmpty() {
      await empty(PLANE)
      await start(PLANE)
    },
    async snapshotPlane() {
      await kill(PLANE)
      const putBack = copy(PLANE)
      // A snapshot of the disk keeps the inodes, so nothing shows that it is a copy.
      rmSync(join(`${diskOf(PLANE)}.copy`, ORIGINAL_FILE))
      await start(PLANE)
      return putBack
    },
    /** Waits until the status at `node` advises the command, and runs it. */
    async follow(node: string, command: string) {
      await expect.poll(() => status(node), SOON).toContain(command)
      const ran = await operate(network, /c\d/.exec(command)![0], ...command.split(' ').slice(1), '--yes')
      expect(ran, ran.errors).toMatchObject(DONE)
      return ran
    },
    async decidesNothing(...nodes: string[]) {
      const heights = () => Promise.all(nodes.map(async (node) => (await network.status(node))?.height))
      await expect.poll(heights, SOON).not.toContain(undefined)
      const since = Date.now()
      const client = network.client(nodes)
      const write = client.execute(pair, { kind: 'put', key: 'early', value: 'v' }).catch(() => null)
      expect(await Promise.race([write, sleep(NO_FALLBACK_MS, null)])).toBeNull()
      await client.close()
      const events = nodes.flatMap((node) => network.events(node))
      expect(events.filter(({ at, event }) => at >= since && event === 'recovery-fallback')).toEqual([])
    },
    write: (value: string, ...nodes: string[]) =>
      network.client(nodes).execute(pair, { kind: 'put', key: 'balance', value }),
    reads: (value: string, node: string) =>
      expect.poll(() => network.client([node]).query('record/balance'), SOON).toMatchObject({ value: { value } }),
    asOwner: (...command: string[]) => baton(...command, ...signed, '--authority-url', network.authorityUrl),
    restored: (cluster: string, state: object) =>
      expect.poll(() => registry(cluster), SOON).toMatchObject({ frozen: null, ...state }),
    async failOver() {
      await canFailOver('c1')
      const { name, epoch } = await network.master('c1')
      await network.node(name).kill()
      await acknowledgedHeight(network, [(await network.master('c1', epoch + 1)).name])
      network.start(name)
    },
  }
}

test('[RG6, RC2, RC3] one empty disk, and then empty disks of master and standby, need no operator, and nothing is lost', async () => {
  const { network, ...ann } = await started([2, 1, 1, 1])
  const load = await SteadyLoad.start(network, { perSecond: 30 })
  await load.more(30)
  await ann.empty('c1-n1')
  await ann.start('c1-n1')
  const { epoch } = await network.master('c1', 2)
  await ann.canFailOver('c1')
  await ann.empty('c1-n1', 'c1-n2')
  await ann.start('c1-n1', 'c1-n2')
  await network.master('c1', epoch + 1)
  await expect.poll(() => network.logOf('c1-n1') + network.logOf('c1-n2'), SOON).toContain('"recovery-ended"')
  await network.whole()
  await load.more(30)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

test.for([
  ['automatic', ['baton recovery continue c1']],
  ['operator', ['baton fence c1-n1 c1-n2', 'baton recovery continue c1']],
] as const)(
  '[RG6, RC4] the only member loses master and standby, with the recovery "%s": its third node goes on after the advised commands',
  async ([recovery, commands]) => {
    const { network, ...ann } = await started([3], { policy: { recoverAfterMs: RECOVER_AFTER_MS, recovery } })
    expect(await rolesIn(network, 'c1')).toMatchObject({ ordinary: ['c1-n3'] })
    await ann.write('paid', 'c1-n1')
    await network.agreed()
    await ann.kill('c1-n1', 'c1-n2')
    await ann.decidesNothing('c1-n3')
    for (const command of commands) await ann.follow('c1-n3', command)
    await acknowledgedHeight(network, ['c1-n3'])
    await ann.reads('paid', 'c1-n3')
  },
)

test('[RG8] a snapshot of the control plane that is frozen first does not grant to a standby that was dropped since', async () => {
  const { network, ...ann } = await started([2])
  const putBack = await ann.snapshotPlane()
  await ann.kill('c1-n2')
  await ann.write('paid', 'c1-n1')
  await ann.kill('c1-n1')
  await putBack()
  await ann.start(PLANE)
  expect(await ann.registry('c1')).toMatchObject({ frozen: null, syncSet: ['c1-n1', 'c1-n2'] })
  expect(await operate(network, 'c1', 'restore', 'freeze', 'c1', '--yes')).toMatchObject(DONE)
  await ann.start('c1-n2')
  await ann.decidesNothing('c1-n2')
  await ann.start('c1-n1')
  await ann.restored('c1', { generation: 1, master: 'c1-n1', recovering: false })
  await ann.failOver()
  await ann.reads('paid', 'c1-n2')
})

test('[RG8, RG13, GU2, ID7] an old control plane grants nothing until an absent node is back or fenced, and nothing is lost', async () => {
  const { network, ...ann } = await started([2, 3, 1, 1])
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  const putBack = await ann.snapshotPlane()

  // The copy lacks a failover of c1, and the eviction of c2's master, which leaves a bar.
  await load.more(10)
  const away = { c1: await network.master('c1'), c2: await network.master('c2') }
  await ann.failOver()
  await ann.canFailOver('c2')
  expect(await operate(network, 'c2', 'evict', away.c2.name, '--yes', '--reason', 'bad disk')).toMatchObject(DONE)
  await network.master('c2', away.c2.epoch + 1)
  await network.whole()
  const since = { c1: await network.master('c1'), c2: await network.master('c2') }
  await putBack()
  await ann.kill(away.c1.name, away.c2.name)
  await ann.start(PLANE)

  for (const cluster of ['c1', 'c2'] as const) {
    const explained = () => ann.explain(cluster)
    const { name } = away[cluster]
    await expect.poll(explained, SOON).toMatch(RegExp(`is frozen.*It waits for ${name}\\..*baton fence ${name}`))
    expect(await explained()).toContain('A switchover is not possible now: the registry is frozen')
    const refused = await operate(network, cluster, 'switchover', cluster)
    expect(refused).toMatchObject({
      output: '',
      errors: expect.stringMatching(/CLUSTER_FROZEN.*baton explain CLUSTER/s),
    })
    expect(refused.status).not.toBe(0)
    expect(await network.master(cluster)).toEqual(since[cluster])
  }
  // Votes need no registry, and a registry that has forgotten nothing is not affected.
  await load.more(10)
  expect(await ann.registry('c3')).toMatchObject({ generation: 0, epoch: 1, frozen: null })

  await ann.start(away.c1.name)
  await ann.restored('c1', { generation: 1, master: since.c1.name, recovering: false })
  await ann.follow(since.c2.name, `baton fence ${away.c2.name}`)
  const quarantine = [{ node: away.c2.name, evicted: true, why: 'bad disk' }]
  await ann.restored('c2', {
    generation: 1,
    master: since.c2.name,
    recovering: false,
    bars: [away.c2.name],
    quarantine,
  })
  await ann.start(away.c2.name)
  await ann.failOver()
  await network.whole()
  await load.more(10)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

test('[RG13] an ordinary node is lost too: a fence restores, a recovery follows only after a restart, and a revoked node is not awaited', async () => {
  const { network, ...ann } = await started([3])
  const { master, standby, ordinary } = await rolesIn(network, 'c1')
  const lost = ordinary[0]!
  await ann.kill(PLANE, lost)
  await expect.poll(() => ann.status(master), SOON).toContain(`do not stop ${master}, ${standby}`)
  await ann.startEmpty()
  await expect.poll(() => ann.status(master), SOON).toMatch(RegExp(`waits for ${lost}\\. .*baton fence ${lost}`))
  const canStop = await fetch(`http://${network.node(standby).files.apiAddress}/can-stop`)
  expect(await canStop.json()).toMatchObject({ canStop: false, why: expect.stringContaining('frozen') })
  expect((await operate(network, 'c1', 'fence', standby, '--yes')).errors).toContain(`${standby} still reports`)
  await ann.follow(standby, `baton fence ${lost}`)
  await ann.restored('c1', { generation: 1, master, recovering: false })
  await acknowledgedHeight(network, [master])

  // A standby that has restarted may have a stale disk, which has forgotten a takeover by the lost node.
  await ann.startEmpty()
  await expect.poll(() => ann.status(master), SOON).toContain(`waits for ${lost}.`)
  network.signal(standby, 'SIGTERM')
  await network.ended(standby)
  expect(network.logOf(standby)).toContain('c1 does not vote until this node or the arbiter is back')
  network.start(standby)
  await expect.poll(() => ann.status(standby), SOON).toContain(`waits for ${lost}.`)
  await ann.follow(standby, `baton fence ${lost}`)
  await ann.follow(standby, 'baton recovery continue c1')
  await ann.restored('c1', { generation: 2, master, recovering: false })

  expect(await ann.asOwner('node', 'revoke', lost, '--reason', 'lost', '--yes')).toMatchObject(DONE)
  await acknowledgedHeight(network, [master])
  await ann.startEmpty()
  await ann.restored('c1', { generation: 3, master, recovering: false })
  await ann.failOver()
})

test('[RG13, EL13] a master that has restarted in the outage needs every node, and says so until the registry is restored', async () => {
  const { network, ...ann } = await started([3])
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
  const { network, ...ann } = await started([2, 1, 1, 1])
  const { master, standby } = await rolesIn(network, 'c1')
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(10)
  await network.killAuthority()
  await network.node(master).kill()
  await ann.startEmpty()
  await expect.poll(() => ann.status(standby), SOON).toMatch(RegExp(`waits for ${master}\\. .*baton fence ${master}`))
  expect((await operate(network, 'c1', 'evict', master, '--yes')).errors).toContain('is empty, and not restored yet')
  await ann.follow(standby, `baton fence ${master}`)
  await ann.restored('c1', { generation: 1, master: standby, recovering: false })
  network.start(master)
  await network.whole()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(load.failures).toEqual([])
})

test('[RG13] a policy, and a member that genesis does not name, come back', async () => {
  const { network, ...ann } = await started([2])
  const client = network.client()
  const { member } = await network.newcomer({ cluster: 'c2' as ClusterId, nodes: 1, preset: 'metro' })
  await decideChange(network.files, client, { kind: 'admit', member })
  network.start('c2-n1')
  await network.whole()
  expect(await ann.asOwner('policy', 'change', '--switches-per-hour', '7', '--reason', 'a test')).toMatchObject(DONE)
  await ann.startEmpty()
  const published = async (what: string) => (await fetch(`${network.authorityUrl}/v1/networks/e2e/${what}`)).json()
  await expect.poll(() => published('masters'), SOON).toMatchObject({ masters: [{ generation: 1 }, { generation: 1 }] })
  const token = join(network.folder, 'viewer.token')
  writeFileSync(token, await tokenOf(network, 'c1', 'viewer'), { mode: 0o600 })
  vi.stubEnv('BATON_OPERATOR_TOKEN_FILE', token)
  onTestFinished(() => void vi.unstubAllEnvs())
  const source = ['--genesis', network.files.genesisFile, '--authority-url', network.authorityUrl]
  const shown = await baton('policy', 'show', ...source, '--cluster', 'c1', '--json')
  expect(shown, shown.errors).toMatchObject(DONE)
  expect(JSON.parse(shown.output)).toMatchObject({ sequence: 1, recordedPolicy: 1 })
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
  const { network, ...ann } = await started([2])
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

test('[RG13, ID3] every node has joined by a token that has expired', async () => {
  const { network, ...ann } = await started([1], { policy: { syncReplicas: 1 } })
  const token = await ann.asOwner('token', 'create', '--site', 'y', '--uses', '2', '--expires', `${JOIN_TOKEN_S}s`)
  const expired = sleep(JOIN_TOKEN_S * 1_000)
  for (const node of ['c1-n2', 'c1-n3'] as NodeId[]) {
    const folder = join(network.folder, node)
    // The node takes this port and the next one.
    const port = (await freePorts(3)).find((one, _, all) => all.includes(one + 1))!
    const at = ['--data', folder, '--node', node, '--host', '127.0.0.1', '--base-port', `${port}`]
    expect(await baton('join', token.output.trim(), ...at)).toMatchObject(DONE)
    const files = { folder, configFile: join(folder, 'baton.toml'), apiAddress: `127.0.0.1:${port + 1}` }
    network.adopt({ ...network.node('c1-n1').files, node, ...files })
    network.start(node)
  }
  await network.whole()
  network.signal('c1-n1', 'SIGTERM')
  await network.ended('c1-n1')
  await ann.restored('c1', { syncSet: expect.arrayContaining(['c1-n2', 'c1-n3']) })
  expect(await ann.asOwner('node', 'revoke', 'c1-n1', '--reason', 'replaced', '--yes')).toMatchObject(DONE)
  await Promise.all([acknowledgedHeight(network, ['c1-n2']), expired])
  await ann.startEmpty()
  await ann.restored('c1', { generation: 1, recovering: false })
  await ann.failOver()
})

test('[RG2, RG13] an emptied founder begins no second chain at an empty control plane, and the chain goes on from its standby', async () => {
  const { network, ...ann } = await started([2])
  await ann.write('paid', 'c1-n1')
  await Promise.all([ann.kill('c1-n2'), ann.empty('c1-n1', PLANE)])
  await ann.start(PLANE, 'c1-n1')
  await ann.decidesNothing('c1-n1')
  expect(await ann.status('c1-n1')).toMatch(/To do: .*c1-n2/s)
  await ann.start('c1-n2')
  await ann.decidesNothing('c1-n1', 'c1-n2')
  await ann.follow('c1-n2', 'baton recovery continue c1')
  await network.whole()
  await acknowledgedHeight(network)
  await network.agreed()
  await ann.reads('paid', 'c1-n1')
  await ann.failOver()
})

test('[RG2, RG13] an emptied founder that reaches an empty control plane before its standby contradicts no vote', async () => {
  const { network, ...ann } = await started([2, 1])
  const load = await SteadyLoad.start(network, { perSecond: 30, nodes: ['c2-n1'] })
  await load.more(30)
  await ann.empty(PLANE, 'c1-n1')
  network.node('c1-n2').freeze()
  await ann.start(PLANE, 'c1-n1')
  await expect.poll(() => network.status('c1-n1'), SOON).toMatchObject({ authority: { connected: true } })
  await sleep(1_000)
  expect(await network.status('c1-n1')).not.toMatchObject({ role: 'master' })
  network.node('c1-n2').thaw()
  await ann.restored('c1', { generation: 1, recovering: false })
  await load.more(30)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})

test('[RG13, RC2] with four members, an emptied master beside an empty control plane needs no operator', async () => {
  const { network, ...ann } = await started([2, 1, 1, 1])
  const load = await SteadyLoad.start(network, { perSecond: 10 })
  await load.more(10)
  await ann.empty(PLANE, 'c1-n1')
  await ann.start(PLANE, 'c1-n1')
  await ann.restored('c1', { generation: 1, recovering: false })
  await network.whole()
  await load.more(10)
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(network.logOf('c1-n2')).not.toContain('"recovery-fallback"')
})

test('[RG13, RC4] the only member loses a disk and the control plane: the master goes on, and one command restores', async () => {
  const { network, ...ann } = await started([3])
  const { master, ordinary } = await rolesIn(network, 'c1')
  await ann.empty(PLANE, ordinary[0]!)
  await ann.start(PLANE, ordinary[0]!)
  await expect.poll(() => ann.explain('c1'), SOON).toContain(`${ordinary[0]} may have been master alone`)
  await ann.write('paid', master)
  await ann.follow(master, 'baton recovery continue c1')
  await ann.restored('c1', { generation: 1, recovering: false })
  await ann.failOver()
  await ann.reads('paid', ordinary[0]!)
})

test('[RG13, RC4] all nodes of a member and the control plane are empty: the other member remembers it, and one command lets it vote', async () => {
  const { network, ...ann } = await started([2, 1])
  const load = await SteadyLoad.start(network, { perSecond: 10, nodes: ['c2-n1'] })
  await load.more(10)
  await ann.empty(PLANE, 'c1-n1', 'c1-n2')
  await ann.start(PLANE, 'c1-n1', 'c1-n2')
  await ann.decidesNothing('c1-n1', 'c1-n2')
  await ann.follow('c2-n1', 'baton recovery continue c1')
  await load.more(10)
  await network.whole()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
})

test('[RG2] a founder waits for its other first node until that node is fenced', async () => {
  const { network, ...ann } = await started([2])
  // These disks look like those of a new network without the file of the first start.
  await ann.empty(PLANE, 'c1-n1', 'c1-n2')
  await ann.start(PLANE, 'c1-n1')
  await expect.poll(() => ann.explain('c1'), SOON).toMatch(/It waits for c1-n2\..*baton fence c1-n2/)
  expect(await operate(network, 'c1', 'fence', 'c1-n2', '--yes')).toMatchObject(DONE)
  await ann.follow('c1-n1', 'baton recovery continue c1')
  await acknowledgedHeight(network, ['c1-n1'])
  await ann.start('c1-n2')
  await ann.failOver()
})

test('[RG13, RC3, RC4] lone masters and the control plane come back empty: stale standbys go on only when operators give the blocks up', async () => {
  const { network, ...ann } = await started([2, 2])
  const [masters, standbys] = [
    ['c1-n1', 'c2-n1'],
    ['c1-n2', 'c2-n2'],
  ]
  const { height } = await ann.write('old', ...masters)
  await network.agreed()
  await ann.kill(...standbys)
  await ann.write('new', ...masters)
  await ann.empty(...masters, PLANE)
  await ann.start(PLANE, ...masters, ...standbys)
  for (const cluster of ['c1', 'c2']) await ann.restored(cluster, { generation: 1 })
  await ann.decidesNothing(...masters, ...standbys)
  const done = await Promise.all(
    ['c1', 'c2'].map((cluster) => ann.follow('c1-n2', `baton recovery continue ${cluster}`)),
  )
  const kept = /Blocks at stake: all after block (\d+).*\nVotes at stake/.exec(done[0]!.errors)
  expect(Number(kept?.[1])).toBeGreaterThanOrEqual(height)
  await acknowledgedHeight(network)
  await network.whole()
  await network.agreed()
  await ann.reads('old', 'c1-n1')
})

test('[RG6, RC4] a lone master is lost: its stale standby adopts the votes that the other member holds', async () => {
  const { network, ...ann } = await started([2, 1])
  const load = await SteadyLoad.start(network, { perSecond: 50, nodes: ['c2-n1'] })
  await ann.kill('c1-n2')
  await ann.restored('c1', { syncSet: ['c1-n1'] })
  await load.more(50)
  // The last votes of the master wait in the socket of the other member, and are in no block.
  network.node('c2-n1').freeze()
  void ann.write('unanswered', 'c1-n1').catch(() => null)
  await sleep(500)
  await ann.empty('c1-n1')
  network.node('c2-n1').thaw()
  await ann.start('c1-n2')
  await ann.follow('c1-n2', 'baton recovery continue c1')
  await load.more(50)
  await ann.start('c1-n1')
  await network.whole()
  expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  expect(network.logOf('c2-n1')).not.toContain('"equivocation"')
})

test('[RG13, RT11] all disks are old, and the node with the later archive starts last: one command goes on with its blocks', async () => {
  const nodes = ['c1-n1', 'c1-n2', 'c1-n3']
  const { network, ...ann } = await started([3], {
    prepare: ({ nodes, folder }) =>
      appendFileSync(nodes[2]!.configFile, `\n[archive]\nfolder = "${folder}/archive"\nevery = "2s"\n`),
  })
  expect(await rolesIn(network, 'c1')).toMatchObject({ ordinary: ['c1-n3'] })
  await ann.write('last night', ...nodes)
  await ann.kill(PLANE)
  for (const node of network.nodes) node.freeze()
  const putBack = ann.copy(PLANE, ...nodes)
  for (const node of network.nodes) node.thaw()
  await ann.start(PLANE)
  const { height } = await ann.write('today', ...nodes)
  const archived = () =>
    acknowledgedHeight(network).then(async () => (await network.status('c1-n3'))?.history?.archived?.to)
  await expect.poll(archived, SOON).toBeGreaterThan(height)
  await putBack()
  await ann.start(PLANE, 'c1-n1', 'c1-n2')
  await ann.decidesNothing('c1-n1', 'c1-n2')
  await ann.start('c1-n3')
  // The archive shows that the logs are stale, but not that it has the last block.
  await ann.follow('c1-n1', 'baton recovery continue c1')
  await acknowledgedHeight(network)
  await network.agreed()
  await ann.reads('today', 'c1-n1')
  // The last file ends with the header of a block that is given up. So it is set aside and written anew, but no transaction in it is lost.
  await expect.poll(() => network.logOf('c1-n3'), SOON).toContain('"archive-given-up"')
  const aside = join(network.files.folder, 'archive', 'given-up-1')
  const lists = readdirSync(aside).filter((name) => name.endsWith('.lost.jsonl'))
  expect(lists.map((name) => readFileSync(join(aside, name), 'utf8'))).toEqual([''])
  await expect.poll(archived, SOON).toBeGreaterThan(height)
})
