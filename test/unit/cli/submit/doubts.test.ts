/** Lists of payments that are refused as a whole, and the ordinary ones beside them. */
import { expect, onTestFinished, test } from 'vitest'
import { bundle, OWNER } from '../../ledger/ledger-network.ts'
import { runBaton } from '../run-baton.ts'
import { account, type Clerk, hireClerk, PAYER, pay, payee } from './clerk.ts'

const refused = (why: string) => ({ status: 65, said: expect.stringContaining(why) })
const GERMAN = { number: '1.234,56', minorUnits: 2 }

/** `table` submits a text with the columns Nr, Konto and Betrag. */
async function hired() {
  const clerk = await hireClerk(3, 1_000_000)
  onTestFinished(clerk.leave)
  const submit: Clerk['submit'] = (name, more) => clerk.submit(name, { references: true, ...more })
  function table(text: string, more: Parameters<typeof submit>[1] = {}, fields: object = {}) {
    const pay = { to: '{Konto}', amount: '{Betrag}', reference: '{Nr}' }
    clerk.write('map', [JSON.stringify({ columns: { Betrag: GERMAN }, pay, ...fields })])
    clerk.write('a.csv', [text], '')
    return submit('a.csv', { mapping: clerk.at('map'), ...more })
  }
  const piped = (lines: readonly string[], ...more: string[]) =>
    runBaton(['submit', '-', '--key', 'key.json', '--url', clerk.node.url, ...more], {
      cwd: clerk.folder,
      input: lines.join('\n'),
    })
  return { ...clerk, submit, table, piped }
}
const rows = (...last: string[]) => `Nr;Konto;Betrag\nR-1;${account(1)};1.000,50\nR-2;${account(2)};${last.join(';')}`
const referenced = (to: number, more: object = {}) => pay(to, 5, { reference: `r${to}`, ...more })

test.each([
  pay(2, 5),
  `{"issue":{"to":"${account(2)}","amount":5,"asset":"c1/eur"}}`,
  '{"redeem":{"amount":5,"asset":"c1/eur"}}',
  `{"propose":{"until":900,"actions":[${pay(2, 5)}]}}`,
])('[CLI21] nothing of a file is sent if a payment has no reference: %s', async (line) => {
  const { write, submit, node } = await hired()
  write('a', [referenced(1), line])
  expect(await submit('a', { yes: true })).toEqual(refused('line 2: the payment has no reference'))
  expect(node.service.submitted).toEqual([])
})

test('[CLI21] `once` stands for a reference', async () => {
  const { write, submit, received } = await hired()
  write('a', [`{"all":[${pay(1, 5)},{"once":{"reference":"r","content":"${'0'.repeat(64)}"}}]}`])
  expect([(await submit('a')).status, received(1)]).toEqual([0, [5]])
})

test('[CLI21] without references, a list that has grown goes on, and a changed one needs a confirmation', async () => {
  const { write, submit, received } = await hired()
  const send = (payees: readonly number[], yes = false) => {
    write(
      'a',
      payees.map((to) => pay(to, 5)),
    )
    return submit('a', { references: false, yes })
  }
  for (const payees of [[1], [1, 2]]) expect((await send(payees)).status).toBe(0)
  expect(await send([1, 3])).toEqual(refused('skip 1 payment as made before, and make 1 on top'))
  expect(received(1, 2, 3)).toEqual([5, 5, 0])
  expect([(await send([1, 3], true)).status, received(1, 2, 3)]).toEqual([0, [5, 5, 5]])
})

test('[CLI21] a pipe ends at a payment without a reference, and with --no-references it needs --resume', async () => {
  const { piped, received } = await hired()
  expect(await piped([referenced(1), pay(2, 5), referenced(3)])).toMatchObject({ status: 65 })
  const bare = (...more: string[]) => piped([pay(4, 5)], '--no-references', ...more)
  expect(await bare()).toMatchObject({ status: 65, stderr: expect.stringContaining('name one with --resume') })
  for (const _ of ['first', 'again']) expect(await bare('--resume', 'p')).toMatchObject({ status: 0 })
  expect(received(1, 2, 3, 4)).toEqual([5, 0, 0, 5])
})

test('[CLI14] with --count or --total, nothing of a short pipe is paid', async () => {
  const { piped, received } = await hired()
  expect(await piped([referenced(1)], '--count', '2')).toMatchObject({ status: 65 })
  expect(await piped([referenced(1)], '--total', '10')).toMatchObject({ status: 65 })
  expect(received(1)).toEqual([0])
  expect(await piped([referenced(1), referenced(2)], '--count', '2', '--total', '10')).toMatchObject({ status: 0 })
  expect(received(1, 2)).toEqual([5, 5])
})

