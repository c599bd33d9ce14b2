import { once } from 'node:events'
import { connect } from 'node:tls'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import type { UnixMs } from '@baton/shared/base/ids'
import type { Revocation } from '@baton/shared/formats/statements/types'
import { verifyAccessToken } from '@baton/shared/trust/access-token'
import { withOwnerKeys } from '@baton/shared/trust/owner-keys'
import { expect, test } from 'vitest'
import { signAccessToken, signAsNode } from '../../../node-runtime/src/setup/identity/access-token.ts'
import { C1, OUTSIDER } from '../../support/samples/fixed-network.ts'
import { closedNetwork } from './closed-network.ts'

const OF_NODE = { audience: 'api', expiresAt: Date.UTC(9999, 0) } as const
const revocation = (subject: Revocation['subject']) => ({ cluster: C1, subject }) as Revocation

test('[ID11] a token counts only for its audience, cluster and genesis, and until it expires', async () => {
  const { files, prepare, tokenOf } = await closedNetwork()
  const { checkToken } = await prepare('c1-n1')
  const { identity } = (await prepare('c2-n1')).carried
  const borrowed = { ...identity, certificateJws: (await prepare('c1-n2')).carried.identity.certificateJws }
  const forC1 = { ...OF_NODE, cluster: C1, name: 'c2-n1', certificate: identity.certificateJws }
  expect(await checkToken(await tokenOf('c1'))).toBeNull()
  for (const [token, why] of [
    [tokenOf('c1', { audience: 'registry' }), /is for the registry/],
    [tokenOf('c2'), /is for the nodes of c2/],
    [tokenOf('c2', { cluster: C1 }), /sign/],
    [signAsNode(files.genesis, borrowed, OF_NODE), /sign/],
    [
      signAccessToken(files.genesis, forC1, (bytes) => signEd25519(identity.keys.privateKey, bytes)),
      /no valid certificate of c1/,
    ],
    [tokenOf('c1', {}, { ...files.genesis, createdAt: '2020-01-01T00:00:00.000Z' }), /genesis/],
    [tokenOf('c1', { expiresAt: Date.now() as UnixMs }), /expired/],
    [files.context.clusters[0]!.operatorToken!, /./],
  ] as const)
    expect(await checkToken(await token)).toMatch(why)
})

test('[ID11] the token of a node ends with its certificate, except at that node, and everywhere with its revocation', async () => {
  const { files, notices, clock, prepare } = await closedNetwork()
  const [own, other] = [await prepare('c1-n1'), await prepare('c1-n2')]
  const { identity } = own.carried
  const token = await signAsNode(files.genesis, identity, OF_NODE)
  const accepted = async () => [await own.checkToken(token), await other.checkToken(token)].map((why) => why === null)
  expect(await accepted()).toEqual([true, true])
  clock.aheadMs = identity.certificate.expiresAt - Date.now()
  expect(await accepted()).toEqual([true, false])
  clock.aheadMs = 0
  notices.revocations.add(revocation({ kind: 'node', node: own.config.node, key: identity.keys.publicKey }))
  expect(await accepted()).toEqual([false, false])
})

test('[ID11] the token of an owner ends with the window of its key', async () => {
  const { files, notices, ownerOf, tokenOf } = await closedNetwork()
  const [token, issuedAt] = [await tokenOf('c1'), Date.now() as UnixMs]
  const keys = { from: (await ownerOf('c1')).publicKey, to: OUTSIDER.publicKey }
  const until = (issuedAt + 60_000) as UnixMs
  const rotation = { network: files.genesis.network, cluster: C1, sequence: 1, ...keys, issuedAt, until }
  const known = { trust: withOwnerKeys(notices.trust, [rotation]), revocations: notices.revocations }
  const at = async (now: UnixMs) => (await verifyAccessToken(known, 'api', token, now)).ok
  expect([await at(issuedAt), await at(until)]).toEqual([true, false])
})

test('[ID11] a revocation ends an open connection, and a stranger gets only the verdict of a probe', async () => {
  const { files, notices, serve } = await closedNetwork()
  const { config, read } = await serve('c1-n1')
  const { apiToken, tokenId } = files.context.clusters[0]!
  const open = () => connect({ ...config.listen.api, ca: read('api-ca.pem') }).on('error', () => {})
  async function ask(path: string, token = '', socket = open()): Promise<string> {
    socket.write(`GET ${path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${token}\r\n\r\n`)
    return String(await once(socket, 'data'))
  }
  expect(await ask('/v1/status')).toContain(' 401 ')
  expect(await ask('/health')).toMatch(/\{"healthy":true\}$/)
  expect(await ask('/health', apiToken)).toContain('"reasons"')
  const kept = open()
  expect(await ask('/v1/status', apiToken, kept)).toContain(' 200 ')
  kept.write(
    `POST /v1/transactions HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer ${apiToken}\r\ncontent-length: 9\r\n\r\n{`,
  )
  const answered = Promise.race([once(kept, 'data').then(String), once(kept, 'close').then(() => 'closed')])
  notices.revocations.add(revocation({ kind: 'operator', operator: tokenId! }))
  expect(await answered).toBe('closed')
  expect(await ask('/v1/status', apiToken)).toMatch(/ 401 .*is revoked/s)
})
