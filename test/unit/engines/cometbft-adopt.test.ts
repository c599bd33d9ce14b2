/** SG3: `adopt` and `release` act only on what they know. `e2e/long/cometbft-settings.test.ts` has real folders. */

import { once } from 'node:events'
import { existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { dirname, join } from 'node:path'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import { signStatement } from '@baton/shared/trust/statements'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { adopt, confirmFenced, release, withEngine } from '../../../node-runtime/src/cli/run/cometbft.ts'
import { fork } from '../../../node-runtime/src/cli/run/cometbft-chains.ts'
import { addShare, split } from '../../../node-runtime/src/cli/run/cometbft-shares.ts'
import { delimited, Message, messageOf, varintField } from '../../../node-runtime/src/daemon/engines/cometbft/fields.ts'
import { readFork } from '../../../node-runtime/src/daemon/engines/cometbft/fork-file.ts'
import { homeAt, signedInFile } from '../../../node-runtime/src/daemon/engines/cometbft/home.ts'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { readOrder } from '../../../node-runtime/src/daemon/engines/cometbft/order-file.ts'
import { canonicalVote } from '../../../node-runtime/src/daemon/engines/cometbft/sign-bytes.ts'
import { writeAddresses } from '../../../node-runtime/src/daemon/membership/address-file.ts'
import { openSqliteStore } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { NODE } from '../../support/samples/fixed-network.ts'
import { folder, GOOD } from '../config/fixture.ts'
import { certificateOf, NOW } from '../daemon/membership-fixture.ts'

const KEY = standInKey()
const [KEY_FILE, STATE_FILE] = ['old/config/priv_validator_key.json', 'old/data/priv_validator_state.json']
const at = (height: number) => ({ height, round: 1, step: 'prevote' }) as const

let path: string
/** Of the other node of the cluster. */
let otherPort: number
let options: { config: string; yes: true; json: true }
const read = (file: string) => readFileSync(join(path, file), 'utf8')
const remove = (file: string) => rmSync(join(path, file), { recursive: true })
const adoptOld = () => adopt(join(path, 'old'), options)
const allFiles = () => globSync('**/*.*', { cwd: path }).map((file) => [file, read(file)])

function write(file: string, text: string): void {
  mkdirSync(dirname(join(path, file)), { recursive: true })
  writeFileSync(join(path, file), text, { mode: 0o600 })
}

function stateAt(height: number, key = KEY): string {
  const signature = Buffer.from(validatorKeyOf(key, '').sign(Buffer.of(1))).toString('base64')
  return JSON.stringify({ height: String(height), round: 1, step: 2, signature, signbytes: '01' })
}

function useEngine(home: string, key = 'validator.json'): void {
  write(
    'baton.toml',
    `${GOOD.replace(':7102', `:${otherPort}`)}[engine]\nkind = "cometbft"\nhome = "${home}"\nkey = "${key}"\n`,
  )
}

beforeEach(async () => {
  otherPort = (await freePorts(1))[0]!
  path = folder()
  options = { config: join(path, 'baton.toml'), yes: true, json: true }
  useEngine('new')
  write('validator.json', KEY)
  write(KEY_FILE, KEY)
  write(STATE_FILE, stateAt(12))
  write('new/config/config.toml', '')
  for (const home of ['old', 'new']) write(`${home}/config/genesis.json`, '{"chain_id":"main"}')
})
afterEach(() => rmSync(path, { recursive: true }))

test.each(['new', 'old'])(
  '[SG3] a stopped validator gives its key and its last place to a cluster in the %s folder',
  async (home) => {
    useEngine(home)
    remove('validator.json')
    await adoptOld()
    await adoptOld()
    expect(readOrder(join(path, 'data'))?.place).toEqual(at(12))
    expect([read('validator.json'), read(`${KEY_FILE}.under-baton`)]).toEqual([KEY, KEY])
    expect(validatorKeyOf(read(KEY_FILE), '').address).not.toBe(validatorKeyOf(KEY, '').address)
  },
)

test('[SG3] the key and the sign state are those that config.toml names', async () => {
  const files = `priv_validator_key_file = "${path}/keys/k.json"\npriv_validator_state_file = "s.json"`
  write('old/config/config.toml', `${files}\n[rpc]\nladdr = ""`)
  write('keys/k.json', KEY)
  write('old/s.json', stateAt(40))
  await adoptOld()
  expect(readOrder(join(path, 'data'))?.place).toEqual(at(40))
  expect(read('keys/k.json')).not.toBe(KEY)
})

const NOTHING = '{"height":"0","round":0,"step":0}'
test.each<readonly [string, () => unknown, string]>([
  ['that does not exist', () => remove('old'), 'has no validator'],
  ['of another validator', () => write(KEY_FILE, standInKey()), 'is not the key in'],
  ['of another chain', () => write('old/config/genesis.json', '{"chain_id":"test"}'), 'is for the chain test'],
  ['without its sign state', () => remove(STATE_FILE), 'the last vote is unknown'],
  ['with a damaged sign state', () => write(STATE_FILE, '{"height":null}'), 'is damaged'],
  ['with the sign state of another key', () => write(STATE_FILE, stateAt(3, standInKey())), 'of another key'],
  ['with a damaged config.toml', () => write('old/config/config.toml', 'a = ['), 'cannot be read'],
  [
    'with another signer',
    () => write('old/config/config.toml', 'priv_validator_laddr = "unix://kms"'),
    'remote signer',
  ],
  ['whose key file is engine.key', () => useEngine('new', KEY_FILE), 'must lose the key'],
  [
    'of a node that is no validator',
    () => [remove('validator.json'), write(STATE_FILE, NOTHING)],
    'has signed nothing',
  ],
  [
    'whose sign state was reset after an earlier adoption',
    () => [write(`${KEY_FILE}.under-baton`, KEY), write(KEY_FILE, standInKey()), write(STATE_FILE, NOTHING)],
    'may have been reset',
  ],
  [
    'with a key that Baton cannot use',
    () => [remove('validator.json'), write(KEY_FILE, KEY.replace('PrivKeyEd25519', 'PrivKeySecp256k1'))],
    'not supported',
  ],
])('[SG3] adopt refuses a folder %s, and changes nothing', async (_what, prepare, why) => {
  prepare()
  const before = allFiles()
  await expect(adoptOld()).rejects.toThrow(why)
  expect(allFiles()).toEqual(before)
})

test('[SG3] a release without a log is refused, unless the operator names the last place', async () => {
  await expect(release(options)).rejects.toThrow('has no log')
  await expect(release({ ...options, signedUpTo: '1e3' })).rejects.toThrow('is no height')
  expect([existsSync(join(path, 'data')), existsSync(homeAt(join(path, 'new')).keyFile)]).toEqual([false, false])
  useEngine('mistyped')
  await expect(release({ ...options, signedUpTo: '5' })).rejects.toThrow('there is no')
})

test('[SG3] a release never lowers what was signed, and keeps the key that it replaces', async () => {
  const other = standInKey()
  write('new/config/config.toml', 'priv_validator_key_file = "k.json"\npriv_validator_state_file = "s.json"')
  write('new/k.json', other)
  await adoptOld()
  const after = async (signedUpTo: string) => {
    await release({ ...options, signedUpTo })
    return signedInFile(homeAt(join(path, 'new')))
  }
  expect(await after('5')).toEqual(at(12))
  expect(await after('20/2')).toEqual({ height: 20, round: 2, step: 'precommit' })
  expect(await after('19')).toMatchObject({ height: 20 })
  expect([read('new/k.json'), read('new/k.json.before-release')]).toEqual([KEY, other])
})

test('[SG3] a release is refused while another node of the cluster runs, whatever the operator says', async () => {
  const server = createServer().listen(otherPort, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const before = allFiles()
  const refusal = `could sign (c1-n2 at 127.0.0.1:${otherPort}`
  await expect(release({ ...options, signedUpTo: '5', fenced: ['c1-n2'] })).rejects.toThrow(refusal)
  expect(allFiles()).toEqual(before)
})

test.each(['c1-n2', 'joined'])(
  '[SG3, MB40] a release is refused while %s runs at the address that it has signed',
  async (node) => {
    const server = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
    const { jws } = await certificateOf({ node: node as NodeId, cluster: 'c1' as ClusterId })
    const statement = await signStatement('address', { certificate: jws, issuedAt: NOW, address }, NODE.privateKey)
    mkdirSync(join(path, 'data'))
    writeAddresses(join(path, 'data'), { statements: [statement], routes: [] })
    await expect(release({ ...options, signedUpTo: '5' })).rejects.toThrow(`could sign (${node} at ${address})`)
    // Only for a node that has left does the word of the operator outweigh an open port.
    const fenced = release({ ...options, signedUpTo: '5', fenced: [node] }).then(() => 'released', String)
    expect((await fenced).includes('still runs')).toBe(node === 'c1-n2')
  },
)

test('[SG3] a release needs the word of the operator for a node that it cannot ask', async () => {
  const store = openSqliteStore({ folder: join(path, 'data') })
  store.load()
  store.apply([{ kind: 'nodes', nodes: ['c1-n2', 'joined'] as NodeId[] }])
  store.commit()
  store.close()
  const hasKey = () => existsSync(homeAt(join(path, 'new')).keyFile)
  const refused = release({ ...options, signedUpTo: '5' })
  await expect(refused).rejects.toMatchObject({ remedy: expect.stringMatching(/ --fenced joined$/) })
  expect(hasKey()).toBe(false)
  await release({ ...options, signedUpTo: '5', fenced: ['joined'] })
  expect(hasKey()).toBe(true)
})

test('[SG3] an operator can name the last place for a chain that has stalled', async () => {
  mkdirSync(join(path, 'data'))
  await confirmFenced({ ...options, signedUpTo: '7/0' })
  expect(readOrder(join(path, 'data'))?.place).toEqual({ height: 7, round: 0, step: 'precommit' })
})

test.each([
  ['laddr = "unix://rpc.sock, tcp://0.0.0.0:7"', 'http://127.0.0.1:7'],
  ['laddr = ""', null],
  ['tls_cert_file = "c"\ntls_key_file = "k"', null],
])('the RPC of a node with %j is at %s', (settings, url) => {
  write('new/config/config.toml', `[rpc]\n${settings}`)
  expect(homeAt(join(path, 'new')).rpc).toBe(url)
})

test('[SH5] a node with a share adopts no validator with another key, and takes no share of another key', async () => {
  const { node } = withEngine(options.config)
  const shareOf = async (key: string, out: string) => {
    write('whole.json', key)
    await split(join(path, 'whole.json'), { nodes: [node, 'x', 'y'], out: join(path, out), json: true })
    return join(path, out, `${node}.share.json`)
  }
  await expect(addShare(await shareOf(standInKey(), 'foreign'), options)).rejects.toThrow('a share of another key')
  const own = await shareOf(KEY, 'own')
  await addShare(own, options)
  expect(existsSync(own)).toBe(false)
  remove('validator.json')
  const other = standInKey()
  write(KEY_FILE, other)
  write(STATE_FILE, stateAt(12, other))
  await expect(adoptOld()).rejects.toThrow('has a share of another key')
  expect(read(KEY_FILE)).toBe(other)
})

test('[SG11] a fork is ordered only to the chain that the node is set up for', async () => {
  mkdirSync(join(path, 'data'))
  await expect(fork({ ...options, from: 'main', to: 'next' })).rejects.toThrow(
    'set up for the chain main, not for next',
  )
  await expect(fork({ ...options, from: 'main', to: 'main' })).rejects.toThrow('are the same chain')
  await expect(fork({ ...options, from: 'x'.repeat(65), to: 'main' })).rejects.toThrow('--from is no id of a chain')
  expect(readFork(join(path, 'data'))).toBeNull()
  await confirmFenced({ ...options, signedUpTo: '7000' })
  await fork({ ...options, from: 'test', to: 'main' })
  expect([readFork(join(path, 'data')), readOrder(join(path, 'data'))]).toEqual([{ from: 'test', to: 'main' }, null])
})

test.each([
  ['main', 900],
  ['test', 5],
])(
  '[SG11] after a release for the chain main, a higher sign state of the chain %s has the height %d',
  async (chain, height) => {
    const signbytes = Buffer.from(
      delimited(canonicalVote(new Message(messageOf([varintField(1, 1)])), chain, null)),
    ).toString('hex')
    write(
      'new/data/priv_validator_state.json',
      JSON.stringify({ height: '900', round: 0, step: 2, signature: 'AA==', signbytes }),
    )
    await release({ ...options, signedUpTo: '5' })
    expect(signedInFile(homeAt(join(path, 'new')))?.height).toBe(height)
  },
)
