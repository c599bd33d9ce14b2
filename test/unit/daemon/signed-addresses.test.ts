import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import type { Addresses } from '@baton/shared/formats/peer-messages'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import { verifyCertificate } from '@baton/shared/trust/certificate-chain'
import { peekStatement, signStatement } from '@baton/shared/trust/statements'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { expect, onTestFinished, test, vi } from 'vitest'
import { SignedAddresses } from '../../../node-runtime/src/daemon/membership/signed-addresses.ts'
import {
  C1,
  C1A,
  C1B,
  C2,
  C2A,
  DELEGATE,
  GENESIS,
  NODE,
  OUTSIDER,
  OWNER_C1,
  OWNER_C2,
} from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'
import { certificateOf, NOW } from './membership-fixture.ts'

const OF_C2A = { cluster: C2, node: C2A, key: DELEGATE.publicKey }

async function said(address: string, at: number, of: Partial<NodeCertificate> = OF_C2A, by: KeyPair = DELEGATE) {
  const { jws } = await certificateOf(of, of.cluster === C2 ? OWNER_C2 : OWNER_C1)
  return signStatement('address', { certificate: jws, issuedAt: (NOW + at) as UnixMs, address }, by.privateKey)
}

function folder(): string {
  const made = mkdtempSync(join(tmpdir(), 'baton-addresses-'))
  onTestFinished(() => rmSync(made, { recursive: true, force: true }))
  return made
}

/** The node c1-a, whose configuration names c2-a. */
async function started(dataFolder = folder(), configured = 'old:1') {
  const open: LinkedPeer[] = []
  const sent: (readonly [NodeId, readonly Jws[]])[] = []
  const refused: string[] = []
  const warned: string[] = []
  const revoked = new Set<string>()
  const peers = [{ node: C2A, cluster: C2, address: configured }]
  const host = testNode({
    config: { node: C1A, cluster: C1, peers, advertise: { peer: 'self:1' }, links: { relays: [] }, dataFolder },
    identity: { keys: NODE },
    links: () => ({ open: () => open, setPeers() {} }),
    send: (to: NodeId, { statements }: Addresses) => sent.push([to, statements]),
    clock: { wallNow: () => NOW },
    log: { warn: (_: object, text: string) => warned.push(text) },
    credentials: { certificate: (jws: Jws) => verifyCertificate(GENESIS, jws) },
    refusals: { refused: ({ why }: { why: string }) => refused.push(why) },
  })
  const addresses = new SignedAddresses(host, { isRefused: ({ key }) => revoked.has(key), holderOf: () => null })
  await addresses.sign((await certificateOf({})).jws)
  const link = (node: NodeId, cluster: string, dialed?: string) => open.push({ node, cluster, dialed } as LinkedPeer)
  const dialed = (node = C2A) => addresses.book.peers().get(node)?.address
  const turns = (count: number) =>
    Array.from({ length: count }, () => {
      addresses.look()
      return dialed()
    })
  return { addresses, dataFolder, open, sent, refused, warned, revoked, link, dialed, turns }
}

test('[MB40] a node that has moved is dialed at its new address, also after a restart, and an old statement changes nothing', async () => {
  const { addresses, dataFolder, dialed } = await started()
  await addresses.take(C1B, [await said('old:1', 1), await said('new:1', 2), await said('old:1', 1)])
  expect(dialed()).toBe('new:1')
  addresses.store()
  const again = await started(dataFolder)
  expect([again.dialed(), again.addresses.own]).toEqual(['new:1', addresses.own])
})

test('[MB40] only a node itself says where it listens', async () => {
  const { addresses, refused, turns } = await started()
  const ofOtherOwner = await said('thief:2', 1, { ...OF_C2A, cluster: C1 })
  await addresses.take(C1B, [await said('thief:1', 1, OF_C2A, OUTSIDER), ofOtherOwner, 'no statement'])
  expect(turns(3)).toEqual(['old:1', 'old:1', 'old:1'])
  expect(refused).toEqual([expect.stringContaining('not signed by'), expect.stringContaining('not a compact JWS')])
})

test('[MB40, ID2, ID8] a replaced or revoked key cannot hold an address with a date in the future', async () => {
  const { addresses, dialed, revoked } = await started()
  const ofKey = (key: KeyPair, at: number) => ({ node: C1B, key: key.publicKey, issuedAt: (NOW + at) as UnixMs })
  const stolen = await said('thief:1', 1e9, ofKey(OUTSIDER, 0), OUTSIDER)
  await addresses.take(C2A, [stolen, await said('real:1', 1, ofKey(DELEGATE, 1)), stolen])
  expect(dialed(C1B)).toBe('real:1')
  revoked.add(DELEGATE.publicKey)
  await addresses.take(C2A, [await said('revoked:1', 2, ofKey(DELEGATE, 1))])
  expect(dialed(C1B)).toBe('real:1')
})

test('[MB40] each statement crosses a link once', async () => {
  const { addresses, link, sent, turns } = await started()
  link(C2A, C2)
  link(C1B, C1)
  const statement = await said('new:1', 1)
  await addresses.take(C2A, [statement])
  turns(2)
  expect(sent).toEqual([
    [C2A, [addresses.own]],
    [C1B, [addresses.own, statement]],
  ])
})

test('[MB40] a node signs again when a copy of it has signed a later address', async () => {
  const { addresses } = await started()
  await addresses.take(C2A, [await said('copy:1', 5_000, {}, NODE)])
  addresses.look()
  await vi.waitFor(() =>
    expect(peekStatement('address', addresses.own)).toMatchObject({
      payload: { address: 'self:1', issuedAt: NOW + 5_001 },
    }),
  )
})

test('[MB41] two addresses are tried in turn, and the one that has worked stays until one of them changes', async () => {
  const { addresses, dataFolder, open, link, turns } = await started(folder(), 'proxy:1')
  const direct = await said('direct:1', 1)
  await addresses.take(C1B, [direct])
  expect(turns(3)).toEqual(['proxy:1', 'direct:1', 'proxy:1'])
  link(C2A, C2, 'proxy:1')
  await addresses.take(C2A, [direct])
  open.pop()
  expect(turns(3)).toEqual(['proxy:1', 'proxy:1', 'proxy:1'])
  expect((await started(dataFolder, 'proxy:1')).turns(2)).toEqual(['proxy:1', 'proxy:1'])
  expect((await started(dataFolder, 'proxy:2')).turns(2)).toEqual(['proxy:2', 'direct:1'])
  await addresses.take(C1B, [await said('direct:2', 2)])
  expect(turns(2)).toEqual(['direct:2', 'proxy:1'])
})

test('[MB40] a damaged file of addresses does not stop a node, which names the file and writes it anew', async () => {
  const dataFolder = folder()
  expect((await started(dataFolder)).warned).toEqual([])
  writeFileSync(join(dataFolder, 'addresses.json'), '{"statements": [')
  const { addresses, dialed, warned } = await started(dataFolder)
  expect([dialed(), warned]).toEqual(['old:1', [expect.stringContaining('addresses.json is damaged')]])
  addresses.store()
  expect((await started(dataFolder)).warned).toEqual([])
})
