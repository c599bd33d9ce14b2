/** Small signed chains in real folders. */

import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import { DATABASE_FILE } from '../../../node-runtime/src/daemon/store/schema.ts'
import { writeManifest } from '../../../node-runtime/src/operator/backup/manifest.ts'
import { LOCK_FILE } from '../../../node-runtime/src/platform/files/folder-lock.ts'
import { useLimits } from '../../support/limits.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { C1, SignedConsortium } from '../members/signed-consortium.ts'
import { dropSome } from '../retention/long-chain.ts'

export const GENESIS = await signedGenesis(4)

export interface Shape {
  readonly from?: number
  readonly to?: number
  /** The first block that differs from the usual chain. */
  readonly forkAt?: number
  /** The one that its folder is bound to. */
  readonly genesis?: Genesis
}

/** Its store stays open. */
export async function chainIn(folder: string, { from = 1, to = 1, forkAt }: Shape = {}) {
  const network = new SignedConsortium(GENESIS, folder)
  for (let height = 1; height <= to; height++) await (height === forkAt ? network.put('other') : network.decide())
  network.store.flush()
  useLimits({ blocksKept: 2 })
  while (from > 1 && dropSome(network.store, network.chain, { excessBytes: 1e9, needed: from }) > 0);
  return network
}

/** Unlike a real one, it counts as having its whole log. */
export async function writeBackup(folder: string, shape: Shape = {}): Promise<void> {
  const { store, chain } = await chainIn(folder, shape)
  const { genesis = GENESIS } = shape
  store.bind({ network: genesis.network, genesis: genesisHash(sha256, genesis), cluster: C1, node: 'c1-n1' as never })
  store.close()
  rmSync(join(folder, LOCK_FILE))
  await writeManifest(folder, { node: null, height: chain.tip.height, time: new Date().toISOString() }, [DATABASE_FILE])
}
