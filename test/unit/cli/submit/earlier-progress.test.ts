/** Progress files of versions 0.1.0 and 0.2.0. `test/unit/released` continues one that the released program has written. */
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import type { RulesVersion } from '@baton/shared/core/chain/execution/rules-votes'
import { expect, onTestFinished, test } from 'vitest'
import { transactionFor } from '../../../../node-runtime/src/client/chain-facts.ts'
import { signTransaction } from '../../../../node-runtime/src/client/sign.ts'
import { readLine } from '../../../../node-runtime/src/ledger-tools/submit/prepare-line.ts'
import { OUTSIDER } from '../../../support/samples/fixed-network.ts'
import { NETWORK, OWNER, replaceMinter, signed } from '../../ledger/ledger-network.ts'
import { account, hireClerk, PAYER, pay } from './clerk.ts'

/** `recorded`: with its outcome in the file. `executed`: only in the chain. `lost`: nowhere. */
type Fate = 'recorded' | 'executed' | 'lost'

/** Leaves the chain and the progress file `a.progress` as the earlier version does. */
async function after(rules: RulesVersion, lines: readonly (readonly [order: number, text: string, Fate])[]) {
  const clerk = await hireClerk(rules, 100)
  onTestFinished(clerk.leave)
  const { ledger, execute } = clerk.node
  if (rules === 1) ledger.run(signed(OWNER, replaceMinter(PAYER)))
  const facts = { network: NETWORK, genesis: ledger.chain.genesis, rules, height: ledger.chain.tip.height }
  const entries: object[] = [{ format: 'baton-progress/1', run: 'r1', ...(rules > 1 ? { rules, signer: PAYER } : {}) }]
  const lost: Uint8Array[] = []
  for (const [order, text, fate] of lines) {
    const content = readLine({ text })
    if (!content.ok || content.value.kind !== 'actions') throw new Error(text)
    const unsigned = transactionFor(facts, PAYER, content.value.actions, { nonce: `r1-${order}` })
    const { id, bytes, until } = await signTransaction(OUTSIDER, unsigned)
    if (until !== undefined) entries.push({ sent: id, until, lines: [[order, order]] })
    if (fate === 'lost') lost.push(bytes)
    else await execute(bytes)
    const of = createHash('sha256').update(text).digest('hex').slice(0, 16)
    if (fate === 'recorded') entries.push({ line: order, of, id })
  }
  writeFileSync(
    clerk.at('a.progress'),
    `${entries.map((entry) => `${JSON.stringify(entry)}\n`).join('')}{"line":6,"of":"0123`,
  )
  return { ...clerk, arrive: () => Promise.all(lost.map(execute)) }
}

const put = (key: string, value = 'x') => JSON.stringify({ put: { key, value } })
const mint = (to: number) => JSON.stringify({ mint: { to: account(to), amount: 1 } })

test.each(['executed', 'lost'] as const)(
  '[CLI22] payments count after an edit, refused ones do not, and one that is %s runs once',
  async (fate) => {
    const rows = [pay(1, 1), pay(2, 500), pay(3, 3)] as const
    const { write, submit, received, node, arrive } = await after(2, [
      [2, rows[0], 'recorded'],
      [3, rows[1], 'recorded'],
      [4, rows[2], fate],
    ])
    write('a', [rows[2], pay(4, 4), rows[1], rows[0].replace(':{', ': {')])
    expect((await submit('a', { restart: true })).said).toContain('leave out --restart')
    expect((await submit('a')).status).toBe(65)
    node.fund(PAYER, 500)
    expect((await submit('a')).status).toBe(0)
    await arrive()
    expect(received(1, 2, 3, 4)).toEqual([1, 500, 3, 4])
  },
)

test.each([
  ['executed', [2, 3, 1]],
  ['lost', [1, 2, 3]],
] as const)('[CLI22] a mint that is %s runs once, although the file does not name it', async (fate, payees) => {
  const { write, submit, received, arrive } = await after(1, [
    [1, mint(1), 'recorded'],
    [2, mint(2), fate],
  ])
  write('a', payees.map(mint))
  expect((await submit('a')).status).toBe(0)
  await arrive()
  expect(received(1, 2, 3)).toEqual([1, 1, 1])
})

test('[CLI22] records of version 0.1.0 are written once, as it has numbered the lines', async () => {
  // That version took the separator for a line end, so c was its line 5, and refused both halves of b.
  const { write, submit, node } = await after(1, [
    [1, put('a'), 'recorded'],
    [5, put('c'), 'executed'],
  ])
  write('a', [put('a'), '', put('b', 'one\u2028two'), put('c'), put('d')], '\r\n')
  expect((await submit('a')).status).toBe(0)
  expect(['a', 'b', 'c', 'd'].map((key) => node.read(`record/${key}`))).toMatchObject(Array(4).fill({ version: 1 }))
})

test('[CLI22] at a node without the earlier blocks, records count and payments stop the run', async () => {
  const { write, submit, node, at, received } = await after(2, [
    [1, put('a'), 'recorded'],
    [2, pay(1, 1), 'recorded'],
  ])
  const [record, payment] = [...node.decided]
  node.decided.clear()
  const before = readFileSync(at('a.progress'))
  write('a', [put('a'), pay(1, 1)])
  expect(await submit('a')).toEqual({ status: 65, said: expect.stringContaining('a node that has all blocks') })
  expect(readFileSync(at('a.progress'))).toEqual(before)
  node.decided.set(...payment!)
  expect((await submit('a')).status).toBe(0)
  expect([node.read('record/a'), received(1)]).toMatchObject([{ version: 1, transaction: record![0] }, [1]])
})
