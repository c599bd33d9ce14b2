/** The folders of a validator whose three hosts have signed with shares of its key, in one chain and then in its fork, until they lost power. */

import { verify } from 'node:crypto'
import { existsSync } from 'node:fs'
import type { NodeId } from '@baton/shared/base/ids'
import { stateInChain } from '@baton/shared/core/mastership/signer/sign-chains'
import { NOTHING_SIGNED, signRules } from '@baton/shared/core/mastership/signer/sign-rules'
import { decodeContent } from '@baton/shared/formats/log/content-codec'
import { assert, describe, expect, test } from 'vitest'
import { isCometbft } from '../../../node-runtime/src/daemon/engines/cometbft/kind.ts'
import { lastSigned } from '../../../node-runtime/src/daemon/engines/cometbft/last-signed.ts'
import { RecordFiles } from '../../../node-runtime/src/daemon/engines/shares/record-files.ts'
import { openShare } from '../../../node-runtime/src/daemon/engines/shares/share-folder.ts'
import { sharePaths, sharesFolder } from '../../../node-runtime/src/daemon/engines/shares/share-paths.ts'
import { readStoredNode } from '../../../node-runtime/src/daemon/store/sqlite-store.ts'
import { unpackReleased, WITH_VERSION_4 } from '../../support/released/folders.ts'
import { HASH_A } from '../../support/samples/fixed-network.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'

const NODES = ['c1-n1', 'c1-n2', 'c1-n3']

describe.each(WITH_VERSION_4)('the validator with shares of version $version', { timeout: 60_000 }, (release) => {
  const { master, publicKey, chains } = release.shares
  const unpack = (node: string) => unpackReleased({ ...release, node: `shares/${node}` }, temporaryFolder())

  function holder(name: string) {
    const { engine, node, dataFolder } = unpack(name)
    assert(isCometbft(engine))
    expect([existsSync(engine.keyFile), sharePaths(dataFolder).length]).toEqual([false, 1])
    return { node, dataFolder, share: openShare(sharePaths(dataFolder)[0]!, node, engine.passphraseFile).share }
  }

  test('[SH1] no host has the key, and any two shares sign for the validator', () => {
    const holders = NODES.map(holder)
    const text = Buffer.from('a vote')
    const key = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey, 'base64').toString('base64url') }
    for (const absent of holders) {
      const two = holders.filter((one) => one !== absent).map((one) => ({ ...one, nonce: one.share.nonce() }))
      const signers = Object.fromEntries(two.map(({ node, nonce }) => [node, nonce.commitment]))
      const parts = Object.fromEntries(two.map(({ node, nonce }) => [node, nonce.sign(signers, text)!]))
      const combined = two[0]!.share.combine(signers, text, parts)
      assert('signature' in combined)
      expect(verify(null, text, { key, format: 'jwk' }, Buffer.from(combined.signature, 'hex'))).toBe(true)
    }
  })

  test('[SH2] in each chain, at least two holders know what they have agreed to', () => {
    const holders = NODES.map(holder)
    for (const { id, decided } of chains) {
      const knowing = holders.filter(({ dataFolder, share }) => {
        const last = new RecordFiles(
          sharesFolder(dataFolder),
          () => false,
          () => expect.unreachable(),
        ).read(id)?.last
        return last && last.entry.chain === id && last.entry.height >= decided && share.isVouched(last)
      })
      expect(knowing.length, id).toBeGreaterThanOrEqual(2)
    }
  })

  test.each(chains)('[SG11] the master knows its last signature in the chain $id', ({ id, decided, signed }) => {
    const others = new Map(NODES.filter((node) => node !== master).map((node) => [node as NodeId, NOTHING_SIGNED]))
    expect(lastSigned(unpack(master), null, id, others)).toEqual(signed)
    expect(signed.height).toBeGreaterThanOrEqual(decided)
  })

  test('[SG11] its log binds it to the new chain, and keeps the state of the old one', () => {
    const [before, after] = chains
    assert(before !== undefined && after !== undefined && before.id !== after.id)
    const { own, entries } = readStoredNode(unpack(master).dataFolder)
    const entry = entries.findLast(({ kind }) => kind === 'signature')!
    const content = decodeContent(entry.kind, entry.body)
    assert(content.ok && content.value.kind === 'signature')
    const { state } = content.value
    expect(state).toMatchObject({ chain: after.id, former: [{ chain: before.id }] })
    expect(stateInChain(state, before.id)?.last).toMatchObject(before.signed)
    const next = { ...state.last!, block: null, content: HASH_A, height: after.signed.height + 1 }
    expect(signRules(state, { ...next, chain: after.id }, own!.token)).toMatchObject({ kind: 'sign' })
    expect(signRules(state, { ...next, chain: before.id }, own!.token)).toMatchObject({ kind: 'refuse' })
  })
})
