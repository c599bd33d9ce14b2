import { readdirSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { Joined } from '../../../node-runtime/src/operator/network/join.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { NOTHING_WRONG, SteadyLoad } from '../../support/e2e/load.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { operate } from '../../support/e2e/operator.ts'
import { runBaton } from '../../unit/cli/run-baton.ts'

const PER_SECOND = 40
const STEP_MS_MAX = 45_000
const FRESH = 'c2-n3'

/** The node joins the second cluster. The nodes of the first have lower names, so they must learn its address to dial it. */
describe('a node that joins a running network', () => {
  let network: E2eNetwork
  let token = ''
  beforeAll(async () => {
    network = await E2eNetwork.start({ clusters: [2, 2], preset: 'metro' })
  })
  afterAll(() => network?.stop())

  const signed = () => ['--genesis', network.files.genesisFile, '--owner-key', network.files.owners[1]!.keyFile]
  const authority = () => ['--authority-url', network.authorityUrl]

  async function baton<T>(...args: readonly string[]): Promise<T> {
    const { status, stdout, stderr } = await runBaton([...args, '--json'])
    if (status !== 0) throw new Error(stderr)
    return JSON.parse(stdout) as T
  }

  async function joinAs(node: string, folder: string, port: number): Promise<Joined> {
    const at = ['--host', '127.0.0.1', '--base-port', String(port)]
    return baton('join', token, '--data', folder, '--node', node, ...at)
  }

  test('[ID1, ID2, ID3] a new host joins under load, catches up, and is added to the sync set', async () => {
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND })
    await load.more(PER_SECOND)
    const limits = ['--cluster', 'c2', '--site', 'x', '--uses', '1', '--expires', '10m']
    token = (await baton<{ token: string }>('token', 'create', ...limits, ...signed(), ...authority())).token
    const folder = join(network.folder, 'fresh')
    // The kernel assigns ports of one parity first, so the next port is free too.
    const [port] = (await freePorts(1)) as [number]
    const joined = await joinAs(FRESH, folder, port)
    expect(joined).toMatchObject({ node: FRESH, cluster: 'c2', site: 'x', usesLeft: 0 })
    expect(statSync(join(folder, 'node.key.json')).mode & 0o777).toBe(0o600)

    // As after a crash before the configuration was written: the same key and certificate, without a second use of the token.
    rmSync(join(folder, 'baton.toml'))
    expect(await joinAs(FRESH, folder, port)).toEqual(joined)
    await expect(joinAs('c2-n4', join(network.folder, 'second'), port)).rejects.toThrow('TOKEN_USED_UP')
    expect(readdirSync(join(network.folder, 'second'))).not.toContain('baton.toml')

    network.adopt({
      node: FRESH as never,
      cluster: 'c2' as never,
      site: joined.site,
      founder: false,
      folder,
      configFile: joined.configFile,
      keyFile: join(folder, 'node.key.json'),
      certificateFile: join(folder, 'node.certificate.jws'),
      dataFolder: join(folder, 'data'),
      peerAddress: `127.0.0.1:${port}`,
      apiAddress: `127.0.0.1:${port + 1}`,
    })
    network.start(FRESH)
    await network.whole()
    await waitFor('links with every node, of both clusters', STEP_MS_MAX, async () => {
      const status = await network.status(FRESH)
      return status?.peers.connected === 4 && status.electable
    })
    const { name: master } = await network.master('c2')
    const standby = master === 'c2-n1' ? 'c2-n2' : 'c2-n1'
    await network.node(standby).kill()
    await waitFor('the fresh node to enter the sync set', STEP_MS_MAX, async () => {
      return (await network.status(FRESH))?.syncSet.includes(FRESH as never)
    })
    await load.more(PER_SECOND)
    network.start(standby)
    await network.whole()
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
    expect(load.failures).toEqual([])
  })

  test('[ID3, NW1] the new node is elected, and the other cluster accepts its votes with a certificate chain that is new to it', async () => {
    const before = await network.master('c2')
    const others = ['c2-n1', 'c2-n2'].filter((name) => name !== before.name)
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND, nodes: ['c1-n1', 'c1-n2'] })
    for (const name of others) await network.node(name).kill()
    await waitFor('the fresh node to be the only standby', STEP_MS_MAX, async () => {
      const set = (await network.status(before.name))?.syncSet ?? []
      return set.length === 2 && set.includes(FRESH as never)
    })
    if (before.name !== FRESH) await network.node(before.name).kill()
    const after = await network.master('c2', before.epoch + 1)
    expect(after.name).toBe(FRESH)
    await load.more(2 * PER_SECOND)
    for (const name of ['c2-n1', 'c2-n2']) network.start(name)
    await network.whole()
    expect(await load.judge()).toMatchObject(NOTHING_WRONG)
  })

  test('[ID8, RG9] its owner revokes the new node while it is master: it is replaced and can no longer connect', async () => {
    const before = await network.master('c2')
    expect(before.name).toBe(FRESH)
    await baton('node', 'revoke', FRESH, '--cluster', 'c2', '--reason', 'a test', '--yes', ...signed(), ...authority())
    const after = await network.master('c2', before.epoch + 1)
    expect(after.name).not.toBe(FRESH)
    await waitFor('its links to end', STEP_MS_MAX, async () => (await network.status(FRESH))?.peers.connected === 0)
    const refused = () =>
      network.events('c1-n1').filter(({ event, peer }) => event === 'link-refused' && peer === FRESH)
    await waitFor('a refusal that says why', STEP_MS_MAX, () => refused().some(({ reason }) => reason === 'revoked'))
    const { output } = await operate(network, 'c2', 'node', 'list', '--genesis', network.files.genesisFile)
    expect(output).toMatch(new RegExp(`${FRESH} .* revoked`))
    await network.node(FRESH).kill()
  })

  test('[ID2, RG2] a master that returns with another key claims again, and its votes count under that key', async () => {
    const before = await network.master('c1')
    const other = before.name === 'c1-n1' ? 'c1-n2' : 'c1-n1'
    const { configFile, certificateFile } = network.node(before.name).files
    const owner = ['--genesis', network.files.genesisFile, '--owner-key', network.files.owners[0]!.keyFile]
    const { publicKey } = await baton<{ publicKey: string }>('key', 'rotate', '--config', configFile)
    const next = join(network.folder, 'next.jws')
    await baton('node', 'certify', '--certificate', certificateFile, '--key', publicKey, '--out', next, ...owner)
    // Killed, not stopped: it has not resigned, and finds its required set on disk.
    await network.node(other).kill()
    await network.node(before.name).kill()
    await baton('key', 'install', '--config', configFile, '--certificate', next)
    network.start(before.name)
    const after = await network.master('c1', before.epoch + 1)
    expect(after.name).toBe(before.name)
    // The master recovers, and the log of the other node ends that (RC3).
    network.start(other)
    const load = await SteadyLoad.start(network, { perSecond: PER_SECOND, nodes: [before.name] })
    await load.more(PER_SECOND)
    await waitFor('the other node to be its standby', STEP_MS_MAX, async () => {
      return (await network.status(before.name))?.syncSet.includes(other as never)
    })
    const list = ['node', 'list', '--cluster', 'c1', '--json', '--genesis', network.files.genesisFile]
    const nodes = await operate(network, 'c1', ...list)
    expect(nodes.output).toContain(publicKey)
    expect(load.failures).toEqual([])
    await load.stop()
  })
})
