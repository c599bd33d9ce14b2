/** CLI27: what `baton cometbft init` writes and refuses. `e2e/long/cometbft-init.test.ts` runs the result. */
import { once } from 'node:events'
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import { parse } from 'smol-toml'
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { replaceArbiterNode } from '../../../node-runtime/src/cli/owner/replace-arbiter-node.ts'
import { type CometbftInitOptions, cometbftInit } from '../../../node-runtime/src/cli/run/cometbft-init.ts'
import { addShare } from '../../../node-runtime/src/cli/run/cometbft-shares.ts'
import { configCheck } from '../../../node-runtime/src/cli/run/config-check.ts'
import { riskySettings } from '../../../node-runtime/src/daemon/engines/cometbft/chain-support.ts'
import { homeAt, nodeIdOf } from '../../../node-runtime/src/daemon/engines/cometbft/home.ts'
import { standInKey } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { homeInPlaceOf } from '../../../node-runtime/src/daemon/engines/cometbft/new-home.ts'
import { readShard, shareFromShards } from '../../../node-runtime/src/daemon/engines/shares/horcrux-shard.ts'
import { explainError } from '../../../node-runtime/src/platform/program/explain-error.ts'
import { systemdUnit } from '../../../node-runtime/src/platform/program/systemd-unit.ts'
import { outOfReach } from '../../../node-runtime/src/platform/program/unit-reach.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { horcruxShards } from '../../support/engines/horcrux.ts'
import { runBaton } from './run-baton.ts'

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
  await init({ wholeKey: true })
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

test.each([
  ['399ms', '5ms'],
  ['400ms', '100ms'],
])('[CLI27] with a timeout_commit of %s, the daemons gossip every %s', async (commit, gossip) => {
  const consensus = `[consensus]\ntimeout_commit = "${commit}"\npeer_gossip_sleep_duration = "100ms"`
  write('old/config/config.toml', `${read('old/config/config.toml')}\n${consensus}`)
  await init()
  expect(parse(read('out/nodes/n2/engine/config/config.toml')).consensus).toMatchObject({
    peer_gossip_sleep_duration: gossip,
  })
})

/** The old daemon has a remote signer, and its RPC shows this validator; null: it does not answer. */
async function signsRemotely(validator: string | null): Promise<string> {
  const sync_info = { earliest_block_height: 1, latest_block_height: 9, latest_block_time: '', catching_up: false }
  const result = { node_info: { network: 'main' }, sync_info, validator_info: { address: validator } }
  const server = createServer((request, answer) =>
    validator === null ? request.destroy() : answer.end(JSON.stringify({ result })),
  ).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const rpc = `tcp://127.0.0.1:${(server.address() as AddressInfo).port}`
  write('old/config/config.toml', `priv_validator_laddr = "tcp://0.0.0.0:1234"\n[rpc]\nladdr = "${rpc}"`)
  write('softsign.key', Buffer.from(JSON.parse(KEY).priv_key.value, 'base64').toString('base64', 0, 32))
  return join(path, 'softsign.key')
}

test.each([
  ['shows it', JSON.parse(KEY).address],
  ['does not answer', null],
])('[CLI27] the key of a remote signer is taken if the daemon %s', async (_what, shown) => {
  await init({ key: await signsRemotely(shown), wholeKey: true })
  expect(read('out/nodes/n1/validator.key.json')).toBe(KEY)
  expect(parse(read('out/nodes/n1/engine/config/config.toml')).priv_validator_laddr).toBe('')
})

test('[CLI27] signers apart from their daemons: each reaches its own, and no daemon gets the key', async () => {
  await init({ daemons: ['10.0.0.1', '10.0.0.2:26656', 'fd00::3'], trustNetwork: true, wholeKey: true })
  const engine = { signer: '10.0.0.2:26659', rpc: 'http://10.0.0.2:26657', chain: 'main', trustNetwork: true }
  expect(parse(read('out/nodes/n2/baton.toml'))).toMatchObject({ engine })
  expect(parse(read('out/daemons/n2/config/config.toml'))).toMatchObject({
    priv_validator_laddr: 'tcp://10.0.0.2:26659',
    rpc: { laddr: 'tcp://10.0.0.2:26657', unsafe: false },
    p2p: { laddr: 'tcp://0.0.0.0:26656', persistent_peers: expect.stringContaining('@[fd00::3]:7102') },
  })
  expect(read('out/daemons/n2/chain.service')).toContain(`ExecStart="${path}/simd" start --home /var/lib/chain/n2`)
  expect(globSync('out/**/*.json', { cwd: path }).filter((file) => read(file) === KEY)).toEqual([
    'out/nodes/n1/validator.key.json',
  ])
  for (const node of ['n1', 'n3']) await configCheck(join(path, `out/nodes/${node}/baton.toml`), { json: true })
})

