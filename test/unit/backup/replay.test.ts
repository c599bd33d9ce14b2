import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openReadOnlyChain } from '../../../node-runtime/src/daemon/store/read-only-chain.ts'
import { executeAgain } from '../../../node-runtime/src/operator/application/replay.ts'
import { signedGenesis } from '../../support/samples/signed-chain.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'

test('[BK3] a replay commits each block, so that its store can end a full segment', async () => {
  const [genesis, scratch] = [await signedGenesis(3), temporaryFolder()]
  const network = new SignedConsortium(genesis, temporaryFolder())
  const { store: source, origin } = network
  onTestFinished(() => source.close())
  for (const key of ['a', 'b', 'c']) await network.put(key)
  const tips: number[] = []
  async function progress(): Promise<void> {
    using committed = openReadOnlyChain(join(scratch, readdirSync(scratch)[0]!))
    committed.catchUp()
    tips.push(committed.tip())
  }
  const applications = { application: origin.application, next: () => origin.application }
  expect(await executeAgain({ genesis, source, scratch, progress }, applications, source.tip())).toBeNull()
  expect(tips).toEqual([1, 2, 3])
})
