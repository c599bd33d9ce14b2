/** Tables that list everything there is: the documents and the code must name the same. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { SETTINGS } from '@baton/shared/core/ledger/owned/types'
import { genesisAuditSchema } from '@baton/shared/genesis-audit'
import { clusterPolicySchema } from '@baton/shared/genesis-schema'
import { describe, expect, test } from 'vitest'
import { KNOWN_KEYS } from '../../node-runtime/src/config/schema.ts'
import { EXIT_STATUS, EXIT_USAGE, FINAL_STATUSES } from '../../node-runtime/src/program/exit-status.ts'
import { codeSpansOf, firstColumnOf, page, sectionOf } from './markdown.ts'
import { ROOT } from './source-files.ts'

const configuration = page('docs/configuration.md').text

function source(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

/** The words of a union of string literals, such as `type A = | 'x' | 'y'`. */
function wordsOfType(text: string, name: string): string[] {
  const declared = new RegExp(`type ${name} =([\\s\\S]*?)\\n\\n`).exec(text)?.[1] ?? ''
  return [...declared.matchAll(/^ *\| '([\w-]+)'/gm)].map((match) => match[1]!)
}

describe('docs/configuration.md', () => {
  test('has every setting of baton.toml, and no other', () => {
    const { '': top = [], ...tables } = KNOWN_KEYS
    const settings = [
      ...top.filter((key) => !Object.hasOwn(tables, key)),
      ...Object.entries(tables).flatMap(([table, keys]) => keys.map((key) => `${table}.${key}`)),
    ]
    const documented = firstColumnOf(sectionOf(configuration, 'baton.toml').split('\n### ')[0]!)
    expect(settings.length).toBeGreaterThan(30)
    expect(documented.sort()).toEqual(settings.sort())
  })

  test('has every policy of genesis, and no other', () => {
    const policies = [
      ...Object.keys(clusterPolicySchema.shape),
      ...Object.keys(genesisAuditSchema.shape).map((key) => `audit.${key}`),
      'heartbeatBlockMs',
      'rules',
      'settings',
    ]
    expect(firstColumnOf(sectionOf(configuration, 'Policies in genesis')).sort()).toEqual(policies.sort())
  })

  test('has every setting of the ledger, and no other', () => {
    expect(firstColumnOf(sectionOf(configuration, 'Settings of the ledger')).sort()).toEqual([...SETTINGS].sort())
  })

  test('has every variable and secret of the Worker, and no other', () => {
    const names = [...source('worker/src/env.ts').matchAll(/^ {2}readonly ([A-Z_]+)\?: string$/gm)].map(
      (match) => match[1]!,
    )
    expect(names.length).toBeGreaterThan(5)
    expect(firstColumnOf(sectionOf(configuration, 'The control plane')).sort()).toEqual(names.sort())
  })
})

test('docs/operating.md has every alert, and no other', () => {
  const alerts = new Set([
    ...wordsOfType(source('node-runtime/src/daemon/status/health.ts'), 'ReasonCode'),
    ...wordsOfType(source('shared/src/core/registry/alerts.ts'), 'AuthorityAlert'),
  ])
  expect(alerts.size).toBeGreaterThan(20)
  const documented = firstColumnOf(sectionOf(page('docs/operating.md').text, 'Alerts'))
  expect(documented.sort()).toEqual([...alerts].sort())
})

test('docs/operating.md has every exit status, and says after which systemd starts a node again', () => {
  const rows = sectionOf(page('docs/operating.md').text, 'Errors').matchAll(/^\| (\d+) \|.*\| (yes|no) \|$/gm)
  const documented = [...rows].map(([, status, again]) => [Number(status), again])
  const statuses = [EXIT_USAGE, ...Object.values(EXIT_STATUS)].sort()
  expect(documented).toEqual(statuses.map((status) => [status, FINAL_STATUSES.includes(status) ? 'no' : 'yes']))
})

test('the code map of docs/architecture.md names every folder of the machines, the authority and the daemon', () => {
  const map = codeSpansOf(sectionOf(page('docs/architecture.md').text, 'Code map'))
  const named = new Set(map.flatMap((code) => code.split('/').at(-1)!))
  const parents = [
    'shared/src/core',
    'shared/src/core/node',
    'shared/src/core/registry',
    'worker/src/objects/authority',
  ]
  const missing = [...parents, 'node-runtime/src', 'node-runtime/src/daemon'].flatMap((parent) =>
    readdirSync(join(ROOT, parent), { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !named.has(entry.name))
      .map(({ name }) => `${parent}/${name}`),
  )
  expect(missing).toEqual([])
})
