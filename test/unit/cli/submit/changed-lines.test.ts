/** Files that change between two runs, with default options. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { account, hireClerk, PAYER, pay, payee } from './clerk.ts'

async function hired() {
  const clerk = await hireClerk(4, 10_000)
  onTestFinished(clerk.leave)
  const run = async (lines: readonly string[], more: object = {}) => {
    clerk.write('a', lines)
    return clerk.submit('a', { references: true, ...more })
  }
  return { ...clerk, run }
}
const put = (key: string, value: string) => JSON.stringify({ put: { key, value } })
const refused = (why: string) => ({ status: 65, said: expect.stringContaining(why) })

test('[CLI21] a new list under an old name asks before it skips a record that another line has overwritten', async () => {
  const { run, node } = await hired()
  for (const value of ['open', 'blocked']) expect((await run([put('same', '1'), put('k', value)])).status).toBe(0)
  const third = [put('same', '1'), put('k', 'open')]
  expect(await run(third)).toEqual(refused('the record "k" may end with another value'))
  expect((await run(third, { restart: true })).status).toBe(0)
  expect(node.read('record/k')).toMatchObject({ value: 'open' })
})

test('[CLI21] a payment whose reference was corrected is not made again without a confirmation', async () => {
  const { run, received } = await hired()
  const list = (reference: string) => [pay(1, 5, { reference: 'x' }), pay(2, 100, { reference })]
  await run(list('INV-71'))
  expect(await run(list('INV-17'))).toEqual(refused('different, first in line 2'))
  expect(received(1, 2)).toEqual([5, 100])
})

test('[CLI21] equal payments in a list with only new references need no confirmation', async () => {
  const { run, received } = await hired()
  for (const month of ['jan', 'feb'])
    expect((await run([1, 2].map((to) => pay(to, 7, { reference: `${month}-${to}` })))).status).toBe(0)
  expect(received(1, 2)).toEqual([14, 14])
})

test('[CLI21] a table that was cut off in its last reference is not paid again when it is whole', async () => {
  const { write, submit, received, at } = await hired()
  write('m.json', ['{"pay":{"to":"{To}","amount":"{Amount}","reference":"{Ref}"}}'])
  const options = { references: true, mapping: at('m.json') }
  const table = (last: string) => [`To,Amount,Ref\n${account(2)},100,${last}`]
  write('p.csv', table('INV-10'), '')
  await submit('p.csv', options)
  write('p.csv', table('INV-100'))
  expect(await submit('p.csv', options)).toEqual(refused('different, first in line 2'))
  expect(received(2)).toEqual([100])
})

test('[CLI21] respelled references are noticed without a list of paid files', async () => {
  const { run, received, at } = await hired()
  vi.stubEnv('XDG_STATE_HOME', at('key.json'))
  expect(await run(['007', '7'].map((reference) => pay(1, 1, { reference })))).toEqual(refused('lines 1 and 2'))
  await run([pay(1, 1, { reference: '00201' })])
  expect(await run([pay(1, 1, { reference: '201' })])).toEqual(refused('only spelled differently'))
  expect(received(1)).toEqual([1])
})

test('[CLI21] a record is not given to a key without a checksum that the ledger has never met', async () => {
  const { run } = await hired()
  const give = (to: string) => JSON.stringify({ give: { key: 'k', writers: { parties: [to], threshold: 1 } } })
  expect(await run([put('k', '1'), give(payee(9))])).toMatchObject({ status: 65 })
  expect(await run([put('k', '1'), give(account(9))])).toMatchObject({ status: 0 })
})

test.each([[[]], [[put('x', '1')]]])(
  '[CLI21] a new line above a skipped one of the same record needs a confirmation: %j is gone',
  async (gone) => {
    const { run } = await hired()
    await run([put('k', 'open'), ...gone])
    expect(await run([put('k', 'blocked'), put('k', 'open')])).toEqual(refused('line 2 would be skipped'))
  },
)

test('[CLI21] a new list asks before it skips a record that another file has overwritten, and a continued one does not', async () => {
  const { run, write, submit } = await hired()
  await run([put('k', 'open'), put('day', '1')])
  write('b', [put('k', 'blocked')])
  await submit('b')
  expect((await run([put('k', 'open'), put('day', '1'), put('x', '1')])).status).toBe(0)
  expect(await run([put('k', 'open'), put('day', '2')])).toEqual(refused('line 1 would be skipped'))
})

test('[CLI21] skipped lines whose records end with the values of the file need no confirmation', async () => {
  const { run } = await hired()
  const kept = [put('k', 'open'), put('k', 'blocked')]
  await run([...kept, put('day', '1')])
  expect((await run([...kept, put('day', '2')])).status).toBe(0)
})

test('[CLI21] the rest of a new list with equal payments needs no confirmation', async () => {
  const { run, received, node } = await hired()
  const list = (month: string) => [1, 2].map((to) => pay(to, 3_000, { reference: `${month}-${to}` }))
  await run(list('jan'))
  await run(list('feb'))
  expect(received(1, 2)).toEqual([6_000, 3_000])
  node.fund(PAYER, 10_000)
  expect((await run(list('feb'))).status).toBe(0)
  expect(received(1, 2)).toEqual([6_000, 6_000])
})

test('[CLI21] a list of executed lines in another order asks before it leaves a record with the wrong value', async () => {
  const { run } = await hired()
  for (const value of ['open', 'blocked']) await run([put('k', value)])
  expect(await run([put('k', 'blocked'), put('k', 'open')])).toEqual(refused('line 2 would be skipped'))
})

test('[CLI21] a list that is repeated or grows asks nothing, whatever has happened to its records since', async () => {
  const { run, write, submit } = await hired()
  await run([put('j', '1')])
  await run([put('k', 'open')])
  write('b', [put('k', 'paid')])
  await submit('b')
  expect((await run([put('k', 'open')])).status).toBe(0)
  expect((await run([put('k', 'open'), put('x', '1')])).status).toBe(0)
})
