import type { CommandUnknownOpts } from 'commander'
import { afterEach, expect, test, vi } from 'vitest'
import { buildProgram } from '../../../node-runtime/src/cli/program.ts'
import { RELATIONS } from '../../../node-runtime/src/cli/unused-options.ts'

afterEach(() => void vi.restoreAllMocks())

function find(program: CommandUnknownOpts, name: string): CommandUnknownOpts {
  return name.split(' ').reduce((above, word) => above.commands.find((one) => one.name() === word)!, program)
}

/** What the command line alone causes: the command itself does not run. */
async function parsed(name: string, line: string): Promise<string> {
  const program = await buildProgram(name.split(' '))
  let said = ''
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    said += text
    return true
  })
  vi.spyOn(process, 'exit').mockImplementation((status) => {
    throw new Error(`status ${status}`)
  })
  find(program, name).action(() => undefined)
  await program.parseAsync(`${name} ${line}`.split(' '), { from: 'user' }).catch((error) => (said += error.message))
  return said
}

test('[CLI31] an option without effect is named, and refused only if less would be done than is asked for', async () => {
  expect(await parsed('switchover', 'c1 --cancel --to n2')).toBe('warning: --to has no effect together with --cancel\n')
  expect(await parsed('drill', '--finish a --out a')).toBe('warning: --out has no effect together with --finish\n')
  expect(await parsed('node revoke', '--cluster c1 --reason r --join-token t --key k')).toMatch(
    /--key has no effect together with --join-token.*status 64/s,
  )
  const rotate = '--cluster c1 --out x --minter-until 9'
  expect(await parsed('owner rotate-key', `${rotate} --url a`)).toContain('--url has no effect without --authority-url')
  expect(await parsed('owner rotate-key', rotate)).toBe('')
  const program = await buildProgram(['status'])
  for (const [name, relations] of Object.entries(RELATIONS)) {
    const known = find(program, name).options.map(({ long }) => long)
    expect(known, name).toEqual(
      expect.arrayContaining(relations.flatMap(({ option, beside, without }) => [option, beside ?? without])),
    )
  }
})

test('[CLI31] a value that a later one replaces causes a warning, and one that is collected or repeated does not', async () => {
  expect(await parsed('did revoke', '--issuer x --number 1 --number 2')).toBe(
    'warning: --number is given more than once, and only the last one counts\n',
  )
  expect(await parsed('did revoke', '--issuer x --number 1 --number 1 --url a --url b --json --json')).toBe('')
})
