/** SG15: a chain of two validators needs every vote, and the master's host is lost with votes that nobody has. */
import { once } from 'node:events'
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { homeAt, nodeIdOf, peerPortOf } from '../../../node-runtime/src/daemon/engines/cometbft/home.ts'
import { SignedPlaces } from '../../../node-runtime/src/trial/local-network/cometbft/signatures.ts'
import { giveApplications } from '../../support/engines/application.ts'
import { giveHsm } from '../../support/engines/softhsm.ts'
import { threeHosts } from '../../support/engines/three-hosts.ts'

/** The words are those of `signer-trap.ts`. The validators propose in turns. */
const LOSSES = {
  'a proposal': 'proposal',
  'a prevote': 'prevote',
  'a precommit': 'precommit',
  'a proposal and its prevote': 'proposal mute',
  'both votes': 'prevote mute',
  'a precommit and the prevote of the next height': 'proposal precommit mute',
  'a precommit and the proposal of the next height': 'proposal precommit precommit mute',
}

/** Returns a port that leads to `port`, and loses what is sent there while the file exists. */
async function lineTo(port: number, muted: string): Promise<number> {
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1')
    far.on('error', () => near.destroy()).pipe(near)
    near.on('data', (bytes) => existsSync(muted) || far.write(bytes))
    for (const event of ['error', 'close']) near.on(event, () => far.destroy())
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

test.each([
  ['a key file', 0],
  ['shares', 20_000],
  ['an HSM', 100_000],
])(
  '[SG15] with %s and extensions of %i bytes, the successor delivers whatever was signed',
  { timeout: 480_000 },
  async (key, extensionBytes) => {
    onTestFinished(() => void vi.unstubAllEnvs())
    const hosts = await threeHosts(500, 'metro', ['v2'], async (chain, { folder, nodes }) => {
      vi.stubEnv('SIGNER_TRAP', join(folder, 'trap'))
      vi.stubEnv('NODE_OPTIONS', `--import ${join(import.meta.dirname, '../../support/engines/signer-trap.ts')}`)
      if (key === 'an HSM') giveHsm(nodes, join(folder, 'hsm'))
      for (const application of (await giveApplications(chain)).values()) {
        application.extensionBytes = extensionBytes
        onTestFinished(() => application.stop())
      }
      for (const home of chain.homes) {
        chain.configure(home, { pex: false, persistent_peers: '', timeout_propose: '2s' })
        const file = homeAt(home.folder).genesisFile
        const extended = readFileSync(file, 'utf8').replace(/(?<=vote_extensions_enable_height":")0/, '1')
        if (extensionBytes > 0) writeFileSync(file, extended)
      }
      const other = homeAt(chain.home('v2').folder)
      for (const { node, folder } of nodes) {
        const port = await lineTo(Number(peerPortOf(other)), join(folder, 'muted'))
        chain.configure(chain.home(node), { persistent_peers: `${nodeIdOf(other)}@127.0.0.1:${port}` })
        // All prevotes then reach the successor's daemon before it asks for its own.
        if (key === 'a key file') chain.configure(chain.home(node), { timeout_propose: '5s' })
      }
    })
    const { network, chain } = hosts
    onTestFinished(({ task }) => {
      if (task.result?.state === 'fail') for (const { node } of nodes) console.log(network.logOf(node).slice(-5_000))
      return network.stop()
    })
    const [{ nodes }, trap] = [network.files, process.env.SIGNER_TRAP!]
    const signed = new SignedPlaces(
      'c1',
      nodes.map(({ dataFolder }) => dataFolder),
    )
    await hosts.ready()
    if (key === 'shares') await hosts.giveShares()
    for (const [what, steps] of Object.entries(LOSSES)) {
      await hosts.ready()
      await hosts.votes()
      const { name } = await network.master('c1')
      writeFileSync(trap, steps)
      await expect.poll(() => existsSync(trap), { timeout: 30_000, message: what }).toBe(false)
      await hosts.lose(name)
      const lostAt = Date.now()
      const from = await chain.height('v2')
      await expect
        .poll(() => chain.height('v2'), { timeout: 60_000, interval: 200, message: what })
        .toBeGreaterThan(from + 1)
      const helps = nodes
        .flatMap(({ node }) => network.events(node))
        .flatMap(({ event, at }) => (at > lostAt && /^engine-(votes|restarted)/.test(event) ? event : []))
      console.log(`${key}, lost with ${what}: two blocks after ${Date.now() - lostAt} ms`, helps.join())
      signed.look()
      rmSync(join(network.node(name).files.folder, 'muted'), { force: true })
      network.start(name)
    }
    await hosts.votes()
    expect([signed.twice, await chain.evidence('v2', await chain.height('v2'))]).toEqual([[], []])
  },
)

test('[SG15] a precommit that the successor has refused as standby, and the old master has not sent, is in its block', {
  timeout: 180_000,
}, async () => {
  onTestFinished(() => void vi.unstubAllEnvs())
  const hosts = await threeHosts(5_000, 'lan', undefined, async (_, { folder }) => {
    vi.stubEnv('SIGNER_TRAP', join(folder, 'trap'))
    vi.stubEnv('NODE_OPTIONS', `--import ${join(import.meta.dirname, '../../support/engines/signer-trap.ts')}`)
  })
  const { network, chain } = hosts
  onTestFinished(() => network.stop())
  await hosts.ready()
  await hosts.giveShares()
  await hosts.votes()
  const { name } = await network.master('c1')
  writeFileSync(process.env.SIGNER_TRAP!, 'precommit')
  await expect.poll(() => existsSync(process.env.SIGNER_TRAP!), { timeout: 30_000 }).toBe(false)
  // The master is frozen, so its standby refuses until it has taken over.
  const late = () =>
    network.files.nodes.flatMap(({ node }) => network.events(node)).filter(({ event }) => event === 'engine-vote-late')
  const before = late().length
  await expect.poll(() => late().length, { timeout: 30_000 }).toBeGreaterThan(before)
  await hosts.lose(name)
  const height = Math.max(...late().map((event) => Number(event.height)))
  await chain.reaches('v2', height + 1)
  expect((await chain.votes('v2', height - 1, height)).map(({ signed }) => signed.includes('c1'))).toEqual([true, true])
})
