import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, UnixMs } from '@baton/shared/base/ids'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { verifyNotice } from '@baton/shared/trust/notices'
import { verifyOperatorToken } from '@baton/shared/trust/operator-token'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parseDuration, parseTime } from '../../../node-runtime/src/cli/duration.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { peekFile } from '../../../node-runtime/src/setup/identity/identity-files.ts'
import { OUTSIDER } from '../../support/samples/fixed-network.ts'
import { runBaton } from './run-baton.ts'

const TIMEOUT_MS = 60_000

let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'baton-operators-'))
  const clusters = planLayout({ layout: 'two-company', nodesPerCluster: 2 })
  await createNetwork({
    network: 'trade',
    out: join(folder, 'net'),
    clusters,
    addressOf: addressesFrom('127.0.0.1', 7_100, clusters),
    authorityUrl: 'http://127.0.0.1:1',
  })
})
afterAll(() => rmSync(folder, { recursive: true }))

/** Each default is an option with its value. It is left out if `more` has that option. */
const withDefaults = (defaults: Record<string, string>, more: readonly string[]) => [
  ...Object.entries(defaults).flatMap((pair) => (more.includes(pair[0]) ? [] : pair)),
  ...more,
]
const OF_OWNER = { '--cluster': 'c1', '--owner-key': 'owners/c1.key.pem' }
const ANN = { ...OF_OWNER, '--role': 'operator', '--name': 'Ann', '--expires': '30d' }

const create = (out: string, ...more: string[]) =>
  runBaton(['operator', 'create', '--out', out, ...withDefaults(ANN, more)], { cwd: join(folder, 'net') })

describe('baton operator create', { timeout: TIMEOUT_MS }, () => {
  it('[ID7, CLI3] creates a token offline that has the owner’s signature and is readable by its owner only', async () => {
    const made = await create('ann.token', '--json')
    expect(made.status).toBe(0)
    expect(JSON.parse(made.stderr)).toMatchObject({ option: '--expires' })
    const { file, role, name, expiresAt } = JSON.parse(made.stdout) as {
      file: string
      role: string
      name: string
      expiresAt: number
    }
    expect({ file, role, name }).toEqual({ file: join(folder, 'net/ann.token'), role: 'operator', name: 'Ann' })
    expect(statSync(file).mode & 0o777).toBe(0o600)
    const genesis = parseGenesis(readFileSync(join(folder, 'net/genesis.json'), 'utf8'))
    if (!genesis.ok) throw new Error(genesis.why)
    const token = readFileSync(file, 'utf8').trim()
    const now = Date.now() as UnixMs
    const verified = await verifyOperatorToken(genesis.value, 'c1' as ClusterId, token, now)
    expect(verified).toMatchObject({
      ok: true,
      value: { name: 'Ann', role: 'operator', network: 'trade', expiresAt } as never,
    })
    expect((await create('ann.token')).stderr).toContain('exists: nothing was written')
  })

  it.each([
    ['a key of another cluster', ['--owner-key', 'owners/c2.key.pem'], 78, 'IDENTITY_INVALID'],
    ['an unknown role', ['--role', 'god'], 65, 'viewer, operator, owner'],
    ['a name with a line break', ['--name', 'Ann\nowner'], 65, '--name'],
    ['a cluster that is not in genesis', ['--cluster', 'c9'], 65, 'genesis has no cluster c9'],
    ['an expiry in the past', ['--expires', '2020-01-01T00:00:00Z'], 65, 'is in the past'],
  ])('[ID7, CLI1] refuses %s', async (_, options, status, text) => {
    const refused = await create('other.token', ...options)
    expect({ status: refused.status, stdout: refused.stdout }).toEqual({ status, stdout: '' })
    expect(refused.stderr).toContain(text)
  })
})

