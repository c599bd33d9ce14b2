/** `baton verify` on a chain whose members have replaced the module of their application. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { loadModule } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { install } from '../../../node-runtime/src/daemon/chain/application/module-folder.ts'
import { verifyFolder } from '../../../node-runtime/src/operator/backup/verify-folder.ts'
import { CLUSTERS, ownerOf, signedGenesis } from '../../support/samples/signed-chain.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'

/** Its receipts have its number. */
function moduleOf(number: number) {
  const create = `({ builtIn }) => Object.assign(builtIn(), { execute: () => ({ ok: true, writes: [], data: ${number} }) })`
  const bytes = Buffer.from(`export default { interface: 1, create: ${create} }`)
  return { file: `${number}.mjs`, hash: sha256(bytes), bytes }
}

test('[BK8, LE38] verify executes each block by the module of its height, and runs modules only when it is told to', async () => {
  const [first, second] = [moduleOf(1), moduleOf(2)]
  const genesis = { ...(await signedGenesis()), rules: 4 as const, module: first.hash }
  const folder = temporaryFolder()
  const chain = new SignedConsortium(genesis, folder)
  const vote = { kind: 'vote-application', module: second.hash, from: 4 as Height } as const
  const votes = await Promise.all(CLUSTERS.slice(1).map(async (one) => chain.transaction(await ownerOf(one), vote)))
  Object.assign(chain.origin, { application: await loadModule(first, genesis) })
  await chain.decide(...votes)
  for (const key of ['a', 'b']) await chain.put(key)
  Object.assign(chain.origin, { application: await loadModule(second, genesis) })
  for (const key of ['c', 'd']) await chain.put(key)
  chain.store.commit()
  chain.store.close()
  for (const module of [first, second]) install(folder, module)

  const verify = (execute: boolean) => verifyFolder(folder, { genesis, execute, progress: () => {} })
  expect((await verify(false)).stateProof).toEqual({
    kind: 'none',
    why: expect.stringContaining('only with --execute'),
  })
  expect(await verify(true)).toMatchObject({ height: 5, stateProof: { kind: 'execution' } })
  rmSync(join(folder, 'applications', `${second.hash}.mjs`))
  await expect(verify(true)).rejects.toThrow(`need the module ${second.hash}`)
}, 60_000)
