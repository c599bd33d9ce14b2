/** Tables that list everything there is: the documents and the code must name the same. */

import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { LIMITS } from '@baton/shared/base/limits'
import { OWNED_ACTIONS } from '@baton/shared/core/chain/transactions/actions'
import { genesisAuditSchema } from '@baton/shared/formats/genesis/audit'
import { clusterPolicySchema } from '@baton/shared/formats/genesis/cluster'
import { SETTINGS } from '@baton/shared/formats/genesis/setting-names'
import { describe, expect, test } from 'vitest'
import { BUDGET_MIB, SHARES } from '../../node-runtime/src/platform/memory-budget.ts'
import { EXIT_STATUS, EXIT_USAGE, FINAL_STATUSES } from '../../node-runtime/src/platform/program/exit-status.ts'
import { codeSpansOf, firstColumnOf, page, sectionOf } from './markdown.ts'
import { ROOT } from './source-files.ts'

const configuration = page('docs/reference/configuration.md').text

function source(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

describe('docs/reference/configuration.md', () => {
  test('has every policy of genesis, and no other', () => {
    const policies = [
      ...Object.keys(clusterPolicySchema.shape),
      ...Object.keys(genesisAuditSchema.shape).map((key) => `audit.${key}`),
      'heartbeatBlockMs',
      'preferredSite',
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

test.each(['docs/ledger/ledger.md', 'shared/formats/ledger-actions.md', 'shared/formats/signing.md'])(
  '%s names every action of the ledger',
  (path) => {
    const { text } = page(path)
    expect(Object.keys(OWNED_ACTIONS).filter((kind) => !new RegExp(`[\`"]${kind}[\`"]`).test(text))).toEqual([])
  },
)

describe('docs/reference/api.md', () => {
  const { text } = page('docs/reference/api.md')

  test('has every field of the status, and no other', () => {
    const declared = /interface NodeStatus \{([\s\S]*?)\n\}/.exec(source('node-runtime/src/api/node-service.ts'))![1]!
    const fields = [...declared.matchAll(/^ {2}readonly (\w+)/gm)].map((match) => match[1]!)
    expect(firstColumnOf(sectionOf(text, 'Status')).sort()).toEqual(fields.sort())
  })

  test('has the limits of the code', () => {
    const [KiB, MiB] = [2 ** 10, 2 ** 20]
    const numbers = sectionOf(text, 'Limits')
      .split('<!--')[0]!
      .match(/\d[\d,]*/g)!
    expect(numbers.map((number) => Number(number.replaceAll(',', '')))).toEqual([
      LIMITS.transactionBytes / KiB,
      LIMITS.batchTransactions,
      LIMITS.batchBytes / MiB,
      LIMITS.transactionsPerPage,
      LIMITS.blocksPerPage,
      LIMITS.pageTransactions,
      LIMITS.pageBytes / MiB,
      LIMITS.apiRequestMs / 1_000,
      LIMITS.apiHeadersMs / 1_000,
      LIMITS.clientWaitMs / 1_000,
      LIMITS.apiConnections,
      LIMITS.subscribers,
    ])
  })
})

test('docs/reference/memory.md has every share of the budget', () => {
  const page = readFileSync(new URL('../../docs/reference/memory.md', import.meta.url), 'utf8')
  const rows = [...page.matchAll(/^\| `?(\w+)`? \| (\d+) \| (\d+) \| (\d+) \|/gm)]
  const table = Object.fromEntries(rows.map(([, name, ...columns]) => [name, columns.map(Number)]))
  expect(table).toEqual({ ...SHARES, budget: Object.values(BUDGET_MIB) })
})

test('docs/reference/commands.md has every exit status, and says after which systemd starts a node again', () => {
  const rows = sectionOf(page('docs/reference/commands.md').text, 'Exit statuses').matchAll(
    /^\| (\d+) \|.*\| (yes|no) \|$/gm,
  )
  const documented = [...rows].map(([, status, again]) => [Number(status), again])
  const statuses = [EXIT_USAGE, ...Object.values(EXIT_STATUS)].sort()
  expect(documented).toEqual(statuses.map((status) => [status, FINAL_STATUSES.includes(status) ? 'no' : 'yes']))
})

test('the code map of ARCHITECTURE.md names every folder of the machines, the authority and the daemon', () => {
  const map = codeSpansOf(sectionOf(page('ARCHITECTURE.md').text, 'Code map'))
  const named = new Set(map.flatMap((code) => code.split('/').at(-1)!))
  const parents = [
    'shared/src/core',
    'shared/src/core/chain',
    'shared/src/core/ledger',
    'shared/src/core/mastership',
    'shared/src/core/node',
    'shared/src/core/mastership/registry',
    'worker/src/objects/authority',
  ]
  const missing = [...parents, 'node-runtime/src', 'node-runtime/src/daemon'].flatMap((parent) =>
    readdirSync(join(ROOT, parent), { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !named.has(entry.name))
      .map(({ name }) => `${parent}/${name}`),
  )
  expect(missing).toEqual([])
})
