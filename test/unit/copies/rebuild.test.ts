/** `baton rebuild` on a node with the blocks 1 to 4, beside a peer whose answers the test gives. */

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { parseHeights } from '../../../node-runtime/src/cli/give-up.ts'
import { rebuild } from '../../../node-runtime/src/cli/run/rebuild.ts'
import { COPY_PATH } from '../../../node-runtime/src/daemon/chain/copies/for-commands.ts'
import { configBeforeStart } from '../../../node-runtime/src/daemon/load-config.ts'
import { DATABASE_FILE } from '../../../node-runtime/src/daemon/store/schema.ts'
import { addressesOfPorts } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { loadIdentity } from '../../../node-runtime/src/setup/identity/load-identity.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { freshFolder } from '../retention/long-chain.ts'
import { chainIn, type Shape, writeBackup } from './stored.ts'

async function beside(
  peer: (Shape & { readonly hasLog?: boolean; readonly drops?: true; readonly overruled?: object }) | null,
) {
  const { to = 5 } = peer ?? {}
  const { nodes, genesis } = await createNetwork({
    network: 'trade',
    out: join(freshFolder(), 'network'),
    clusters: planLayout({ layout: 'custom', clusters: ['c1'], sites: ['x', 'y'], nodesPerCluster: 2 }),
    addressOf: addressesOfPorts(await freePorts(4)),
    authorityUrl: 'http://127.0.0.1:1',
    preset: 'lan',
  })
  const [{ dataFolder, configFile }, its] = [nodes[0]!, configBeforeStart(nodes[1]!.configFile)]
  await writeBackup(dataFolder, { to: 4, genesis })
  const { store } = await chainIn(freshFolder(), { ...peer, from: 1, to })
  const { tls } = await loadIdentity(its, Date.now() as never)
  const server = createServer(tls, ({ url }, response) => {
    const hash = store.block(Number(url!.slice(COPY_PATH.length)) as never)?.hash ?? null
    const usual = { archived: null, drops: false, hasLog: true, continuations: [], overruled: null }
    response.end(JSON.stringify(peer && { ...usual, ...peer, heights: { from: peer.from ?? 1, to }, hash }))
  })
  await once(server.listen(its.listen.peer), 'listening')
  const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => {
    printed.mockRestore()
    server.close()
    store.close()
  })
  /** The heights that it asks for, or `done`. */
  const run = (heights?: string) =>
    rebuild({ config: configFile, yes: true, ...(heights && { giveUp: parseHeights(heights) }) }).then(
      () => 'done',
      (error) => /--give-up (\S+)$/.exec(error.remedy)?.[1] ?? error,
    )
  return { run, dataFolder }
}

const ORDERED = { forkAt: 4, overruled: { generation: 0, epoch: 2 } }

test.each([
  ['has everything', {}],
  ['has left the last block by order', ORDERED],
])('[RT10, RC6] a rebuild asks nothing if the peer %s', async (_, peer) => {
  expect(await (await beside(peer)).run()).toBe('done')
})

test.each([
  ['is silent', null, '1-5'],
  ['is behind', { to: 2 }, '3-4'],
  ['has dropped old blocks', { from: 3 }, '1-2'],
  ['has no log', { hasLog: false }, '5-5'],
  ['has forked', { forkAt: 3 }, '3-4'],
  ['has left the last block by order, and has dropped old ones', { ...ORDERED, from: 3 }, '1-2'],
])('[RT10] a rebuild needs a consent that names the heights if the peer %s', async (_, peer, heights) => {
  const { run } = await beside(peer)
  expect([await run(), await run('2-3'), await run(heights)]).toEqual([heights, heights, 'done'])
})

test.each([null, { to: 1, hasLog: false }])(
  '[RT10] a database that cannot be read may have any block, beside the peer %j',
  async (peer) => {
    const { run, dataFolder } = await beside(peer)
    writeFileSync(join(dataFolder, DATABASE_FILE), 'damaged')
    expect([await run(), await run('1-')]).toEqual(['1-', 'done'])
  },
)

test.each([{}, ORDERED])('[RT10] the printed consent still works after the peer %j has dropped more', async (more) => {
  const peer = { ...more, drops: true as const, from: 2 }
  const { run } = await beside(peer)
  const printed = await run()
  peer.from = 3
  expect([printed, await run('1-1'), await run(printed)]).toEqual(['1-4', '1-4', 'done'])
})
