import { expect, test } from 'vitest'
import { awaitBlocks } from '../../../node-runtime/src/cli/operate/await-blocks.ts'
import { heirIn } from '../../../node-runtime/src/cli/operate/continue-without.ts'

const RECOVERING = { cluster: 'c1', master: 'c1-n1' }
const tip = (node: string, height: number) => ({
  cluster: node.slice(0, 2),
  node,
  height,
  isMaster: node.endsWith('n1'),
})

test.each([
  ['of its cluster', [tip('c1-n2', 900)]],
  ['of another cluster with a master', [tip('c2-n1', 5), tip('c2-n2', 900)]],
])('[RC5] a recovery does not end before its master has the blocks of a node %s', async (_, others) => {
  // A master does not answer while it restarts with a copied state.
  const own = [[tip('c1-n1', 400)], [], [tip('c1-n1', 899)], [tip('c1-n1', 900)]]
  await awaitBlocks(RECOVERING, async () => [...own.shift()!, ...others])
  expect(own).toEqual([])
  await expect(awaitBlocks(RECOVERING, async () => [tip('c1-n1', 400), ...others], 1)).rejects.toMatchObject({
    message: expect.stringContaining('up to 900, and c1-n1 stays at block 400: c1 does not vote yet'),
    remedy: expect.stringContaining('baton recovery end c1'),
  })
})

test('[RC5] it does not wait for a cluster without a master, which gives no blocks', async () => {
  await expect(awaitBlocks(RECOVERING, async () => [tip('c1-n1', 8), tip('c2-n2', 9)], 1)).resolves.toBeUndefined()
})

test('[RC5] an unknown height of the master is not enough, and the wait ends with its recovery', async () => {
  const answers = [[tip('c1-n2', 9)], null]
  await expect(awaitBlocks(RECOVERING, async () => answers[0]!, 1)).rejects.toThrow(
    'does not tell this machine its height',
  )
  await expect(awaitBlocks(RECOVERING, async () => answers.shift()!)).resolves.toBeUndefined()
})

test('[RC5] a node whose chain may be wrong is chosen only if no other is known to be right, also on a short chain', () => {
  const members = ['c1-n1', 'c1-n2'].map((node) => ({ node, priority: 1, reportAgeMs: 0 }))
  const heir = (...tips: ReturnType<typeof tip>[]) => heirIn({ members, bars: [] } as never, members as never, tips)
  expect([heir(), heir(tip('c1-n1', 1), tip('c1-n2', 2)), heir(tip('c1-n2', 2))]).toEqual(['c1-n1', 'c1-n1', 'c1-n2'])
})
