/** Whatever an `init` command writes, the nodes accept. */
import { existsSync, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import * as fc from 'fast-check'
import { expect, onTestFinished, test, vi } from 'vitest'
import { networkInit } from '../../../node-runtime/src/cli/create/network-init.ts'
import { cometbftInit } from '../../../node-runtime/src/cli/run/cometbft-init.ts'
import { standInKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const RUNS = times(300, 40)
const preset = fc.constantFrom('fast', 'lan', 'metro', 'wan')
const firstOf = (all: readonly string[]) => fc.integer({ min: 1, max: all.length }).map((count) => all.slice(0, count))
const authority = fc.constantFrom(
  {},
  {},
  { authorityUrl: 'https://baton.example.org' },
  { authorityUrl: 'http://10.0.0.1:8787' },
)

async function expectAccepted<Given>(
  choices: fc.Arbitrary<Given>,
  init: (given: Given, out: string) => Promise<void>,
  examples: [Given][] = [],
) {
  const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => printed.mockRestore())
  let written = 0
  const property = fc.property(choices, async (given) => {
    const out = join(temporaryFolder(), 'out')
    const refusal = await init(given, out).catch((error: unknown) => error)
    if (refusal !== undefined) return void expect([refusal, existsSync(out)]).toEqual([expect.any(BatonError), false])
    const loaded = globSync(join(out, 'nodes/*/baton.toml')).map((file) => loadConfig(file))
    expect([...new Set(loaded.map((one) => one.ok || one.error.message))]).toEqual([true])
    written += 1
  })
  await fc.assert(property, { seed: seedOr(187), numRuns: RUNS, examples })
  expect(written).toBeGreaterThan(RUNS / 8)
}

test('`network init` refuses and writes nothing, or every node accepts its configuration', async () => {
  const usual = {
    network: 'trade',
    layout: 'custom',
    clusters: ['c1', 'c2'],
    sites: ['x', 'y', 'z'],
    nodesPerCluster: 3,
    host: '127.0.0.1',
    basePort: 7100,
    preset: 'lan',
    durability: 'preferred',
  }
  const change = fc.oneof(
    authority,
    fc.record({ clusters: firstOf(['c1', 'c2', 'c3', 'c4']) }),
    fc.record({ sites: firstOf(['x', 'y', 'z', 'w']) }),
    fc.constant({ layout: 'four-company', clusters: ['c1', 'c2', 'c3', 'c4'], sites: ['w', 'x', 'y', 'z'] }),
    fc.record({ nodesPerCluster: fc.integer({ min: 1, max: 5 }) }),
    fc.record({
      host: fc.constantFrom(
        'localhost',
        '::1',
        '0.0.0.0',
        'a.example.org',
        '{node}.{site}.example.org',
        '{site}.example.org',
      ),
    }),
    fc.record({ basePort: fc.constantFrom(1, 8786, 65_520, 65_535) }),
    fc.record({
      preset,
      durability: fc.constantFrom('preferred', 'required'),
    }),
    fc.record({ majority: fc.constantFrom(['all'], ['c1']) }),
    fc.record({ dialOnly: fc.constantFrom(['all'], ['c2']) }),
    fc.record({
      relays: fc.array(fc.constantFrom('r.example.org:7200', '127.0.0.1:7100', '[::1]:7200', '0.0.0.0:1'), {
        maxLength: 3,
      }),
    }),
  )
  await expectAccepted<object[]>(
    fc.array(change, { minLength: 1, maxLength: 6 }),
    (changes, out) => networkInit(Object.assign({ out }, usual, ...changes)),
    [[[{ majority: ['all'] }]]],
  )
})

test('`cometbft init` refuses and writes nothing, or every node accepts its configuration', async () => {
  const home = temporaryFolder()
  mkdirSync(join(home, 'config'))
  const files = {
    simd: '#!/bin/sh\necho --priv_validator_laddr\n',
    'config/priv_validator_key.json': standInKey(),
    'config/node_key.json': standInKey(),
    'config/genesis.json': '{"chain_id":"main"}',
    'config/config.toml': '',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text, { mode: 0o700 })
  const hosts = fc.shuffledSubarray(
    [
      'a.example.org',
      'A.example.org',
      'b.example.org:9000',
      '2001:db8::1',
      '10.0.0.2',
      '127.0.0.1:7100',
      '127.0.0.1:7110',
    ],
    { minLength: 2, maxLength: 5 },
  )
  const choices = fc.record({ hosts, preset, authority, shares: fc.boolean(), isApart: fc.boolean() })
  await expectAccepted(choices, ({ authority, isApart, ...given }, out) => {
    const apart = isApart && { daemons: given.hosts.map((_, at) => `10.1.0.${at + 1}`), trustNetwork: true }
    return cometbftInit(home, { ...given, ...authority, ...apart, program: join(home, 'simd'), out })
  })
})
