import { chmodSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gapsOf, type LiveFacts } from '@baton/shared/insight/going-live'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { configSecure } from '../../../node-runtime/src/cli/run/config-secure.ts'
import { loadConfig } from '../../../node-runtime/src/daemon/load-config.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { gapLines, gapsIn } from '../../../node-runtime/src/operator/status/gap-lines.ts'
import { runBaton } from './run-baton.ts'

let cwd: string
beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'baton-live-'))
  vi.spyOn(process.stdout, 'write').mockReturnValue(true)
})
afterEach(() => {
  vi.restoreAllMocks()
  rmSync(cwd, { recursive: true })
})

const on = (sites: string) => [...sites].map((site, at) => ({ node: `n${at}`, site }))
const CLOSED: LiveFacts = {
  ...{ cluster: 'c1', voters: 1, height: 10, durability: 'required', nodes: on('xyz') },
  ...{ api: { hasTls: true, asksClients: true }, plainAuthorityUrl: null, openSettings: [] },
  ...{ hasWholeKey: false, expectsBackups: true, isWatched: true },
}

test.each<readonly [Partial<LiveFacts>, string]>([
  [{ api: { hasTls: false, asksClients: true } }, 'api-open: .*baton config secure'],
  [{ api: { hasTls: true, asksClients: false } }, 'api-open: .*baton config secure'],
  [{ plainAuthorityUrl: 'http://a:1' }, 'control-plane-plain: .*--authority-url https'],
  [{ openSettings: ['unknown-keys'] }, `unknown-keys: .*'{"set":{"setting":"unknown-keys","value":0}}'.*KEY`],
  [{ openSettings: ['format-1'], voters: 4 }, 'format-1: .*"propose":{"until":90010.*members approve'],
  [{ durability: 'preferred' }, 'one-disk: .*--durability required'],
  [{ hasWholeKey: true }, 'whole-key: .*--nodes n0,n1,n2'],
  [{ expectsBackups: false }, 'no-backup: .*baton-backup.timer'],
  [{ isWatched: false }, 'no-paging: .*webhook'],
  [{ api: null, durability: 'preferred', voters: 2 }, '$'],
  [{ durability: 'preferred', nodes: on('xxy') }, '$'],
  [{ hasWholeKey: true, nodes: on('xy') }, '$'],
])('[ID14] the gap of %j, with its command, is: %s', (facts, told) => {
  const gaps = gapsOf({ ...CLOSED, ...facts }).map(({ code, fix }) => `${code}: ${fix}`)
  expect(gaps).toEqual(told === '$' ? [] : [expect.stringMatching(`^${told}`)])
})

test('[ID14] status names a gap once, and one node of a cluster can do a chore for the others', () => {
  const statuses = [{ isWatched: false, expectsBackups: false }, { isWatched: false }].map((facts, at) => {
    return { cluster: 'c1', node: `n${at}`, gaps: gapsOf({ ...CLOSED, ...facts, durability: 'preferred' }) } as never
  })
  expect(gapsIn(statuses).map(({ code }) => code)).toEqual(['one-disk', 'no-paging'])
  expect(gapLines(statuses).join('\n')).toMatch(/^Still open: .* \(n0, n1\)\.\n {2}To close it: .*$/)
})

/** The file of a node whose API is open, after this edit. */
async function openNode(edit: (toml: string) => string) {
  const clusters = planLayout({ layout: 'custom', clusters: ['c1'], sites: ['x'], nodesPerCluster: 1 })
  const plan = { network: 'trade', clusters, addressOf: addressesFrom('127.0.0.1', 7100, clusters) }
  const { nodes } = await createNetwork({ ...plan, out: join(cwd, 'net'), authorityUrl: 'http://a:1' })
  const file = nodes[0]!.configFile
  const before = edit(readFileSync(file, 'utf8'))
  writeFileSync(file, before)
  chmodSync(file, 0o640)
  return { file, before, read: () => readFileSync(file, 'utf8') }
}
const API_TABLE = /^\[api\]\n[^[]*\[\]\n/m

test.each<readonly [string, (toml: string) => string]>([
  ['line ends of Windows', (toml) => toml.replaceAll('\n', '\r\n')],
  ['tls = false', (toml) => toml.replace('[api]\n', '[api]\ntls = false\n')],
  ['no table [api]', (toml) => toml.replace(API_TABLE, '')],
])('[ID14] `config secure` closes a file with %s, keeps its lines and mode, and can be repeated', async (_, edit) => {
  const { file, before, read } = await openNode(edit)
  await configSecure(file, { authorityUrl: 'https://a:1' })
  const api = { makesCertificate: true, files: { tokens: join(file, '../api.tokens') } }
  expect(loadConfig(file)).toMatchObject({ value: { api, authorityUrl: 'https://a:1' } })
  const text = read()
  expect(before.split('\n').filter((line) => !text.split('\n').includes(line) && !/^(url|tls) /.test(line))).toEqual([])
  expect(/[^\r]\n/.test(text)).toBe(!before.includes('\r'))
  expect([file, api.files.tokens].map((one) => statSync(one).mode & 0o777)).toEqual([0o640, 0o600])
  await configSecure(file, {})
  expect(read()).toBe(text)
})

test('[ID14] `config secure` changes nothing beside an inline table, or for a plain control plane', async () => {
  const { file, before, read } = await openNode((toml) => `api = { names = [] }\n${toml.replace(API_TABLE, '')}`)
  await expect(configSecure(file, {})).rejects.toThrow('nothing was changed')
  await expect(configSecure(file, { authorityUrl: 'http://b:1' })).rejects.toThrow('http://b:1')
  expect(read()).toBe(before)
})

const init = (options: string) => {
  const line = `network init --network trade --out net --host {node}.example.org --layout custom --clusters c1 ${options}`
  return runBaton(line.split(' '), { cwd })
}

test('[ID14, CLI4] a network for real hosts is closed with no option, and its only member writes to two disks', async () => {
  const done = await init('--sites x,y,z --nodes-per-cluster 3 --authority-url https://baton.example.org')
  expect(done.status, done.stderr).toBe(0)
  const genesis = { settings: { 'unknown-keys': 0, 'format-1': 0 }, clusters: [{ policy: { durability: 'required' } }] }
  const api = { makesCertificate: true, files: { tokens: expect.any(String) } }
  expect(loadConfig(join(cwd, 'net/nodes/c1-n1/baton.toml'))).toMatchObject({ value: { genesis, api } })
  expect(readFileSync(join(cwd, 'net/control-plane/baton-control-plane.service'), 'utf8')).not.toContain('0.0.0.0')
})

test.each([
  ['--sites x,y --nodes-per-cluster 3 --authority-url https://baton.example.org', 'choose a --durability'],
  ['--sites x,y,z --nodes-per-cluster 3 --authority-url http://baton.example.org', 'https://'],
])('[ID14, CLI4] `network init %s` is refused', async (options, why) => {
  expect(await init(options)).toMatchObject({ status: 65, stderr: expect.stringContaining(why) })
})
