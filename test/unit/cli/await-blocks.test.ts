import type { Copy } from '@baton/shared/core/chain/retention/inventory'
import { expect, test } from 'vitest'
import { parseHeights } from '../../../node-runtime/src/cli/give-up.ts'
import { awaitBlocks } from '../../../node-runtime/src/cli/operate/await-blocks.ts'
import type { Tip } from '../../../node-runtime/src/cli/operate/known-sources.ts'
import { heirIn, listen } from '../../../node-runtime/src/cli/operate/recovery-continue.ts'

const RECOVERING = { cluster: 'c1', master: 'c1-n1' }
const tip = (node: string, height: number) => ({ cluster: node.slice(0, 2), node, height })
const inventory = (tips: readonly Tip[], ...folders: readonly Copy[]) => ({
  tips,
  copies: [
    ...tips.map(({ node, height }) => ({ node, kind: 'database', heights: { from: 1, to: height } }) as const),
    ...folders.map((copy) => ({ ...copy, node: 'c1-n2' })),
  ],
})

test.each([
  ['of its cluster', [tip('c1-n2', 900)]],
  ['of another cluster', [tip('c2-n1', 5), tip('c2-n2', 900)]],
])('[RC5] a recovery does not end before its master has the blocks of a node %s', async (_, others) => {
  // A master does not answer while it restarts with a copied state.
  const own = [[tip('c1-n1', 400)], [], [tip('c1-n1', 899)], [tip('c1-n1', 900)]]
  await awaitBlocks(RECOVERING, async () => inventory([...own.shift()!, ...others]))
  expect(own).toEqual([])
  await expect(
    awaitBlocks(RECOVERING, async () => inventory([tip('c1-n1', 400), ...others]), undefined, 1),
  ).rejects.toMatchObject({
    message: expect.stringContaining('up to 900, and c1-n1 stays at block 400: c1 does not vote yet'),
    remedy: expect.stringContaining('--give-up 401-900'),
  })
})

test.each([
  ['does not answer', { heights: null, why: 'it has no file' }, '9-'],
  ['has a gap', { heights: { from: 12, to: 20 } }, '9-20'],
  ['is damaged', { heights: { from: 1, to: 20 }, why: 'a file is damaged' }, '9-20'],
  ['gives the master nothing', { heights: { from: 1, to: 20 } }, '9-20'],
])('[RT10] an archive that %s is given up only with all its heights', async (_, copy, heights) => {
  const ask = async () => inventory([tip('c1-n1', 8)], { kind: 'archive', ...copy })
  const refusal = { remedy: expect.stringMatching(`--give-up ${heights}$`) }
  const tooFew = [undefined, ...['9-19', '10-'].map(parseHeights)]
  await Promise.all(
    tooFew.map((consent) => expect(awaitBlocks(RECOVERING, ask, consent, 1)).rejects.toMatchObject(refusal)),
  )
  await awaitBlocks(RECOVERING, ask, parseHeights(heights), 1)
})

test('[RC5, CLI9] a dry run does not wait for blocks, and refuses what the command would refuse at once', async () => {
  const answers = [inventory([tip('c1-n1', 400), tip('c1-n2', 900)])]
  await awaitBlocks(RECOVERING, async () => answers.shift() ?? expect.unreachable(), undefined, null)
  const withGap = inventory([tip('c1-n1', 8)], { kind: 'archive', heights: { from: 12, to: 20 } })
  await expect(awaitBlocks(RECOVERING, async () => withGap, undefined, null)).rejects.toThrow('at stake')
})

test('[RC5] an unknown height of the master is not enough, and the wait ends with its recovery', async () => {
  const answers = [inventory([tip('c1-n2', 9)]), null]
  await expect(awaitBlocks(RECOVERING, async () => answers[0]!, undefined, 1)).rejects.toThrow(
    'does not tell this machine its height',
  )
  await expect(awaitBlocks(RECOVERING, async () => answers.shift()!)).resolves.toBeUndefined()
})

test('[RC5] a node whose chain may be wrong is chosen only if no other is known to be right, also on a short chain', () => {
  const members = ['c1-n1', 'c1-n2'].map((node) => ({ node, priority: 1, reportAgeMs: 0 }))
  const heir = (...tips: ReturnType<typeof tip>[]) => heirIn({ members, bars: [] } as never, members as never, tips)
  expect([heir(), heir(tip('c1-n1', 1), tip('c1-n2', 2)), heir(tip('c1-n2', 2))]).toEqual(['c1-n1', 'c1-n1', 'c1-n2'])
})

test('[RG6] a node without its log is chosen only if no other has one', () => {
  const members = ['c1-n1', 'c1-n2'].map((node) => ({ node, priority: 1, reportAgeMs: 0 }))
  const heir = (...short: string[]) => heirIn({ members, bars: [] } as never, members as never, [], short as never)
  expect([heir('c1-n1'), heir('c1-n1', 'c1-n2')]).toEqual(['c1-n2', 'c1-n1'])
})

/** An arbiter that answers each question from the next of these moments, and stays at the last one. */
function arbiter(...moments: { master: string; epoch: number; masterHeardMs: number }[]) {
  const next = () => (moments.length > 1 ? moments.shift() : moments[0])!
  return {
    status: async () => ({ state: { syncSet: [], ...next() }, heard: [] }),
    explain: async () => ({ listenedMs: 60_000, ...next() }),
  } as never
}

test('[RG6] a lost master does not count as running because its successor is heard', async () => {
  const lost = { master: 'c1-n1', epoch: 1, masterHeardMs: 9_000 }
  for (const before of [1, 2, 3, 4, 5]) {
    const granted = arbiter(...Array(before).fill(lost), { master: 'c1-n3', epoch: 2, masterHeardMs: 0 })
    expect(await listen(granted, 'c1')).toMatchObject({ alive: 'c1-n3', state: { epoch: 2 } })
  }
})

test('[RG6] a master that has stopped just before the command does not count as running', async () => {
  const after = (masterHeardMs: number) => ({ master: 'c1-n1', epoch: 1, masterHeardMs })
  expect(await listen(arbiter(after(2_000), after(2_000), after(10_000)), 'c1')).toMatchObject({ alive: undefined })
})
