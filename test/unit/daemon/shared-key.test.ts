/** A node gets the key of its cluster's validator from another node of the cluster, and from nobody else. */
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { KeyFile } from '../../../node-runtime/src/daemon/engines/cometbft/key-file.ts'
import { SharedKey } from '../../../node-runtime/src/daemon/engines/shared-key.ts'

const [OWN, OTHER] = ['c1', 'c2'] as unknown as [ClusterId, ClusterId]
const [A, B, FOREIGN] = ['c1-a', 'c1-b', 'c2-a'] as unknown as [NodeId, NodeId, NodeId]
const LINKS = [
  { node: A, cluster: OWN },
  { node: FOREIGN, cluster: OTHER },
] as unknown as readonly LinkedPeer[]

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'baton-key-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

function sharedKey(file: string, hasShare = false) {
  const sent: (readonly [NodeId, PeerMessage])[] = []
  const key = new SharedKey({
    file: new KeyFile({ keyFile: join(folder, file), passphraseFile: null }),
    hasShare: () => hasShare,
    cluster: OWN,
    links: () => LINKS,
    send: (to, message) => sent.push([to, message]),
    objection: (text) => (text === 'the key' ? null : 'no key'),
    log: { warn: () => undefined, error: () => undefined } as unknown as Log,
  })
  return { key, sent }
}

test('[ID2] a node without the key asks its cluster, and keeps only a valid one, which others cannot read', async () => {
  const { key, sent } = sharedKey('missing')
  const arrived = key.waitForKeyOrShare()
  expect(sent).toEqual([[A, { t: 'wantEngineKey' }]])
  key.onPeer(FOREIGN, { t: 'engineKey', key: 'the key' })
  key.onPeer(A, { t: 'engineKey', key: 'something' })
  expect(() => readFileSync(join(folder, 'missing'))).toThrow('ENOENT')
  expect(key.isAwaited).toBe(true)
  key.onPeer(A, { t: 'engineKey', key: 'the key' })
  expect([await arrived, key.isAwaited]).toEqual([true, false])
  expect(readFileSync(join(folder, 'missing'), 'utf8')).toBe('the key')
  expect(statSync(join(folder, 'missing')).mode & 0o777).toBe(0o600)
  key.onPeer(A, { t: 'engineKey', key: 'the key' })
  key.stop()
})

test('[ID2] the key goes to nodes of the cluster only', () => {
  writeFileSync(join(folder, 'key'), 'the key')
  const { key, sent } = sharedKey('key')
  for (const from of [FOREIGN, B, A]) key.onPeer(from, { t: 'wantEngineKey' })
  expect(sent).toEqual([[A, { t: 'engineKey', key: 'the key' }]])
})

test('a node that stops no longer waits for the key', async () => {
  const { key } = sharedKey('missing')
  const arrived = key.waitForKeyOrShare()
  key.stop()
  expect(await arrived).toBe(false)
})

test('[SH5] a node with a share neither gives the whole key nor takes it', async () => {
  writeFileSync(join(folder, 'whole'), 'the key')
  const [giving, taking] = [sharedKey('whole', true), sharedKey('missing', true)]
  giving.key.onPeer(A, { t: 'wantEngineKey' })
  taking.key.onPeer(A, { t: 'engineKey', key: 'the key' })
  expect([await taking.key.waitForKeyOrShare(), giving.sent, taking.sent]).toEqual([true, [], []])
  expect(() => statSync(join(folder, 'missing'))).toThrow('ENOENT')
})
