/** SH: the cryptography of shares, their files, and the commands that make them. */

import { randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@baton/shared/base/ids'
import type { Recorded, Share } from '@baton/shared/core/mastership/signer/shares/ports'
import type { ShareEntry } from '@baton/shared/formats/share-messages'
import { readShareMessage } from '@baton/shared/wire/share-messages'
import { ed25519 } from '@noble/curves/ed25519.js'
import { expect, test } from 'vitest'
import { split } from '../../../node-runtime/src/cli/run/cometbft-shares.ts'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { shareOf, shareWith, splitKey } from '../../../node-runtime/src/daemon/engines/shares/frost.ts'
import { type Group, librarySigner } from '../../../node-runtime/src/daemon/engines/shares/frost-library.ts'
import { loadSodium, sodiumSigner } from '../../../node-runtime/src/daemon/engines/shares/frost-sodium.ts'
import { RecordFiles } from '../../../node-runtime/src/daemon/engines/shares/record-files.ts'
import { newestFirst, openShare, storeShare } from '../../../node-runtime/src/daemon/engines/shares/share-folder.ts'
import { sharePaths } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'] as NodeId[]
const KEY = standInKey()
const SEED = Buffer.from(JSON.parse(KEY).priv_key.value, 'base64').subarray(0, 32)
const TEXT = Buffer.from('a vote')
const sharesOf = (count: number, threshold: number) => splitKey(SEED, NODES.slice(0, count), threshold).map(shareOf)

/** The first of these holders combines. */
function signWith(shares: Readonly<Record<string, Share>>, change = (_node: string, part: string) => part) {
  const nonces = Object.entries(shares).map(([node, share]) => [node, share.nonce()] as const)
  const signers = Object.fromEntries(nonces.map(([node, { commitment }]) => [node, commitment]))
  const parts = Object.fromEntries(nonces.map(([node, nonce]) => [node, change(node, nonce.sign(signers, TEXT)!)]))
  return Object.values(shares)[0]!.combine(signers, TEXT, parts)
}

test('[SH4] any majority makes a signature that verifies under the key that was split', () => {
  const [three, five] = [sharesOf(3, 2), sharesOf(5, 3)]
  const made = [
    signWith({ n1: three[0]!, n2: three[1]! }),
    signWith({ n3: three[2]!, n1: three[0]! }),
    signWith({ n5: five[4]!, n2: five[1]!, n3: five[2]! }),
  ]
  const { verify } = validatorKeyOf(KEY, 'the key')
  expect(made.map((one) => 'signature' in one && verify(TEXT, bytes(one.signature)))).toEqual([true, true, true])
})

test.each([
  ['another part', '01'.padEnd(64, '0')],
  ['no scalar', 'f'.repeat(64)],
  ['no hex', 'x'],
])('[SH4] a holder that gives %s is named', (_, part) => {
  const [n1, n2, n3] = sharesOf(5, 3) as [Share, Share, Share]
  expect(signWith({ n1, n2, n3 }, (node, right) => (node === 'n3' ? part : right))).toEqual({ liars: ['n3'] })
})

test('[SH5] a share of an earlier split is useless beside a renewed one', () => {
  expect(signWith({ n1: sharesOf(3, 2)[0]!, n2: sharesOf(3, 2)[1]! })).toEqual({ liars: ['n2'] })
})

test('[SH3] a holder can check a voucher of any split of its key, and of no other key', () => {
  const entry = { chain: 'c', height: 1, round: 0, step: 'prevote', content: '', block: null, token: {} } as ShareEntry
  const vouched = { entry, by: NODES[0]!, voucher: sharesOf(3, 2)[0]!.vouch(entry) }
  const foreign = shareOf(splitKey(randomBytes(32), NODES, 3)[1]!)
  const later = sharesOf(5, 3)[1]!
  const changed = [
    { ...vouched, by: NODES[2]! },
    { ...vouched, entry: { ...entry, height: 2 } },
  ]
  expect([later.isVouched(vouched), foreign.isVouched(vouched), changed.some(later.isVouched)]).toEqual([
    true,
    false,
    false,
  ])
})

test('[SH1] a nonce signs once, and not alone or with a point outside the group', () => {
  const [n1, n2] = sharesOf(3, 2) as [Share, Share]
  const [nonce, other] = [n1.nonce(), n2.nonce().commitment]
  const mixed = ed25519.Point.BASE.add(ed25519.Point.fromHex('00'.repeat(32))).toHex()
  const signs = (more: object) => nonce.sign({ n1: nonce.commitment, ...more }, TEXT) !== null
  const withBadPoint = [mixed, '01'.padEnd(64, '0')].flatMap((bad) => [bad + other.slice(64), other.slice(0, 64) + bad])
  expect([{}, { n9: other }, { n1: other, n2: other }, ...withBadPoint.map((n2) => ({ n2 }))].filter(signs)).toEqual([])
  expect([{ n2: other }, { n2: other }].map(signs)).toEqual([true, false])
})

const bytes = (hex: string) => Buffer.from(hex, 'hex')
const hex = (value: Uint8Array) => Buffer.from(value).toString('hex')
const SIGNERS = {
  libsodium: (group: Group, id: number, share: Uint8Array) => sodiumSigner(loadSodium()!, group, id, share),
  'the library': librarySigner,
}

/** Every value of one session. The last signer aggregates, and so does one that has taken no part. */
function sessionOf(
  make: (typeof SIGNERS)['libsodium'],
  group: Group,
  shares: [number, Uint8Array][],
  random: Buffer[],
  text: Buffer,
) {
  const signers = shares.map(([id, share]) => make(group, id, share))
  const nonces = signers.map((signer) => signer.commit(() => random.shift()!))
  const parts = nonces.map(({ sign }) => sign(nonces, text))
  const signatures = [signers.at(-1)!, make(group, ...shares[0]!)].map((one) => one.aggregate(nonces, text, parts))
  return [...nonces.flatMap(({ hiding, binding }) => [hiding, binding]), ...parts, ...signatures].map(hex)
}

test.each(Object.entries(SIGNERS))('[SH1] %s makes the signature of RFC 9591, appendix E.1', (_, make) => {
  const shares = [
    '929dcc590407aae7d388761cddb0c0db6f5627aea8e217f4a033f2ec83d93509',
    'a91e66e012e4364ac9aaa405fcafd370402d9859f7b6685c07eed76bf409e80d',
    'd3cb090a075eb154e82fdb4b3cb507f110040905468bb9c46da8bdea643a9a02',
  ].map(bytes)
  const timesBase = (scalar: Uint8Array) => ed25519.Point.BASE.multiply(ed25519.Point.Fn.fromBytes(scalar)).toBytes()
  const commitments = [
    bytes('15d21ccd7ee42959562fc8aa63224c8851fb3ec85a3faf66040d380fb9738673'),
    timesBase(bytes('178199860edd8c62f5212ee91eff1295d0d670ab4ed4506866bae57e7030b204')),
  ]
  const random = [
    '0fd2e39e111cdc266f6c0f4d0fd45c947761f1f5d3cb583dfcb9bbaf8d4c9fec',
    '69cd85f631d5f7f2721ed5e40519b1366f340a87c2f6856363dbdcda348a7501',
    '86d64a260059e495d0fb4fcc17ea3da7452391baa494d4b00321098ed2a0062f',
    '13e6b25afb2eba51716a9a7d44130c0dbae0004a9ef8d7b5550c8a0e07c61775',
  ].map(bytes)
  const group = { commitments, publicShares: shares.map(timesBase) }
  expect(
    sessionOf(
      make,
      group,
      [
        [1, shares[0]!],
        [3, shares[2]!],
      ],
      random,
      bytes('74657374'),
    ).at(-1),
  ).toBe(
    '36282629c383bb820a88b71cae937d41f2f2adfcc3d02e55507e2fb9e2dd3cbebd9d2b0844e49ae0f3fa935161e1419aab7b47d21a37ebeae1f17d4987b3160b',
  )
})

test.each([[[2, 1]], [[5, 2, 4]], [[1, 2, 3, 5]]])(
  '[SH1] libsodium makes the same bytes as the library for the signers %j',
  (ids) => {
    const files = splitKey(SEED, NODES.slice(0, ids.length === 2 ? 3 : 5), ids.length)
    const group = {
      commitments: files[0]!.commitments.map(bytes),
      publicShares: files[0]!.holders.map((one) => bytes(one.publicShare)),
    }
    const shares = ids.map((id): [number, Uint8Array] => [id, bytes(files[id - 1]!.secret.share)])
    const [random, text] = [[...ids, ...ids].map(() => randomBytes(32)), randomBytes(300)]
    const [fast, oracle] = Object.values(SIGNERS).map((make) => sessionOf(make, group, shares, [...random], text))
    expect(fast).toEqual(oracle)
  },
)

test('[SH1] a holder without libsodium signs together with one that has it', () => {
  const [n1, n2] = splitKey(SEED, NODES.slice(0, 3), 2).map((file, at) =>
    at === 0 ? shareWith(null, file) : shareOf(file),
  ) as [Share, Share]
  expect([signWith({ n1, n2 }), signWith({ n2, n1 })]).toEqual([
    { signature: expect.any(String) },
    { signature: expect.any(String) },
  ])
  const entry = { chain: 'c', token: {} } as ShareEntry
  expect(n1.isVouched({ entry, by: NODES[1]!, voucher: n2.vouch(entry) })).toBe(true)
  expect(n2.isVouched({ entry, by: NODES[0]!, voucher: n1.vouch(entry) })).toBe(true)
})

test('[SH2] a record survives a restart, and a torn write leaves the one before, and two damaged slots are no empty record', async () => {
  const folder = temporaryFolder()
  const open = () =>
    new RecordFiles(
      folder,
      (chain) => chain === 'ours',
      (error) => expect.fail(String(error)),
    )
  const at = (height: number) => ({
    last: null,
    lock: { height, block: 'a'.repeat(64), token: { generation: 0, epoch: 1 } },
    closed: { height: 1, round: 0, step: 'prevote', except: null },
  })
  const files = open()
  for (const height of [1, 2]) {
    files.write('ours', at(height) as Recorded)
    await new Promise<void>((resolve) => files.synced(resolve))
  }
  await files.close()
  expect([open().read('ours'), open().read('theirs')]).toEqual([at(2), null])
  const path = join(folder, readdirSync(folder)[0]!)
  writeFileSync(path, readFileSync(path, 'utf8').replace('"height":2', '"height":9'))
  expect(open().read('ours')).toEqual(at(1))
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll('"height":1', '"height":9'))
  const damaged = open()
  expect([damaged.read('ours'), damaged.damaged()]).toEqual([null, [path]])
  rmSync(path)
  expect([damaged.read('ours'), damaged.damaged()]).toEqual([{ last: null, lock: null }, []])
})

