import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Height, Jws } from '@baton/shared/base/ids'
import { beforeEach, expect, test, vi } from 'vitest'
import { EarlierBlocks } from '../../../node-runtime/src/daemon/chain/archive/earlier-blocks.ts'
import { inTurn } from '../../../node-runtime/src/daemon/chain/archive/in-turn.ts'
import { useLimits } from '../../support/limits.ts'
import { provenChangesOf } from '../../support/samples/signed-chain.ts'
import { SignedConsortium } from '../members/signed-consortium.ts'
import { archiveAll, changeByte, filesIn, genesis, portsOf } from './archived.ts'
import { changingChain, dropSome, freshFolder } from './long-chain.ts'

const SLOWLY = { timeout: 120_000 }

beforeEach(() => useLimits({ blocksKept: 2, statePageBytes: 4_000 }))

async function afterDropping(network: SignedConsortium, notices: readonly Jws[] = []) {
  const [folder, failed] = [freshFolder(), vi.fn()]
  await archiveAll(portsOf(network, folder))
  while (dropSome(network.store, network.chain, { excessBytes: 1e9 }) > 0);
  const earlier = new EarlierBlocks({ folder, genesis, reader: network.store, notices: () => notices, failed })
  return { folder, failed, earlier }
}

test('[AR9] a node finds a transaction whose height it has forgotten, and serves nothing damaged', SLOWLY, async () => {
  const { network, payment, late } = await changingChain(genesis)
  const { folder, failed, earlier } = await afterDropping(network)
  changeByte(filesIn(folder)[1]!, 200)
  const heightOf = (id: typeof late) => earlier.transaction(id).then((found) => found?.height ?? null)
  await expect.poll(() => Promise.all([payment, late, sha256()].map(heightOf)), SLOWLY).toEqual([3, 20, null])
  const refusal = await earlier.blocksFrom(9 as Height).catch((error: unknown) => error)
  expect(refusal).toMatchObject({ code: 'NOT_HERE', message: expect.not.stringContaining(folder) })
  expect(failed).toHaveBeenLastCalledWith(expect.stringContaining('the blocks 9 to'))

  const hanging = Promise.withResolvers<void>()
  const holding = inTurn(folder, () => hanging.promise)
  await expect(earlier.blocksFrom(17 as Height, 10)).rejects.toMatchObject({ code: 'NOT_HERE' })
  hanging.resolve()
  await holding
})

test('[AR9] a node serves a block that it has archived and dropped just after its last read', SLOWLY, async () => {
  const network = new SignedConsortium(genesis, freshFolder())
  for (let block = 0; block < 9; block++) await network.put(`${block}`)
  const { folder, earlier } = await afterDropping(network)
  using _ = vi.spyOn(performance, 'now').mockReturnValue(0)
  await earlier.blocksFrom(1 as Height, 60_000)
  for (let block = 9; block < 27; block++) await network.put(`${block}`)
  await archiveAll(portsOf(network, folder))
  while (dropSome(network.store, network.chain, { excessBytes: 1e9 }) > 0);
  expect((await earlier.blocksFrom(12 as Height, 60_000))[0]!.block.header.height).toBe(12)
  network.store.close()
})

test('[AR9, RC5] a node serves no archived block that it knows to be given up', SLOWLY, async () => {
  const network = new SignedConsortium(genesis, freshFolder())
  for (let block = 0; block < 9; block++) await network.put(`${block}`)
  const { failed, earlier } = await afterDropping(network, [
    await provenChangesOf(genesis).continueFrom(3, { epoch: 2 }),
  ])
  await expect(earlier.blocksFrom(5 as Height, 60_000)).rejects.toMatchObject({ code: 'NOT_HERE' })
  expect(failed).toHaveBeenLastCalledWith(expect.stringContaining('is rolled back'))
  network.store.close()
})
