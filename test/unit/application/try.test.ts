/** What `baton application try` does with the blocks of a node. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { loadModule } from '../../../node-runtime/src/daemon/chain/application/load.ts'
import { readModuleFile } from '../../../node-runtime/src/daemon/chain/application/module-file.ts'
import { replay } from '../../../node-runtime/src/operator/application/replay.ts'
import { restartsOf } from '../../../node-runtime/src/operator/application/restarts.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { freshFolder } from '../retention/long-chain.ts'

test('[LE55] a trial over the latest blocks names the transaction that a restart of the module changes', async () => {
  const [genesis, scratch] = [await signedGenesis(4), freshFolder()]
  const network = new SignedConsortium(genesis, freshFolder())
  onTestFinished(() => network.store.close())
  await network.put('first')
  const second = await network.put('second')
  const file = join(scratch, 'counts.mjs')
  writeFileSync(
    file,
    `let hasRun = false
    export default { interface: 1, create({ builtIn }) {
      const ledger = builtIn()
      const execute = (...given) => (hasRun ? ledger.execute(...given) : ((hasRun = true), { ok: true, writes: [] }))
      return Object.assign(builtIn(), { execute })
    } }`,
  )
  const load = () => loadModule(readModuleFile(file), genesis)
  const { application } = network.origin
  const { shown } = await replay({
    ...{ genesis, scratch, source: network.store, blocks: 10, progress: async () => {} },
    applications: { application, next: () => application },
    tried: await load(),
    restarted: await restartsOf(load),
  })
  expect(shown.at(-1)).toMatchObject({
    transaction: second,
    differences: expect.arrayContaining([expect.stringContaining('keeps state outside its view')]),
  })
}, 60_000)
