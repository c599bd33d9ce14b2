/** After a change of a help text, an alert, an error or a metric, `UPDATE_MANUAL=1 npm run test:tidy` writes the pages anew. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ERROR_CODES } from '@baton/shared/base/errors'
import { ALERTS } from '@baton/shared/insight/alerts'
import type { CommandUnknownOpts as Command } from 'commander'
import { expect, test } from 'vitest'
import { RULES_FILE, withGeneralRules } from '../monitoring/general-rules.ts'
import { wholeProgram } from './commands.ts'
import { codeSpansOf, firstColumnOf, page, sectionOf } from './markdown.ts'
import {
  alertSections,
  caseSection,
  commandSections,
  errorSections,
  metricSections,
  routeSection,
} from './reference-pages.ts'
import { ROOT, sourceFiles } from './source-files.ts'

const UPDATE = 'UPDATE_MANUAL=1 npm run test:tidy'
const MARK = `<!-- The rest of this page is made from the code: ${UPDATE} -->`

function expectFileToBe(path: string, made: string): void {
  const file = join(ROOT, path)
  if (process.env.UPDATE_MANUAL === '1') writeFileSync(file, made)
  else expect(readFileSync(file, 'utf8'), `${path} differs from the code; to write it anew: ${UPDATE}`).toBe(made)
}

function expectPageToEndWith(path: string, sections: string): void {
  const { text } = page(path)
  expect(text).toContain(MARK)
  expectFileToBe(path, `${text.split(MARK)[0]}${MARK}\n\n${sections}\n`)
}

test('docs/reference/commands.md has every command with all its options, as the help describes them', async () => {
  const program = await wholeProgram()
  const sections = commandSections(program)
  const check = (command: Command, name: string): void => {
    for (const below of command.commands) check(below, `${name} ${below.name()}`)
    if (command === program) return
    // A command that only groups others has no section, so its options would be missing.
    const documented = command.commands.length > 0 ? [] : codeSpansOf(sectionOf(sections, name))
    expect(documented, name).toEqual(expect.arrayContaining(command.options.map(({ flags }) => flags)))
  }
  check(program, 'baton')
  expectPageToEndWith('docs/reference/commands.md', sections)
})

test('docs/reference/errors.md has every error code, as the command explains it', () => {
  const sections = errorSections()
  expect(firstColumnOf(sections).sort()).toEqual(Object.keys(ERROR_CODES).sort())
  expectPageToEndWith('docs/reference/errors.md', sections)
})

test('docs/reference/alerts.md has every alert, as the table describes it', () => {
  const sections = alertSections()
  expect(firstColumnOf(sections).sort()).toEqual(Object.keys(ALERTS).sort())
  expectPageToEndWith('docs/reference/alerts.md', sections)
})

test('docs/reference/api.md has every route, as the OpenAPI document describes it', () => {
  expectPageToEndWith('docs/reference/api.md', routeSection())
})

test('docs/reference/metrics.md has every metric that the product names, and no other', () => {
  const sections = metricSections()
  const named = ['shared/src', 'node-runtime/src', 'worker/src']
    .flatMap((folder) => sourceFiles(folder, /\.ts$/))
    .flatMap(({ text }) => text.match(/(?<=')baton_\w+(?=')|(?<=^ +)baton_\w+(?=:)/gm) ?? [])
  expect(new Set(firstColumnOf(sections))).toEqual(new Set(named))
  expectPageToEndWith('docs/reference/metrics.md', sections)
})

test('docs/reference/configuration.md has the sample with all settings', () => {
  const sample = readFileSync(join(ROOT, 'node-runtime/samples/reference.toml'), 'utf8')
  const source = 'This is the file [`reference.toml`](../../node-runtime/samples/reference.toml).'
  expectPageToEndWith('docs/reference/configuration.md', `## All settings\n\n${source}\n\n\`\`\`toml\n${sample}\`\`\``)
})

test('docs/start/demo.md has every case, as the help describes it', () => {
  expectPageToEndWith('docs/start/demo.md', caseSection())
})

test('the general rules for Prometheus follow the table of alerts', () => {
  expectFileToBe(RULES_FILE, withGeneralRules(readFileSync(join(ROOT, RULES_FILE), 'utf8'), ALERTS))
})
