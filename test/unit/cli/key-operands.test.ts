import type { CommandUnknownOpts } from 'commander'
import { expect, test } from 'vitest'
import { withKeysAsValues } from '../../../node-runtime/src/cli/key-operands.ts'
import { buildProgram } from '../../../node-runtime/src/cli/program.ts'

const key = (start: string) => start.padEnd(43, 'k')
const KEYS = [key('-J'), key('-V'), key('-1'), key('--'), `${key('-h')}/bank/eur`, key('a')]

/** The operands and the options that the command gets. */
async function given(...words: readonly string[]): Promise<unknown[]> {
  const program = await buildProgram(words)
  const all: unknown[] = []
  const watch = (command: CommandUnknownOpts): void => {
    command.configureOutput({ writeErr: () => {} }).exitOverride()
    for (const below of command.commands) watch(below)
    if (command.commands.length === 0) command.action((...values) => void all.push(...values.slice(0, -1)))
  }
  watch(program)
  await program.parseAsync(withKeysAsValues(program, words), { from: 'user' })
  return all
}

test.each(KEYS)('every command takes %s as an operand, before and after options', async (one) => {
  expect(await given('query', 'account', one, '--json')).toEqual(['account', one, { json: true }])
  expect(await given('query', '--json', 'account', '--', one)).toEqual(['account', one, { json: true }])
  expect(await given('query', '--url', 'a:1', 'account', one)).toEqual(['account', one, { url: ['a:1'] }])
  expect(await given('reader', 'show', one, '--url', 'a:1')).toMatchObject([one, { url: ['a:1'] }])
  expect(await given('key', 'show', one)).toMatchObject([one, {}])
})

test.each(KEYS)('every option takes %s as its value', async (one) => {
  expect(await given('export', '--sender', one, 'records')).toMatchObject(['records', { sender: one }])
  const reseal = ['reader', 'reseal', '--add', one, '--key', 'k.json', '--reading-key', 'r.json']
  expect(await given(...reseal, key('-a'))).toMatchObject([key('-a'), { add: [one] }])
})

test('`baton account move` takes such keys as its account and as the value of --to', async () => {
  const [from, to] = [key('-a'), key('-b')]
  const words = ['account', 'move', '--to', to, from]
  expect(withKeysAsValues(await buildProgram(words), words)).toEqual(['account', 'move', `--to=${to}`, '--', from])
})

test('`baton node revoke` takes the id of a join token that begins with -V', async () => {
  const words = 'node revoke --join-token -V3kq0Zr8wXy1AbC --cluster c1 --reason leaked --owner-key k.pem'
  expect(await given(...words.split(' '))).toMatchObject([undefined, { joinToken: '-V3kq0Zr8wXy1AbC' }])
})

test('only the option -V prints the version', async () => {
  expect(await given('key', 'create', '--out', '-V')).toMatchObject([{ out: '-V' }])
  expect(await given('query', 'record', '-Vx')).toEqual(['record', '-Vx', {}])
  await expect(given('key', 'create', '--out', 'k.json', '--uot', '-Vx')).rejects.toThrow("unknown option '--uot'")
})

test('a default command keeps its options', async () => {
  expect(await given('policy', '--cluster', 'c1', '--genesis', '-Vx')).toMatchObject([
    { cluster: 'c1', genesis: '-Vx' },
  ])
})

test('beside such a key, operands keep their order', async () => {
  expect(await given('query', key('-a'), '-5')).toEqual([key('-a'), '-5', {}])
})

test('beside such a key, a misspelt option and a missing value are still refused', async () => {
  await expect(given('query', 'account', key('-a'), '--jsn')).rejects.toThrow("unknown option '--jsn'")
  await expect(given('query', 'account', key('-a'), '--url')).rejects.toThrow('argument missing')
})