test('[SH5] split refuses holders that could not keep the promise, and a node refuses a share that is not its own', async () => {
  const folder = temporaryFolder()
  const [key, out] = [join(folder, 'key.json'), join(folder, 'out')]
  writeFileSync(key, KEY)
  await expect(split(key, { nodes: ['n1', 'n2'], out })).rejects.toThrow('--nodes needs 3')
  await expect(split(key, { nodes: ['n1', 'n2', 'n2'], out })).rejects.toThrow('different names')
  await expect(split(key, { nodes: NODES, threshold: 2, out })).rejects.toThrow('2 of 5')
  await expect(split(key, { nodes: NODES, threshold: 5, out })).rejects.toThrow('5 of 5')
  expect(existsSync(out)).toBe(false)
  await split(key, { nodes: NODES.slice(0, 3), out, json: true })
  const path = join(out, 'n1.share.json')
  expect(openShare(path, NODES[0]!, null).share).toMatchObject({ threshold: 2, holders: ['n1', 'n2', 'n3'] })
  expect(() => openShare(path, NODES[1]!, null)).toThrow('is the share of n1, and this node is n2')
  const file = JSON.parse(readFileSync(path, 'utf8'))
  writeFileSync(path, JSON.stringify({ ...file, secret: { ...file.secret, share: '01'.padEnd(64, '0') } }))
  expect(() => openShare(path, NODES[0]!, null)).toThrow('is damaged')
})

