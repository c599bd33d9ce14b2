/** What a node stores from 0.6.0 on: the view and the promise for a restore of its registry, and what a repair of a wrong result leaves. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, Instant } from '@baton/shared/base/ids'
import { openNode } from '@baton/shared/core/node/open'
import { shownBy } from '@baton/shared/core/node/restart/registry-memory'
import { verifyOffer } from '@baton/shared/trust/registry-memory'
import { describe, expect, onTestFinished, test } from 'vitest'
import { loadApplication } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { StoredCopy } from '../../../node-runtime/src/daemon/chain/copies/stored-copy.ts'
import { coreConfig } from '../../../node-runtime/src/daemon/core-config.ts'
import { openChain } from '../../../node-runtime/src/daemon/host/open-chain.ts'
import { repairedAt, settleAsides, wrongDatabases } from '../../../node-runtime/src/daemon/store/set-aside.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { VERSION } from '../../../node-runtime/src/platform/program/version.ts'
import { trustAt, unpackPart, unpackReleased, WITH_REPAIRS } from '../../support/released/folders.ts'
import { askKeptAuthority } from '../../support/released/kept-authority.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

describe.each(WITH_REPAIRS)('version $version', { timeout: 60_000 }, (release) => {
  const { wrongAt, evidence, promised, view } = release.repaired
  const unpackNode = () => unpackReleased({ ...release, node: 'repaired/c1-n2' }, temporaryFolder())

  function openStore(folder: string) {
    const store = openSqliteStore({ folder })
    onTestFinished(() => store.close())
    return store
  }

  test('[RG13] its node shows the stored view and promise, and the promise verifies', async () => {
    expect(view).toMatchObject({ generation: 1, pause: { why: 'a test' } })
    expect('resumed' in view).toBe(release.version === '0.6.0')
    const config = unpackNode()
    const [store, trust] = [openStore(config.dataFolder), trustAt(config)]
    const { chain } = openChain(config, await loadApplication(config), store)
    const { memory } = shownBy(openNode(coreConfig(config, trust), store.load(), chain, sha256, 0 as Instant))
    expect([memory?.promised, memory?.view]).toEqual([promised.statement, view])
    expect(await verifyOffer(trust, config.cluster, promised.statement)).toEqual({ ok: true, value: promised })
  })

  test('[RG13] its restored control plane has the promised generation', async () => {
    const folder = unpackPart(release, 'repaired/authority', temporaryFolder())
    const { state } = (await askKeptAuthority(folder, 'clusters/c1')) as { state: object }
    expect(state).toMatchObject({ frozen: null, generation: promised.offer.generation, syncSet: view.syncSet })
  })

  test('[GU8] the evidence of its repair stays, and has the wrong result', () => {
    const { dataFolder } = unpackNode()
    settleAsides(dataFolder)
    expect(wrongDatabases(dataFolder)).toEqual([join(dataFolder, evidence)])
    using kept = new StoredCopy(join(dataFolder, evidence))
    const [wrong, repaired] = [kept.view, openStore(dataFolder)].map((one) => one.block(wrongAt as Height)!)
    expect(wrong!.hash).toBe(repaired!.hash)
    expect(wrong!.result).not.toBe(repaired!.result)
  })

  test('[GU8] its repair delays another one only under the same versions of Baton and Node', () => {
    const { dataFolder } = unpackNode()
    const file = join(dataFolder, 'repaired')
    const program = readFileSync(file, 'utf8')
    expect(program).toContain(`Baton ${release.version},`)
    // A release is added here before the next version is set.
    const isPresent = release.version === VERSION
    const isSameNode = program.includes(`Node ${process.version},`)
    expect(repairedAt(dataFolder)).toBe(isPresent && isSameNode ? statSync(file).mtimeMs : 0)
  })
})
