/** Lists that a script may mean, and a person probably does not. */
import { Readable } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { terminalOf } from '../../../../node-runtime/src/ledger-tools/submit/terminal.ts'
import { hireClerk, pay } from './clerk.ts'

test.each([
  ['is paid again', [1, 2], true, /doubt: --restart repeats 2 payments/],
  ['is replaced by one with an equal payment', [1, 3], false, /doubt: .* new list .* skips (1|one|a) payment/],
  ['has only grown', [1, 2, 3], false, /^(?!.*doubt)/s],
])('[CLI21] what is doubted when a paid list %s', async (_, payees, restart, said) => {
  const clerk = await hireClerk(2, 100)
  onTestFinished(clerk.leave)
  clerk.write('a', [pay(1, 5), pay(2, 5)])
  await clerk.submit('a')
  clerk.write(
    'a',
    payees.map((to) => pay(to, 5)),
  )
  expect(await clerk.submit('a', { restart })).toEqual({ status: 0, said: expect.stringMatching(said) })
})

test.each([true, false])('[CLI21] a doubt warns, and asks only on a terminal: %s', async (isTTY) => {
  using _stdin = vi
    .spyOn(process, 'stdin', 'get')
    .mockReturnValue(Object.assign(Readable.from(['no\n']), { isTTY }) as never)
  using printed = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const refusal = await terminalOf({}).doubt('twice', 'look').catch(String)
  expect(printed).toHaveBeenCalledWith(expect.stringContaining('warning: twice'))
  expect(refusal).toEqual(isTTY ? expect.stringContaining('not confirmed') : undefined)
})
