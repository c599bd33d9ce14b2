import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { RECORDS_AND_TRANSFERS } from '@baton/shared/core/ledger/built-in/records-and-transfers'
import { TIMING_PRESETS } from '@baton/shared/formats/genesis/genesis'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ENGINE_KINDS } from '../../../node-runtime/src/daemon/engines/kinds.ts'
import { systemdUnit } from '../../../node-runtime/src/platform/program/systemd-unit.ts'
import { engineSchema } from '../../../node-runtime/src/setup/config/engine-table.ts'
import { configSchema, knownKeys } from '../../../node-runtime/src/setup/config/schema.ts'
import { makeAuthority } from '../../support/connections/x509.ts'
import { folder, GENESIS, parseConfig } from './fixture.ts'

const KNOWN_KEYS = knownKeys(configSchema('/', engineSchema(ENGINE_KINDS)))
const SAMPLES = join(import.meta.dirname, '../../../node-runtime/samples')
const reference = readFileSync(join(SAMPLES, 'reference.toml'), 'utf8')
/** The same text with every default uncommented. */
const written = reference.replace(/^# (?=[a-zA-Z]+ = )/gm, '')

let path: string
beforeAll(async () => {
  path = folder()
  const authority = await makeAuthority('clients')
  const { certificate, key } = await authority.issue('ledger.example.org')
  const files = { 'api.crt': certificate, 'api.key': key, 'clients-ca.crt': authority.ca, 'api.tokens': '' }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(path, name), text, { mode: 0o600 })
  writeFileSync(join(path, 'webhook.secret'), 'a secret of the receiver', { mode: 0o600 })
  writeFileSync(join(path, 'genesis.json'), JSON.stringify({ ...GENESIS, application: RECORDS_AND_TRANSFERS }))
})
afterAll(() => rmSync(path, { recursive: true }))

function read(text: string): object {
  const parsed = parseConfig(text, join(path, 'baton.toml'))
  if (!parsed.ok) throw parsed.error
  return parsed.value
}

describe('the samples', () => {
  it('[CF1] reference.toml is a valid configuration, and the defaults that it shows are correct', () => {
    const whatIsWritten = { timing: null, consensusSet: null }
    expect({ ...read(written), ...whatIsWritten }).toEqual({ ...read(reference), ...whatIsWritten })
    expect(read(written)).toMatchObject({ timing: { preset: 'lan', ...TIMING_PRESETS.lan } })
  })

  it('[CF2] reference.toml contains every key, except those that cannot stand beside engine.program', () => {
    let table = ''
    const named = new Set<string>()
    for (const line of written.split('\n')) {
      const header = /^\[+([a-z]+)\]+$/.exec(line)
      const key = /^([a-zA-Z]+) = /.exec(line)
      if (header) table = header[1]!
      if (key) named.add(`${table}.${key[1]}`)
    }
    const tables = Object.keys(KNOWN_KEYS)
    const overTcp = ['signer', 'rpc', 'chain', 'trustNetwork']
    const elsewhere = [...overTcp, 'fence', 'promote', 'demote', 'probe', 'commandMs', 'run'].map(
      (key) => `engine.${key}`,
    )
    for (const key of elsewhere) expect(reference).toContain(`\`${key.replace('engine.', '')}\``)
    const known = Object.entries(KNOWN_KEYS)
      .flatMap(([name, keys]) => keys.map((key) => `${name}.${key}`))
      .filter((key) => !elsewhere.includes(key))
    expect([...named].sort()).toEqual(known.filter((key) => !tables.includes(key.slice(1))).sort())
  })

  it('[CLI4] baton.service equals the file that `baton network init` writes', () => {
    expect(readFileSync(join(SAMPLES, 'baton.service'), 'utf8')).toBe(systemdUnit('trade', 'c1-n1'))
  })
})
