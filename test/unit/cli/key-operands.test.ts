import { expect, test } from 'vitest'
import { withKeyAsOperand } from '../../../node-runtime/src/cli/key-operands.ts'
import { buildProgram } from '../../../node-runtime/src/cli/program.ts'

const key = (start: string) => start.padEnd(43, 'k')

test.each([key('-J'), key('-V'), key('--'), `${key('-h')}/bank/eur`, key('a')])(
  '`baton query` takes %s as its key, before and after options',
  async (operand) => {
    for (const words of [
      ['query', 'account', operand, '--json'],
      ['query', '--json', 'account', operand],
    ]) {
      const program = await buildProgram(words)
      const given: unknown[] = []
      program.commands
        .find((command) => command.name() === 'query')!
        .action((...all) => void given.push(...all.slice(0, 3)))
      await program.parseAsync(withKeyAsOperand(words), { from: 'user' })
      expect(given).toEqual(['account', operand, { json: true }])
    }
  },
)

test('`baton account move` takes such keys as its account and as the value of --to', () => {
  const [from, to] = [key('-a'), key('-b')]
  expect(withKeyAsOperand(['account', 'move', '--to', to, from])).toEqual(['account', 'move', '--to', to, '--', from])
})

test('a misspelt option stays an option', () => {
  const words = ['query', 'account', '--jsn']
  expect(withKeyAsOperand(words)).toEqual(words)
})