describe('baton operator revoke', { timeout: TIMEOUT_MS }, () => {
  const revoke = (id: string, ...more: string[]) => {
    const options = withDefaults({ ...OF_OWNER, '--reason': 'she has left' }, more)
    return runBaton(['operator', 'revoke', id, ...options], { cwd: join(folder, 'net') })
  }

  it('[ID7, ID8, CLI3, CLI9] revokes a token by its id: signed offline, so that anyone can send it', async () => {
    expect(await revoke('token-1', '--out', 'revocation.jws')).toMatchObject({
      status: 65,
      stderr: expect.stringContaining('--yes'),
    })
    const made = await revoke('token-1', '--out', 'revocation.jws', '--json', '--yes')
    expect(made).toMatchObject({ status: 0, stderr: '' })
    const genesis = parseGenesis(readFileSync(join(folder, 'net/genesis.json'), 'utf8'))
    if (!genesis.ok) throw new Error(genesis.why)
    const notice = await verifyNotice(genesis.value, readFileSync(join(folder, 'net/revocation.jws'), 'utf8'))
    const payload = { cluster: 'c1', reason: 'she has left', subject: { kind: 'operator', operator: 'token-1' } }
    expect(notice).toMatchObject({ ok: true, value: { kind: 'revocation', payload } })
    expect(JSON.parse(made.stdout)).toMatchObject({ ...payload, sent: false, file: join(folder, 'net/revocation.jws') })
  })

  it.each([
    ['a missing destination', 'token-1', [], 65, '--authority-url'],
    ['an invalid id', '', ['--out', 'other.jws'], 65, 'not the id of a token'],
    [
      'a key of another cluster',
      'token-1',
      ['--out', 'x.jws', '--owner-key', 'owners/c2.key.pem'],
      78,
      'sign with the private key of',
    ],
  ])('[ID1, ID8, CLI1] refuses %s', async (_, id, options, status, text) => {
    const refused = await revoke(id, '--yes', ...options)
    expect({ status: refused.status, stdout: refused.stdout }).toEqual({ status, stdout: '' })
    expect(refused.stderr).toContain(text)
  })
})

describe('the commands of operators', { timeout: TIMEOUT_MS }, () => {
  it('[ID7, CLI1] say what they need: a token and an address', async () => {
    const env = { BATON_AUTHORITY_URL: 'http://127.0.0.1:1', BATON_OPERATOR_TOKEN_FILE: '' }
    const without = await runBaton(['explain', 'c1'], { env })
    expect(without.status).toBe(65)
    expect(without.stderr).toContain('do:  set BATON_CONTEXT, give --token FILE or set BATON_OPERATOR_TOKEN_FILE')
    await create('bob.token')
    const token = join(folder, 'net/bob.token')
    const nowhere = await runBaton(['explain', 'c1', '--token', token], { env: { BATON_AUTHORITY_URL: '' } })
    expect(nowhere.stderr).toContain('do:  give --authority-url https://…, or set BATON_CONTEXT or BATON_AUTHORITY_URL')
    const silent = await runBaton(['events', 'c1', '--token', token, '--json'], { env })
    expect(silent.status).toBe(69)
    expect(JSON.parse(silent.stderr)).toMatchObject({ error: 'UNREACHABLE' })
  })
})

describe('spans and times', () => {
  it('are read in common notations', () => {
    expect(['90s', '15m', '2h', '30d', '5y'].map((text) => parseDuration('--for', text))).toEqual([
      90_000, 900_000, 7_200_000, 2_592_000_000, 157_680_000_000,
    ])
    expect(parseTime('--at', '2h', 1_000)).toBe(7_201_000)
    expect(parseTime('--at', '2026-01-01T00:00:00Z', 0)).toBe(1_767_225_600_000)
  })

  it.each(['', '2', 'h', '0h', '-1h', '1.5h', '2 h', 'tomorrow', '2026'])('are refused otherwise: "%s"', (text) => {
    expect(() => parseTime('--at', text, 0)).toThrow(/--at/)
    expect(() => parseDuration('--for', text)).toThrow(/--for/)
  })
})

it('[CLI31] a node is revoked by --key and --certificate only if both name one key', {
  timeout: TIMEOUT_MS,
}, async () => {
  const certificate = join(folder, 'net/nodes/c1-n1/node.certificate.jws')
  const revoke = (key: string) => {
    const how = ['--cluster', 'c1', '--reason', 'sold', '--owner-key', 'owners/c1.key.pem', '--out', 'n1.jws', '--yes']
    const what = ['c1-n1', '--certificate', certificate, `--key=${key}`]
    return runBaton(['node', 'revoke', ...what, ...how], { cwd: join(folder, 'net') })
  }
  expect(await revoke(OUTSIDER.publicKey)).toMatchObject({
    status: 65,
    stderr: expect.stringContaining('--key is not'),
  })
  expect(await revoke(peekFile(certificate)!.key)).toMatchObject({ status: 0 })
})
