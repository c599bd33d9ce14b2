/** Three scenes in which one node of c1, a cluster of three, starts from a stale disk while the node that knows better is out of its reach. */
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { killEngine } from '../../../node-runtime/src/trial/local-network/cometbft/chain.ts'
import type { E2eNetwork } from './network.ts'
import { rolesIn } from './roles.ts'
import { CONTROL_PLANE, type Wiring } from './wiring.ts'

/** How long a node with a stale disk gets to do harm. Longer than every wait of the preset `metro` after which a node acts on silence. */
const ALONE_MS = 3_000
const LINKED = { timeout: 60_000 }
/** Not copied or put back: the checker's evidence, and the id of a process. */
const KEPT = /^(votes\..*|engine\.pid)$/

export interface Stage {
  readonly network: E2eNetwork
  readonly wiring: Wiring
  /** Waits until the cluster has promised more through this node, which is master. */
  promises(node: string): Promise<unknown>
  /** Between the engines, if there are any. An engine keeps its disk: it may have the only copy of a block. Its wires keep it behind instead. */
  readonly engineWiring?: Wiring
}

/** Each scene leaves all nodes running and all wires mended. */
export const SCENES = {
  async 'a standby starts from a stale disk while its master is cut off'(stage: Stage) {
    const { network, wiring } = stage
    const { master, standby, ordinary } = await withoutWitnesses(stage)
    const putBack = snapshot(network, standby)
    await stage.promises(master)
    wiring.cut(master)
    await putBack()
    wiring.mend(standby, CONTROL_PLANE)
    await startAlone(network, standby)
    mendAll(stage)
    network.start(ordinary)
  },

  async 'a master starts from a stale disk while its standby reboots'(stage: Stage) {
    const { network } = stage
    const { master, standby, ordinary } = await withoutWitnesses(stage)
    const putBack = snapshot(network, master)
    await stage.promises(master)
    await Promise.all([kill(network, standby), putBack()])
    mendAll(stage)
    await startAlone(network, master)
    for (const node of [standby, ordinary]) network.start(node)
  },

  async 'a standby that has taken over is put back to before its grant, and meets only the old master'(stage: Stage) {
    const { network, wiring } = stage
    const { master, standby, epoch } = await rolesIn(network, 'c1')
    await stage.promises(master)
    wiring.cut(master)
    const putBack = snapshot(network, standby)
    expect(await network.master('c1', epoch + 1)).toMatchObject({ name: standby })
    await expect.poll(async () => (await network.status(standby))?.syncSet.length, LINKED).toBe(2)
    // Until now, the engine of the old master could hand over its last block.
    await stage.promises(standby)
    stage.engineWiring?.cut(master)
    await stage.promises(standby)
    wiring.cut(standby)
    await putBack()
    wiring.mend(standby, master)
    network.start(standby)
    await expect.poll(async () => (await network.status(standby))?.peers.connected, LINKED).toBe(1)
    await sleep(ALONE_MS)
    mendAll(stage)
  },
}

/** From now on, only the sync set learns what the master promises. */
async function withoutWitnesses(stage: Stage) {
  const { master, standby, ordinary } = await rolesIn(stage.network, 'c1')
  await kill(stage.network, ordinary[0]!)
  for (const node of [master, standby]) stage.wiring.cut(node, CONTROL_PLANE)
  stage.engineWiring?.cut(master)
  return { master, standby, ordinary: ordinary[0]! }
}

async function startAlone(network: E2eNetwork, node: string): Promise<void> {
  network.start(node)
  await expect.poll(async () => (await network.status(node))?.authority.connected, LINKED).toBe(true)
  await sleep(ALONE_MS)
}

function mendAll({ wiring, engineWiring }: Stage): void {
  wiring.mend()
  engineWiring?.mend()
}

async function kill(network: E2eNetwork, node: string): Promise<void> {
  await network.node(node).kill()
  killEngine(network.node(node).files.dataFolder)
}

/** Copies the data folder of a running node. The returned function kills the node, and puts the copy back. */
function snapshot(network: E2eNetwork, node: string): () => Promise<void> {
  const { dataFolder } = network.node(node).files
  const copy = mkdtempSync(join(network.folder, 'copy-'))
  const filter = (path: string) => !KEPT.test(basename(path)) && !statSync(path).isSocket()
  network.node(node).freeze()
  cpSync(dataFolder, copy, { recursive: true, filter })
  network.node(node).thaw()
  return async () => {
    await kill(network, node)
    for (const name of readdirSync(dataFolder))
      if (!KEPT.test(name)) rmSync(join(dataFolder, name), { recursive: true })
    cpSync(copy, dataFolder, { recursive: true })
  }
}
