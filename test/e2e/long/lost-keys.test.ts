/** `baton account` on a real network: c1 guards the client, c2 is named for recovery, and a stranger interferes. */
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { formatAccount } from '@baton/shared/base/codec/account'
import { exportPrivateJwk, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import type { ClusterId, Height, PublicKey } from '@baton/shared/base/ids'
import type { OwnedAction, Party, PlainAction, Writers } from '@baton/shared/core/chain/transactions/actions'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import { loadKey } from '../../../node-runtime/src/setup/identity/load-key.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { runBaton } from '../../unit/cli/run-baton.ts'

const BOTH: Writers = { parties: ['member:c1', 'member:c2'] as Party[], threshold: 2 }
/** More than one proposal takes. */
const RECORDS = Array.from({ length: 70 }, (_, i) => `deed/${i}`)
const HOSTILE = 'note/\u001b[2J\nmoved'

let network: E2eNetwork
let client: BatonClient
let folder: string
let lost: KeyPair
let next: KeyPair
let stranger: KeyPair
let owners: readonly KeyPair[]
let from: string
let to: string

async function does(pair: KeyPair, ...actions: OwnedAction[]) {
  const submitted = await client.execute(pair, actions)
  expect(submitted.receipt).toMatchObject({ ok: true })
  return submitted
}

function account(key: string | null, ...words: string[]) {
  const url = network.files.nodes[0]!.apiAddress
  return runBaton(['account', ...words, '--url', url, ...(key === null ? [] : ['--key', key])], { cwd: folder })
}

const only = (key: PublicKey): Writers => ({ parties: [key], threshold: 1 })
const [C1, C2] = ['owners/c1.key.pem', 'owners/c2.key.pem']

beforeAll(async () => {
  network = await E2eNetwork.start({ clusters: [1, 1], preset: 'wan' })
  folder = dirname(network.files.genesisFile)
  client = new BatonClient({ urls: [network.files.nodes[0]!.apiAddress], genesis: network.files.genesis })
  ;[lost, next, stranger] = await Promise.all([generateKeyPair(), generateKeyPair(), generateKeyPair()])
  ;[from, to] = [formatAccount(lost.publicKey), formatAccount(next.publicKey)]
  owners = await Promise.all([C1, C2].map((file) => loadKey(join(folder, file))))
  writeFileSync(join(folder, 'stranger.json'), await exportPrivateJwk(stranger), { mode: 0o600 })
  await does(
    owners[0]!,
    { kind: 'admit', member: 'c1' as ClusterId, key: from as PublicKey, agent: false },
    { kind: 'asset', asset: 'c1/eur', limit: 1_000, decimals: 2, recovery: BOTH },
    { kind: 'issue', asset: 'c1/eur', to: lost.publicKey, amount: 105 },
    { kind: 'asset', asset: 'c1/plain', limit: 1_000 },
    { kind: 'issue', asset: 'c1/plain', to: lost.publicKey, amount: 7 },
  )
  await client.execute(owners[0]!, { kind: 'mint', to: lost.publicKey, amount: 3 })
  const giving = (key: string): PlainAction[] => [
    { kind: 'put', key, value: '' },
    { kind: 'give', key, writers: only(lost.publicKey), recovery: BOTH },
  ]
  await does(lost, ...RECORDS.flatMap(giving), { kind: 'put', key: HOSTILE, value: '' }, ...giving('sold'))
  await does(lost, { kind: 'give', key: 'sold', writers: only(stranger.publicKey) })
  const [put, give] = giving('gift')
  await does(stranger, put!)
  const { id } = await does(owners[1]!, { kind: 'propose', actions: [give!], until: 1_000_000 as Height })
  await does(stranger, { kind: 'approve', proposal: id })
})
afterAll(async () => {
  await client?.close()
  await network?.stop()
})

test('[LE26] a mistyped account, another member and a move before the freeze are refused with their cause', async () => {
  const mistyped = from.slice(0, -1) + (from.endsWith('q') ? 'p' : 'q')
  for (const [key, words, cause] of [
    [C1, ['freeze', mistyped], 'checksum'],
    [C2, ['freeze', from], 'only an agent of c1'],
    [C1, ['freeze', formatAccount(stranger.publicKey)], 'NOT_GUARDIAN'],
    [C1, ['unfreeze', from], 'NOT_FROZEN'],
    [C1, ['move', from, '--to', to], 'has no successor'],
  ] as const) {
    expect(await account(key, ...words)).toMatchObject({ status: 65, stderr: expect.stringContaining(cause) })
  }
  await does(lost, { kind: 'require', key: 'gift', version: 1 })
})

test('[LE26] a freeze holds at once, can be undone, and names a successor', async () => {
  const act = () => client.execute(lost, { kind: 'pay', to: stranger.publicKey, amount: 1 })
  expect((await account(C1, 'freeze', from)).status).toBe(0)
  await expect(act()).rejects.toThrow('KEY_FROZEN')
  expect((await account(C1, 'unfreeze', from)).status).toBe(0)
  expect((await act()).receipt.ok).toBe(true)
  expect((await account(C1, 'freeze', from, '--successor', to)).status).toBe(0)
  const { stdout } = await account(null, 'show', lost.publicKey)
  expect(stdout).toContain(`successor    ${to}`)
  expect(stdout).toContain('1.05 c1/eur; can be moved by member:c1 and member:c2')
  expect(stdout).toContain(`record ${JSON.stringify(HOSTILE)}; can be moved by nobody`)
  expect(stdout).not.toContain('sold')
})

test('[CLI28, LE27] all that names a recovery moves with the last approval, and no proposal with other actions is signed', async () => {
  const actions: PlainAction[] = [
    { kind: 'move-balance', from: lost.publicKey, to: next.publicKey, asset: 'c1/eur' },
    { kind: 'set', setting: 'unknown-keys', value: 0 },
  ]
  const trap = await does(owners[0]!, { kind: 'propose', actions, until: 1_000_000 as Height })
  const move = async (key: string, ...more: string[]) => {
    const { status, stdout } = await account(key, 'move', from, '--to', to, ...more)
    return `${status}: ${/^\d+ moved, .*/m.exec(stdout)?.[0]}`
  }
  expect(await move('stranger.json')).toBe('65: 0 moved, 73 waiting, 2 staying')
  expect(await move(C2, '--asset', 'c1/eur')).toBe('0: 0 moved, 1 waiting, 0 staying')
  expect(await move(C2)).toBe('65: 0 moved, 73 waiting, 2 staying')
  expect(await move(C1)).toBe('65: 73 moved, 0 waiting, 2 staying')
  expect(await move(C1)).toBe('65: 0 moved, 0 waiting, 2 staying')
  expect((await client.query(`proposal/${trap.id}`)).value).toMatchObject({ approved: [owners[0]!.publicKey] })

  await does(
    next,
    { kind: 'put', key: 'gift', value: 'mine' },
    { kind: 'pay', to: stranger.publicKey, amount: 5, asset: 'c1/eur' },
  )
  expect(JSON.parse((await account(null, 'show', to, '--json')).stdout).holdings).toHaveLength(73)
  expect((await client.provenQuery(`guardian/${from}`)).value).toMatchObject({
    frozen: true,
    successor: next.publicKey,
  })
})
