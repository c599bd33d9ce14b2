/** CLI27: what `baton cometbft init` writes and refuses. `e2e/long/cometbft-init.test.ts` runs the result. */
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { parse } from 'smol-toml'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { type CometbftInitOptions, cometbftInit } from '../../../node-runtime/src/cli/run/cometbft-init.ts'
import { configCheck } from '../../../node-runtime/src/cli/run/config-check.ts'
import { standInKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { explainError } from '../../../node-runtime/src/platform/program/explain-error.ts'
import { systemdUnit } from '../../../node-runtime/src/platform/program/systemd-unit.ts'
import { outOfReach } from '../../../node-runtime/src/platform/program/unit-reach.ts'

const KEY = standInKey()
let path: string
const read = (file: string) => readFileSync(join(path, file), 'utf8')
const remove = (file: string) => rmSync(join(path, file), { recursive: true })

function write(file: string, text: string): void {
  mkdirSync(dirname(join(path, file)), { recursive: true })
  writeFileSync(join(path, file), text, { mode: 0o700 })
}

function init(options: Partial<CometbftInitOptions> = {}): Promise<void> {
  const hosts = ['a.example.org', 'b.example.org', '2001:db8::1']
  const usual = { program: join(path, 'simd'), hosts, out: join(path, 'out'), preset: 'metro', json: true } as const
  return cometbftInit(join(path, 'old'), { ...usual, ...options })
}

beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'baton-init-'))
  write('simd', '#!/bin/sh\necho --priv_validator_laddr\n')
  write('old/secret.json', KEY)
  write('old/config/genesis.json', '{"chain_id":"main"}')
  write('old/config/node_key.json', standInKey())
  write('old/config/client.toml', 'node = "tcp://localhost:26657"\n')
  write('old/config/app.toml', 'minimum-gas-prices = "1stake"\n[api]\nenable = true\n')
  write(
    'old/config/config.toml',
    `priv_validator_key_file = "${path}/old/secret.json"\n[p2p]\n# Our sentry.\npersistent_peers = "s@sentry:1"\npex = false`,
  )
})
afterEach(() => rmSync(path, { recursive: true }))

test('[CLI27] each host gets the settings and peers of the validator, with keys and ports of its own', async () => {
  await init()
  const text = read('out/nodes/n2/engine/config/config.toml')
  expect(text).toContain('# Our sentry.')
  const peers = /^s@sentry:1,\w{40}@a.example.org:7102,\w{40}@\[2001:db8::1\]:7102,\w{40}@a.example.org:26656$/
  expect(parse(text)).toMatchObject({
    priv_validator_key_file: 'config/priv_validator_key.json',
    rpc: { laddr: 'tcp://127.0.0.1:7103' },
    p2p: { pex: false, persistent_peers: expect.stringMatching(peers) },
  })
  const application = { 'minimum-gas-prices': '1stake', api: { enable: false }, grpc: { enable: false } }
  expect(parse(read('out/nodes/n2/engine/config/app.toml'))).toMatchObject(application)
  expect(read('out/nodes/n2/engine/config/client.toml')).toBe('node = "tcp://127.0.0.1:7103"\n')
  expect(globSync('out/**/*.json', { cwd: path }).filter((file) => read(file) === KEY)).toEqual([
    'out/nodes/n1/validator.key.json',
  ])
  await expect(init()).rejects.toThrow('nothing was written')
})

test.each<readonly [string, () => Promise<void>]>([
  ['cannot be run', () => init({ program: join(path, 'missing') })],
  ['does not show --priv_validator_laddr', () => init({ program: 'true' })],
  [
    'fails: no libwasmvm',
    () => Promise.resolve(write('simd', '#!/bin/sh\necho no libwasmvm; exit 1')).then(() => init()),
  ],
  ['cannot decide by a majority', () => init({ hosts: ['a', 'b'] })],
  ['the same ports', () => init({ hosts: ['a', 'b', 'a:7104'] })],
  ['neither a host name', () => init({ hosts: ['a', 'b', 'c d'] })],
  ['has no validator', () => Promise.resolve(remove('old')).then(() => init())],
  ['genesis.json', () => Promise.resolve(remove('old/config/genesis.json')).then(() => init())],
])('[CLI27] nothing is written, and the error says: %s', async (why, typed) => {
  await expect(typed()).rejects.toThrow(why)
  expect(existsSync(join(path, 'out'))).toBe(false)
})

test.each([
  ['simd', 'cannot be run'],
  ['out/nodes/n1/engine', 'there is no'],
  ['out/nodes/n1/engine/config/genesis.json', 'genesis.json'],
  ['out/nodes/n1/engine/data', 'does not start without'],
])('[CLI27] `config check` fails without %s', async (file, why) => {
  await init()
  const check = () => configCheck(join(path, 'out/nodes/n1/baton.toml'), { json: true })
  await check()
  remove(file)
  await expect(check()).rejects.toThrow(why)
})

test('[CLI27] what the unit cannot reach is named, with the setting that hides it', () => {
  const obstacles = (program: string, folder: string) =>
    outOfReach(join(path, 'n1'), { program, folder }, join(path, 'etc'))
  expect(obstacles('/home/val/simd', '/home/val/.simd')).toEqual([])
  write('n1/baton.service', systemdUnit('validator', 'n1'))
  expect(obstacles('sh', join(path, 'n1/engine'))).toEqual([])
  expect(obstacles('/home/val/simd', '/root/.simd')).toEqual(Array(2).fill(expect.stringContaining('ProtectHome')))
  expect(obstacles('no-such-daemon', '/srv/simd')).toEqual([
    expect.stringContaining('does not find no-such-daemon'),
    expect.stringContaining('ReadWritePaths=/srv/simd'),
  ])
  write('etc/baton.service', systemdUnit('validator', 'n1'))
  write('etc/baton.service.d/own.conf', '[Service]\nProtectHome=no\nReadWritePaths=/home/val\n')
  expect(obstacles('/home/val/simd', '/home/val/.simd')).toEqual([])
})

test.each([
  [{ retryAfterMs: 4_200 }, 'retry in 5 s'],
  [{}, 'retry later'],
])('[CLI1] a refusal with %j tells a person: %s', (details, remedy) => {
  const refusal = new BatonError('SETTLING', 'too soon', { remedy: 'retry after `retryAfterMs`', details })
  expect(explainError(refusal).remedy).toBe(remedy)
})

test('[CLI1] a refusal of a cluster that is its own arbiter says when to try again, too', () => {
  const refusal = new BatonError('SETTLING', 'too soon', { details: { retryAfterMs: 4_200 } })
  expect(explainError(refusal).remedy).toMatch(/is possible in 5 s$/)
})
