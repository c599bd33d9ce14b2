/** SH: the cryptography of shares, their files, and the commands that make them. */

import { createHash, randomBytes } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@baton/shared/base/ids'
import type { Recorded, Share } from '@baton/shared/core/mastership/signer/shares/ports'
import type { ShareEntry } from '@baton/shared/formats/share-messages'
import { ed25519, ed25519_FROST } from '@noble/curves/ed25519.js'
import { expect, test } from 'vitest'
import { split } from '../../../node-runtime/src/cli/run/cometbft-shares.ts'
import { standInKey, validatorKeyOf } from '../../../node-runtime/src/daemon/engines/cometbft/key.ts'
import { frost, shareOf, splitKey } from '../../../node-runtime/src/daemon/engines/shares/frost.ts'
import { RecordFiles } from '../../../node-runtime/src/daemon/engines/shares/record-files.ts'
import { openShare } from '../../../node-runtime/src/daemon/engines/shares/share-folder.ts'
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
  expect(made.map((one) => 'signature' in one && verify(TEXT, one.signature))).toEqual([true, true, true])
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
  expect([{}, { n2: mixed + mixed }, { n9: other }, { n2: other }, { n2: other }].map(signs)).toEqual([
    false,
    false,
    false,
    true,
    false,
  ])
})

test('[SH1] with libsodium, the library makes the same bytes as with its own points', () => {
  const bytesBy = (library: typeof frost, seed: Buffer) => {
    let drawn = 0
    const draw = (length = 0) =>
      new Uint8Array(
        createHash('shake256', { outputLength: length })
          .update(`${seed.toString('hex')} ${drawn++}`)
          .digest(),
      )
    const dealt = library.trustedDealer({ min: 3, max: 5 }, undefined, undefined, draw)
    const secrets = Object.values(dealt.secretShares).slice(1, 4)
    const made = secrets.map((secret) => library.commit(secret, draw))
    const list = made.map(({ commitments }) => commitments)
    const parts = secrets.map((one, at) => [
      one.identifier,
      library.signShare(one, dealt.public, made[at]!.nonces, list, seed),
    ])
    return [dealt, list, parts, library.aggregate(dealt.public, list, seed, Object.fromEntries(parts))]
  }
  expect(frost).not.toBe(ed25519_FROST)
  for (const seed of [randomBytes(1), randomBytes(300)])
    expect(bytesBy(frost, seed)).toEqual(bytesBy(ed25519_FROST, seed))
})

test('[SH2] a record survives a restart, and a torn write leaves the one before', async () => {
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