test('[CLI27] without a control plane, certificates and token end together, after five years', async () => {
  await init()
  const payloadOf = (file: string) => JSON.parse(Buffer.from(read(file).split('.')[1]!, 'base64url').toString())
  const { issuedAt, expiresAt } = payloadOf('out/nodes/n3/node.certificate.jws')
  expect((expiresAt - issuedAt) / 86_400_000).toBe(5 * 365)
  expect(payloadOf('out/owners/operator.token').expiresAt).toBe(expiresAt)
})

function publicKeyFile(): string {
  write('public.json', JSON.stringify(PUBLIC))
  return join(path, 'public.json')
}

test('[CLI27] two hosts cannot hold shares, so they get the whole key', async () => {
  await init({ hosts: ['a', 'b'], authorityUrl: 'https://baton.example.org' })
  expect(read('out/nodes/n1/validator.key.json')).toBe(KEY)
})

test.each<readonly [string, () => Promise<void>]>([
  ['has a remote signer', () => signsRemotely(null).then(() => init({ wholeKey: true }))],
  ['votes as AB12', async () => init({ key: await signsRemotely('AB12'), wholeKey: true })],
  ['votes as AB12', async () => init({ key: await signsRemotely('AB12').then(publicKeyFile) })],
  ['--whole-key puts the key on every host', () => init({ wholeKey: true, shares: true })],
  ['unencrypted', () => init({ authorityUrl: 'http://baton.example.org' })],
  ['would get votes signed', () => init({ daemons: ['d1', 'd2', 'd3'] })],
  ['and --daemons 2', () => init({ daemons: ['d1', 'd2'], trustNetwork: true })],
  ['the same ports of b.example.org', () => init({ daemons: ['d1', 'b.example.org:7101', 'd3'], trustNetwork: true })],
  ['cannot be run', () => init({ program: join(path, 'missing') })],
  ['does not show --priv_validator_laddr', () => init({ program: 'true' })],
  [
    'fails: no libwasmvm',
    () => Promise.resolve(write('simd', '#!/bin/sh\necho no libwasmvm; exit 1')).then(() => init()),
  ],
  ['cannot decide by a majority', () => init({ hosts: ['a', 'b'] })],
  ['the same ports', () => init({ hosts: ['a', 'b', 'a:7104'] })],
  ['neither a host name', () => init({ hosts: ['a', 'b', 'c d'] })],
  ['has no validator', () => Promise.resolve(remove('old')).then(() => init({ wholeKey: true }))],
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

test('[SH4] `config check` warns of a node that signs with a share, and has none', async () => {
  await init({ shares: true })
  const { stdout } = await runBaton(['config', 'check', join(path, 'out/nodes/n1/baton.toml')])
  expect(stdout).toMatch(/warning: this node cannot sign, because its share is missing .*add-share/)
})

test('[RL8] the firewall rules of a validator have the port between its daemons', async () => {
  await init()
  const { stdout } = await runBaton(['network', 'firewall', join(path, 'out/nodes/n1/baton.toml')])
  expect(stdout).toMatch(/inside +validator +a\.example\.org:7102 +the engine of n1/)
})

test.each([
  ['has no arbiter node n4', 'n4', {}],
  ['is that of n1', 'n1', {}],
  ['each node starts its own daemon', 'n2', { daemon: 'd2' }],
  ['neither a host name', 'n2', { host: 'c d' }],
  ['only 0 of the 3 nodes answer', 'n2', {}],
])('[MJ1] `node replace` writes nothing, and the error says: %s', async (why, node, options) => {
  await init()
  const url = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
  const usual = { config: join(path, 'out/nodes/n1/baton.toml'), host: 'd.example.org', out: join(path, 'next'), url }
  await expect(
    replaceArbiterNode(node as NodeId, {
      ...usual,
      ...options,
      genesis: '',
      cluster: 'validator',
      reason: 'lost',
      yes: true,
    }),
  ).rejects.toThrow(why)
  expect(existsSync(join(path, 'next'))).toBe(false)
})

test('[MJ1] the daemon of a new host has the peers of one that remains, without the lost one', async () => {
  await init()
  const home = (node: string) => homeAt(join(path, 'out/nodes', node, 'engine'))
  const next = { name: 'n2', peer: { host: 'd.example.org', port: 7102 }, listenHost: '0.0.0.0' }
  const { id, lostId, files } = homeInPlaceOf({ host: 'b.example.org', port: 7102 }, home('n1'), 'a.example.org', next)
  const { content } = files[0] as { content: string }
  expect(lostId).toBe(nodeIdOf(home('n2')))
  for (const kept of [id, 's@sentry:1', `${nodeIdOf(home('n1'))}@a.example.org:7102`]) expect(content).toContain(kept)
  expect(content).not.toContain(lostId)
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
  expect(explainError(refusal).remedy).toMatch(/repeat the command in 5 s$/)
})

const PUBLIC = JSON.parse(KEY).pub_key
test.each([
  ['its folder', null],
  ['show-validator', JSON.stringify(PUBLIC)],
  ['show-validator of the Cosmos SDK', JSON.stringify({ '@type': '/cosmos.crypto.ed25519.PubKey', key: PUBLIC.value })],
  ['a shard of Horcrux', horcruxShards(KEY, 2, 3)[0]!],
])('[CLI27, SH5] from three hosts on, no node gets the key, and each gets the public key from %s', async (_, text) => {
  if (text !== null) write('public.json', text)
  await init({ ...(text !== null && { key: join(path, 'public.json') }) })
  expect(parse(read('out/nodes/n2/baton.toml'))).toMatchObject({ engine: { publicKey: PUBLIC.value } })
  expect(
    globSync('out/**/*.json', { cwd: path }).filter((file) => read(file).includes(JSON.parse(KEY).priv_key.value)),
  ).toEqual([])
})

test.each(['cometbft/PubKeyMlDsa65', 'tendermint/PubKeySecp256k1'])(
  '[CLI27] a key of type %s is refused with its cause',
  async (type) => {
    write('old/secret.json', JSON.stringify({ pub_key: { ...PUBLIC, type }, priv_key: { ...PUBLIC, type } }))
    for (const options of [{}, { wholeKey: true }] as const)
      await expect(init(options)).rejects.toThrow(`has a key of type ${type}`)
  },
)

test('[CLI27] a daemon that asks for signatures of raw bytes is refused with its cause', async () => {
  write('simd', `${read('simd')}# COMET::RAW_BYTES::SIGN\n`)
  await expect(init()).rejects.toThrow('asks its signer to sign raw bytes')
  expect(existsSync(join(path, 'out'))).toBe(false)
})

test('[CLI27] adaptive sync is turned off for the new daemons, and it and libp2p are named', async () => {
  write(
    'old/config/config.toml',
    `${read('old/config/config.toml')}\n[p2p.libp2p]\nenabled = true\n[blocksync]\nadaptive_sync = true\n`,
  )
  const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => printed.mockRestore())
  await init()
  expect(`${printed.mock.calls}`).toMatch(/adaptive_sync turned off.*ignores persistent_peers/)
  const warnings = (folder: string) =>
    riskySettings(homeAt(join(path, folder))).map((text) => /adaptive_sync|libp2p/.exec(text)![0])
  expect([warnings('old'), warnings('out/nodes/n1/engine')]).toEqual([['adaptive_sync', 'libp2p'], ['libp2p']])
})

test('[SH6] a host takes no second shard', async () => {
  await init({ shares: true })
  const [config, shards] = [join(path, 'out/nodes/n1/baton.toml'), horcruxShards(KEY, 2, 3)]
  const add = (text: string) => {
    write('shard.json', text)
    return addShare(join(path, 'shard.json'), { config, json: true })
  }
  await add(shards[0]!)
  await expect(add(shards[1]!)).rejects.toThrow('n1 has shard 1 already')
  const all = new Map(shards.map((text, at) => [`n${at + 1}` as NodeId, readShard(text, 'shard')]))
  await add(JSON.stringify(shareFromShards('n1' as NodeId, all.get('n1' as NodeId)!, all)))
  await expect(add(shards[1]!)).rejects.toThrow('shard 2 is the share of n2')
  await expect(add(horcruxShards(standInKey(), 2, 3)[0]!)).rejects.toThrow('a share of another key')
})