test('[SH5] the newest share is the one that was added last, whatever the clock of the machine that split the key', () => {
  const folder = temporaryFolder()
  const [late, early] = ['2090', '1990'].map((year) => ({
    ...splitKey(SEED, NODES, 3)[0]!,
    createdAt: `${year}-01-01T00:00:00.000Z`,
  }))
  const yearsAfter = (file: typeof late) => {
    storeShare(folder, shareOf(file!).split, JSON.stringify(file), null)
    const stored = sharePaths(folder).map((path) => openShare(path, NODES[0]!, null))
    return stored.sort(newestFirst).map(({ createdAt }) => createdAt.slice(0, 4))
  }
  expect([late, early, late].map(yearsAfter)).toEqual([['2090'], ['1990', '2090'], ['2090', '1990']])
})

test('[SH2] a message cannot make a record larger than its slot', () => {
  const entry = {
    chain: 'c',
    height: 1,
    round: 0,
    step: 'prevote',
    content: 'a'.repeat(64),
    block: null,
    token: { generation: 0, epoch: 1 },
  }
  const signature = 'b'.repeat(128)
  const isRead = (more: object) =>
    readShareMessage(
      JSON.stringify({ k: 'echo', id: 1, vouched: { entry, by: 'n1', voucher: signature, ...more } }),
    ) !== null
  const padded = `${signature}${'\u0001'.repeat(128)}`
  expect([{ earlier: [signature] }, { voucher: padded }, { earlier: [padded] }].map(isRead)).toEqual([
    true,
    false,
    false,
  ])
})
