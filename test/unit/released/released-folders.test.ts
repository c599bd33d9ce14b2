import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Hash, Height, Instant, UnixMs } from '@baton/shared/base/ids'
import { decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { openNode } from '@baton/shared/core/node/open'
import { clusterOf, genesisHash } from '@baton/shared/formats/genesis/schema'
import { expect, test } from 'vitest'
import { loadApplication } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { coreConfig } from '../../../node-runtime/src/daemon/core-config.ts'
import { bindSeat } from '../../../node-runtime/src/daemon/host/folder-owner.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { SEAT_FILE } from '../../../node-runtime/src/daemon/store/seat-store.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { loadIdentity } from '../../../node-runtime/src/setup/identity/load-identity.ts'
import { RELEASED, trustAt, unpackReleased } from '../../support/released/folders.ts'
import { openSeatStore } from '../../support/seat-store.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const FOLDERS = RELEASED.map((held) => [held.version, held.node, held] as const)

test.each(FOLDERS)(
  '[EL6] the data that version %s stored as %s is opened completely and bound to its owner',
  async (_, _node, held) => {
    const config = unpackReleased(held, temporaryFolder())
    const { dataFolder: folder, genesis, cluster, node } = config
    const owner = { network: genesis.network, genesis: genesisHash(sha256, genesis), cluster, node }
    // The second start opens what the first one has written.
    for (const start of ['first', 'second']) {
      const store = openSqliteStore({ folder })
      // 0.1.0 did not store the owner.
      expect(store.owner(), start).toEqual(start === 'first' && held.version === '0.1.0' ? null : owner)
      const { chain, origin } = openChain(config, await loadApplication(config), store)
      expect(store.owner()).toEqual(owner)
      const { tip } = chain
      expect(tip).toMatchObject({ height: held.height, hash: held.hash, result: held.result })
      const stored = store.load()
      const last = stored.entries.at(-1) ?? stored.base
      expect({ own: stored.own, log: { index: last.index, hash: last.hash } }).toEqual({ own: held.own, log: held.log })
      let previous: Hash = origin.members.genesis
      for (let height = 1; height <= tip.height; height += 1) {
        const block = decodeStoredBlock(sha256, store.block(height as Height)!.bytes)
        if (!block.ok) throw new Error(`block ${height}: ${block.why}`)
        expect(block.value.header.previous).toBe(previous)
        previous = block.value.hash
      }
      expect(previous).toBe(held.hash)
      expect(openNode(coreConfig(config, trustAt(config)), stored, chain, sha256, 0 as Instant).log.resync).toBeNull()

      const isArbiterNode = clusterOf(genesis, cluster)?.arbiter !== undefined
      expect(existsSync(join(folder, SEAT_FILE))).toBe(isArbiterNode)
      if (isArbiterNode) {
        const seat = openSeatStore({ folder, injectFsyncMs: 0, onCommit: () => {} })
        bindSeat(seat, config)
        expect(seat.owner()).toEqual(owner)
        expect(seat.load().accepted?.value.registry).toMatchObject({ cluster, epoch: held.own.token.epoch })
        seat.close()
      }
      store.close()
    }
  },
)

test.each(FOLDERS)(
  '[ID2] the key and the certificates that version %s made for %s are accepted',
  async (_, node, held) => {
    const config = unpackReleased(held, temporaryFolder())
    const stored = readFileSync(config.certificateFile.replace(/jws$/, 'x509.pem'), 'utf8')
    const { certificate, tls } = await loadIdentity(
      { ...config, genesis: trustAt(config) },
      Date.parse(config.genesis.createdAt) as UnixMs,
    )
    expect(certificate).toMatchObject({ network: config.genesis.network, node })
    expect(tls.cert).toBe(stored)
  },
)
