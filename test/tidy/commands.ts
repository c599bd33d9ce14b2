/** The commands that a document names, and whether they exist. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CommandUnknownOpts as Command } from 'commander'
import { buildProgram } from '../../node-runtime/src/cli/program.ts'
import { codeSpansOf, shellBlocksOf } from './markdown.ts'
import { ROOT } from './source-files.ts'

/** Scripts with options of their own → the source that lists them. `npm start` is `baton demo`. */
const SCRIPTS: Readonly<Record<string, string>> = {
  bench: 'test/bench/main.ts',
  soak: 'test/soak/main.ts',
  release: 'node-runtime/scripts/release/main.ts',
  sim: 'test/sim/usage.ts',
  model: 'test/model/main.ts',
}

/** Command lines of a document: those of its shell blocks, and inline code. */
export function commandLinesOf(text: string): string[] {
  const blocks = shellBlocksOf(text).flatMap((block) =>
    block.text
      .replaceAll(/\\\n\s*/g, '')
      .split('\n')
      .map((line) => line.replace(/(^|\s)#.*$/, '')),
  )
  return [...blocks, ...codeSpansOf(text)].flatMap((line) => line.split(/&&|\|\|?|;|\$\(/)).map((line) => line.trim())
}

/** What is wrong with a command line; null when nothing is, or when it is no command of ours. */
export function commandProblem(program: Command, line: string): string | null {
  const [first, ...words] = wordsOf(line.replace(/^(?:[A-Z_]+=\S* )+/, ''))
  if (first === 'baton') return batonProblem(program, words)
  if (first !== 'npm') return null
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { scripts: object }
  const script = words[0] === 'run' ? words[1] : ['start', 'test'].find((name) => name === words[0])
  if (script === undefined) return null
  if (!Object.hasOwn(scripts, script)) return `there is no script ${script}`
  const options = words.filter((word) => /^--\w/.test(word))
  if (script === 'start') return batonProblem(program, ['demo', ...options])
  const source = SCRIPTS[script]
  if (source === undefined) return options.length === 0 ? null : `${script} takes no options`
  const unknown = options.find((option) => !takes(source, option))
  return unknown === undefined ? null : `${script} has no option ${unknown}`
}

/** Every long option of every command and script. */
export function isKnownOption(program: Command, option: string): boolean {
  const [name] = option.split(/[ =]/) as [string]
  const inCommand = ({ options, commands }: Command): boolean =>
    options.some(({ long }) => long === name) || commands.some(inCommand)
  return inCommand(program) || Object.values(SCRIPTS).some((source) => takes(source, name))
}

/** All commands, those of the demo too. */
export function wholeProgram(): Promise<Command> {
  return buildProgram([])
}

function batonProblem(program: Command, words: readonly string[]): string | null {
  let command = program
  let at = 0
  for (; at < words.length; at += 1) {
    const next = command.commands.find((candidate) => candidate.name() === words[at])
    if (next === undefined) break
    command = next
  }
  const word = words[at]
  // A word in capitals is a placeholder.
  if (command.commands.length > 0 && word !== undefined && !/^-|^[A-Z]+$/.test(word))
    return `there is no command ${word}`
  const known = new Set(['--help', ...command.options.map(({ long }) => long)])
  // The words after `--` belong to another program.
  const own = words.includes('--') ? words.slice(0, words.indexOf('--')) : words
  const unknown = own.find((option) => /^--\w/.test(option) && !known.has(option))
  return unknown === undefined ? null : `${command.name()} has no option ${unknown}`
}

/** As text, or as a key of `parseArgs`. */
function takes(source: string, option: string): boolean {
  return new RegExp(`${option}\\b|^ *'?${option.slice(2)}'?: \\{`, 'm').test(readFileSync(join(ROOT, source), 'utf8'))
}

function wordsOf(line: string): string[] {
  return [...line.matchAll(/'[^']*'|"[^"]*"|\S+/g)].map(([word]) => word)
}
