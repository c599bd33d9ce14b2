import type { CommandUnknownOpts as Command } from 'commander'
import { expect, test } from 'vitest'
import { buildProgram } from '../../../node-runtime/src/cli/program.ts'
import { commandLinesOf, commandProblem } from '../../tidy/commands.ts'
import { TIMEOUT_MS } from './made-network.ts'
import { runBaton } from './run-baton.ts'

const program = await buildProgram([])

function everyCommand(of: Command): Command[] {
  return [of, ...of.commands.flatMap(everyCommand)]
}

function helpOf(command: Command): string {
  let text = ''
  command.configureOutput({ writeOut: (part) => (text += part) }).outputHelp()
  return text
}

test('the help shows default durations as one would type them', () => {
  const help = everyCommand(program).map(helpOf).join('\n')
  expect(help).toContain('(default: 30d)')
  expect(help.match(/default:\s+\d{5,}/g)).toBeNull()
})

test('the help of `baton` names every command under what it is for, and describes twelve', () => {
  const help = helpOf(program)
  expect(help).not.toContain('\nCommands:')
  expect(help.split(/[\s,]+/)).toEqual(expect.arrayContaining(program.commands.map((command) => command.name())))
  expect(help.match(/(?<=^ {2})[a-z]\S+/gm)).toSatisfy((first) => first.length === 12 && first.includes('failover'))
})

test.each([
  ['restart', 'baton roll'],
  ['reinit', 'baton rebuild'],
  ['version', 'baton --version'],
  ['statsu', 'status'],
])('[CLI1] the unknown command %s suggests %s', { timeout: TIMEOUT_MS }, async (word, instead) => {
  expect(await runBaton([word])).toMatchObject({ status: 64, stdout: '', stderr: expect.stringContaining(instead) })
})

test('the help marks required options, and shows them first', () => {
  const options = (name: string) =>
    helpOf(everyCommand(program).find((command) => command.name() === name)!).split('Options:\n')[1]!
  expect(options('assemble')).toMatch(/^ +--\S+ <\w+> (?:(?!\n {2}-).)*\(required\)\n/s)
  expect(options('run')).not.toContain('(required)')
})

test('the examples in the help are valid commands', () => {
  const examples = everyCommand(program).flatMap(
    (command) =>
      helpOf(command)
        .split(/\nExamples?:\n/)[1]
        ?.trim() ?? [],
  )
  expect(examples.length).toBeGreaterThan(5)
  const lines = commandLinesOf(`\`\`\`sh\n${examples.join('\n')}\n\`\`\`\n`)
  expect(lines.filter((line) => commandProblem(program, line) !== null)).toEqual([])
})