test.each([
  ['20,00\n', { count: 2, total: '1.020,50' }, 2_000],
  ['20,00\n', { total: '1020.5' }, 2_000],
  ['19,50\nSumme;;1.020,00\n', { count: 2, total: '1020' }, 1_950],
  ['20,00\n', { count: 3 }, '--count is 3, but the file has 2 payments'],
  ['x\n', { count: 2 }, '"Betrag" is "x"'],
  [`20,00\nR-2;${account(2)};20,00\n`, { count: 3 }, 'line 4: it repeats an earlier payment'],
  ['20,00\n', { total: '102050' }, 'add up to 1020.5'],
  ['20,00\n', { total: 'all' }, 'is no number'],
  ['20,00', {}, 2_000],
  ['20\r\n', {}, 2_000],
  ['"20"', {}, 2_000],
  ['20', { total: '1.020,50' }, 2_000],
  ['20', {}, 'may be cut off'],
  ['20,5', {}, 'may be cut off'],
  ['', {}, 'may be cut off'],
  ['20', { total: '1.200,50' }, 'add up to 1020.5'],
])('[CLI14] a table that ends with %j, with %j: %s', async (end, options, outcome) => {
  const { table, received } = await hired()
  const isPaid = typeof outcome === 'number'
  expect(await table(rows(end), options)).toMatchObject(isPaid ? { status: 0 } : refused(outcome))
  expect(received(1, 2)).toEqual(isPaid ? [100_050, outcome] : [0, 0])
})

test('[CLI14] a last reference that is shorter than the one above may be cut off, whatever the total', async () => {
  const { table } = await hired()
  const ending = (last: string) => `Konto;Betrag;Nr\n${account(1)};1,00;R-101\n${account(2)};2,00;${last}`
  for (const options of [{}, { total: '3,00' }]) expect(await table(ending('R-1'), options)).toEqual(refused('cut off'))
  expect((await table(ending('R-102'))).status).toBe(0)
})

test('[CLI14] nothing is paid of a file that ends within a line of JSON', async () => {
  const { write, submit, node } = await hired()
  write('a', [`${referenced(1)}\n${referenced(2).slice(0, -9)}`], '')
  expect([await submit('a'), node.service.submitted]).toEqual([refused('may be cut off'), []])
})

test.each([
  ['Statut', 'à payer', 'annulé'],
  ['状態', '', '取消'],
  ['', '', 'iptal'],
])('[CLI14] the column %j must be expected or ignored, and the advice works', async (name, open, off) => {
  const { table, received } = await hired()
  const text = `Nr;Konto;Betrag;${name}\nR-1;${account(1)};1,00;${open}\nR-2;${account(2)};2,00;${off}\n`
  const { said } = await table(text)
  expect(said).toContain(off)
  const ignore: [string] = JSON.parse(/"ignore": (\[.*?\])/.exec(said)![1]!)
  const expected = { expect: { [ignore[0]]: [open.toUpperCase()] } }
  expect(await table(text, {}, expected)).toEqual(refused('--skip 3'))
  expect(received(1, 2)).toEqual([0, 0])
  expect([(await table(text, { skip: [{ from: 3, to: 3 }] }, expected)).status, received(1, 2)]).toEqual([0, [100, 0]])
  expect([(await table(text, {}, { ignore })).status, received(1, 2)]).toEqual([0, [100, 200]])
})

test('[CLI14] a receiver without a checksum must be known to the ledger, or be admitted by the file', async () => {
  const { write, submit, node, received } = await hired()
  const { member } = node.read<{ member: never }[]>(`key/${OWNER}`)![0]!
  node.ledger.run(
    bundle(OWNER, [
      { kind: 'admit', member, key: payee(1), agent: false },
      { kind: 'admit', member, key: PAYER, agent: true },
    ]),
  )
  node.fund(payee(2), 1)
  const raw = (to: number) => referenced(to, { to: payee(to) })
  write('a', [1, 2, 3].map(raw))
  expect(await submit('a')).toEqual(refused(`line 3: the ledger has never met the receiver`))
  expect(received(1, 2, 3)).toEqual([0, 1, 0])
  expect((await submit('a', { accept: ['receivers'] })).status).toBe(0)
  write('b', [JSON.stringify({ admit: { member, key: payee(4), agent: false } }), raw(4)])
  expect([(await submit('b')).status, received(1, 2, 3, 4)]).toEqual([0, [5, 6, 5, 5]])
})
