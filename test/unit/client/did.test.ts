/** `did:baton` on a chain with real proofs, read by `did-resolver`, `jose` and `did-jwt`, and through a node that lies. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { exportPrivateJwk, generateKeyPair, type KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { verifyJWT } from 'did-jwt'
import { Resolver } from 'did-resolver'
import { CompactSign, decodeJwt, decodeProtectedHeader, jwtVerify } from 'jose'
import { expect, test } from 'vitest'
import { statusList } from '../../../node-runtime/src/cli/chain/did.ts'
import { BatonClient } from '../../../node-runtime/src/client/baton-client.ts'
import * as did from '../../../node-runtime/src/client/did/index.ts'
import { emptyList, listIn, writeList } from '../../../node-runtime/src/client/did/status-list.ts'
import { fieldChanges, someOf } from '../../support/field-changes.ts'
import { CLUSTERS, ownerOf } from '../../support/samples/signed-chain.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { BUYER, datedNode, HEIR, type Json, type Lie, SELLER } from './proving-node.ts'

const { node, client, setClockToTip } = await datedNode()
const { genesis } = node
const resolver = new Resolver(did.getResolver(client))
const [c1, c2] = [CLUSTERS[0]!, CLUSTERS[1]!]
const [AGENT, RIVAL] = [await ownerOf(c1), await ownerOf(c2)]
const CLAIMS = { type: 'BankConfirmation', credentialSubject: { name: 'Marlene Kubiak', balance: '412309.17' } }
await node.decide([AGENT, { kind: 'admit', member: c1, key: BUYER.publicKey, agent: false }])
await node.decide()

let names = 0
const newName = (member: string = c1) => `did:baton:${genesis.network}:${member}:name-${names++}`
const recordOf = (name: string) => `${name.split(':')[3]}.did/${name.split(':')[4]}`
const keysOf = (...pairs: KeyPair[]) => ({ keys: pairs.map(({ publicKey }) => publicKey) })
const run = async (pair: KeyPair, ...actions: OwnedAction[]) => (await client.execute(pair, actions)).receipt
const put = (key: string, value: unknown): OwnedAction => ({ kind: 'put', key, value: JSON.stringify(value) })
const errorOf = async (url: string, by = resolver) => (await by.resolve(url)).didResolutionMetadata.error
const keysAt = async (url: string) =>
  (await resolver.resolve(url)).didDocument?.verificationMethod?.map((method) => did.jwkOf(method).x)
const refusalOf = (work: Promise<unknown>) =>
  work.then(
    () => 'none',
    (error: BatonError) => error.details.refusal ?? error.code,
  )
const verdict = (jwt: string, issuer: string, at?: number) =>
  refusalOf(did.verifyCredential(client, jwt, { issuer, ...(at !== undefined && { at }) }))

async function created(given: did.DidKeys = keysOf(SELLER)): Promise<string> {
  return (await did.createDid(client, AGENT, newName(), given)).did
}

test('[DI1, DI3] did-resolver gives the present document, and that of every earlier version and time', async () => {
  const name = await created()
  await did.rotateDid(client, AGENT, name, keysOf(HEIR, SELLER))
  await did.rotateDid(client, AGENT, name, keysOf(HEIR))
  await setClockToTip()
  const { didDocument, didDocumentMetadata: now, didResolutionMetadata } = await resolver.resolve(`${name}#any`)
  const id = didDocument!.verificationMethod![0]!.id
  expect(didDocument).toEqual({
    '@context': ['https://www.w3.org/ns/did/v1', 'https://w3id.org/security/multikey/v1'],
    id: name,
    verificationMethod: [{ id, type: 'Multikey', controller: name, publicKeyMultibase: id.slice(name.length + 1) }],
    authentication: [id],
    assertionMethod: [id],
  })
  expect(didResolutionMetadata.contentType).toBe('application/did+ld+json')
  expect(now).toMatchObject({ versionId: '3', created: expect.stringMatching(/^2026-01-01T00:00:\d\dZ$/) })

  const second = (await resolver.resolve(`${name}?versionId=2`)).didDocumentMetadata
  expect(second).toMatchObject({ versionId: '2', nextVersionId: '3', nextUpdate: now.updated })
  const at = (date: string | undefined, ms = 0) =>
    `${name}?versionTime=${new Date(Date.parse(date!) + ms).toISOString().replace('.000', '')}`
  expect(await keysAt(at(second.updated))).toEqual([HEIR.publicKey, SELLER.publicKey])
  expect(await keysAt(at(second.updated, -1_000))).toEqual([SELLER.publicKey])
  expect(await keysAt(at(now.updated))).toEqual([HEIR.publicKey])
  expect([await errorOf(at(now.created, -1_000)), await errorOf(`${name}?versionId=4`)]).toEqual([
    'notFound',
    'notFound',
  ])

  // The next block may still be dated in this second, and change the DID.
  expect(await errorOf(at(now.updated, 1_000))).toBe('internalError')
  await node.decide()
  expect(await keysAt(at(now.updated, 1_000))).toEqual([HEIR.publicKey])
  expect(await errorOf(at(now.updated, 3_600_000))).toBe('invalidDidUrl')
})

test('[DI2] what is no DID, or none of this network, gets the error of DID Core', async () => {
  const name = await created()
  const wrong = ['did:baton:x', `${name}:more`, `${name}/status`, name.replace('name', 'Name'), `${name}%2Fstatus`]
  for (const url of wrong) expect(await errorOf(url), url).toBe('invalidDid')
  const queries = ['versionId=0', 'versionTime=2026-02-30T00:00:00Z', 'versionId=1&versionId=1', 'service=x']
  for (const query of queries) expect(await errorOf(`${name}?${query}`), query).toBe('invalidDidUrl')
  expect(await errorOf(newName())).toBe('notFound')
  expect(await errorOf(name.replace(genesis.network, 'other'))).toBe('notFound')
  const { didResolutionMetadata } = await resolver.resolve(name, { accept: 'text/html' })
  expect(didResolutionMetadata.error).toBe('representationNotSupported')
})

test('[DI6] versionId and versionTime as options give that version or an error, and never the present keys', async () => {
  const name = await created()
  await did.rotateDid(client, AGENT, name, keysOf(HEIR))
  await setClockToTip()
  const versionTime = (await resolver.resolve(name)).didDocumentMetadata.created!
  const outcome = async (options: object, url = name, by = resolver) => {
    const { didResolutionMetadata, didDocumentMetadata } = await by.resolve(url, { ...options })
    return didResolutionMetadata.error ?? didDocumentMetadata.versionId
  }
  const present = new Resolver(did.getResolver(client, { earlierVersions: false }))
  const cases: readonly (readonly [string, object, string?, Resolver?])[] = [
    ['1', { versionId: '1' }],
    ['1', { versionTime }],
    ['1', { versionId: 1 }, `${name}?versionId=1`],
    ['2', { versionId: undefined, noCache: true }],
    ['notFound', { versionId: '99' }],
    ['invalidOptions', { versionId: '2' }, `${name}?versionId=1`],
    ['invalidOptions', { versionId: '1', versionTime }],
    ...['', null, 0, ['1']].map((versionId) => ['invalidOptions', { versionId }] as const),
    ...['yesterday', new Date(versionTime), 5, '2999-01-01T00:00:00Z'].map(
      (versionTime) => ['invalidOptions', { versionTime }] as const,
    ),
    ['featureNotSupported', { version_time: versionTime }],
    ['featureNotSupported', { versionId: '1' }, name, present],
  ]
  for (const [expected, ...asked] of cases) expect(await outcome(...asked), JSON.stringify(asked[0])).toBe(expected)

  expect((await did.resolveDid(client, name, { versionTime })).didDocumentMetadata.versionId).toBe('1')
  expect(() => did.getResolver(client, { versionTime } as object)).toThrow('versionTime')
  expect(() => did.getResolver(client, { earlierVersions: 'false' } as object)).toThrow('earlierVersions')
  await expect(did.verifyCredential(client, '', { issuer: name, ...{ versionTime } })).rejects.toThrow('versionTime')
})

test('[DI6] accept is read as in HTTP, and only a representation of DID Core has a content type', async () => {
  const name = await created()
  const core = did.getCoreResolver(client)
  for (const [accept, contentType] of [
    ['*/*', 'application/did+ld+json'],
    ['text/html, Application/DID+json;q=0.9, */*;q=0.1', 'application/did+json'],
    ['application/*, application/did+ld+json;q=0', 'application/did+json'],
    ['application/did;q=0', undefined],
  ]) {
    const { didResolutionMetadata, didDocumentStream } = await core.resolveRepresentation(name, { accept: accept! })
    expect(didResolutionMetadata).toMatchObject(contentType ? { contentType } : { error: 'representationNotSupported' })
    expect(didDocumentStream && JSON.parse(didDocumentStream).id).toBe(contentType ? name : '')
  }
  expect(Object.keys((await core.resolve(name)).didResolutionMetadata)).toEqual(['provenHeight', 'provenAt'])
})

/** A verifier by VC-JOSE, with nothing of Baton but its resolver. */
async function verifiedByJose(jwt: string): Promise<Json> {
  const { kid } = decodeProtectedHeader(jwt)
  const { didDocument } = await new Resolver(did.getResolver(client, { publicKeyFormat: 'JsonWebKey' })).resolve(kid!)
  const method = didDocument!.verificationMethod!.find(({ id, type }) => id === kid && type === 'JsonWebKey')
  return (await jwtVerify(jwt, method!.publicKeyJwk!, { typ: 'vc+jwt', issuer: didDocument!.id })).payload
}

/** The algorithm "Validate" of Bitstring Status List. */
function statusIn({ credentialStatus: entry, issuer }: Json, list: Json): number {
  const { type, statusPurpose, encodedList } = list.credentialSubject
  expect(list).toMatchObject({
    id: entry.statusListCredential,
    issuer,
    type: ['VerifiableCredential', 'BitstringStatusListCredential'],
  })
  expect([entry.type, type, statusPurpose]).toEqual([
    'BitstringStatusListEntry',
    'BitstringStatusList',
    entry.statusPurpose,
  ])
  const bytes = gunzipSync(Buffer.from(encodedList.slice(1), 'base64url'))
  expect([encodedList[0], bytes.length]).toEqual(['u', 16_384])
  return Number([...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('')[Number(entry.statusListIndex)])
}

test('[DI7] a verifier by the W3C specifications sees a revocation in the signed list, until that list ends', async () => {
  const [issuer, statusUrl] = [await created(), 'https://bank.example/status.jwt']
  const issue = (number: number) => did.issueCredential(client, SELLER, { issuer, number }, CLAIMS, { statusUrl })
  const jwts = [await issue(10), await issue(11)]
  await did.revokeCredential(client, AGENT, { issuer, number: 11 })
  const signed = await did.signStatusList(client, SELLER, { issuer, statusUrl, validForMs: 60_000 })
  const [list, ...credentials] = await Promise.all([signed, ...jwts].map(verifiedByJose))
  expect(credentials.map((credential) => statusIn(credential, list))).toEqual([0, 1])
  expect(credentials[0]).not.toHaveProperty('nbf')
  expect(await Promise.all(jwts.map((jwt) => verdict(jwt, issuer)))).toEqual(['none', 'REVOKED'])
  await expect(did.signStatusList(client, HEIR, { issuer, statusUrl })).rejects.toThrow('does not sign for')
  const later = { currentDate: new Date(Date.now() + 60_000) }
  await expect(jwtVerify(signed, { kty: 'OKP', crv: 'Ed25519', x: SELLER.publicKey }, later)).rejects.toThrow('"exp"')
})

test('[DI7] a node that answers from before a revocation does not take it out of the published list', async () => {
  const [issuer, folder] = [await created(), temporaryFolder()]
  const [key, file, out] = ['key', 'genesis', 'list'].map((name) => join(folder, name)) as [string, string, string]
  writeFileSync(key, await exportPrivateJwk(SELLER), { mode: 0o600 })
  writeFileSync(file, JSON.stringify(genesis))
  const publish = () => statusList({ issuer, key, out, genesis: file, url: [node.liar.url], json: true } as never)
  const answers = new Map<string, Json>()
  const lagging: Lie = (path, body) => answers.get(path) ?? answers.set(path, body).get(path)
  node.liar.lie = lagging
  await publish()
  node.liar.lie = (_, body) => body
  await did.revokeCredential(client, AGENT, { issuer, number: 5 })
  await publish()
  const published = readFileSync(out, 'utf8')
  node.liar.lie = lagging
  await expect(publish()).rejects.toThrow('lacks a revocation')
  expect(readFileSync(out, 'utf8')).toBe(published)
  writeFileSync(out, 'a letter')
  await expect(publish()).rejects.toThrow('is no status list')
})

test('[DI7] without an address, the status is at a DID URL, whose list is proven and shows a deactivation too', async () => {
  const issuer = await created()
  const issue = async (number: number) =>
    decodeJwt(await did.issueCredential(client, SELLER, { issuer, number }, CLAIMS)) as Json
  const credentials = [await issue(0), await issue(131_071)]
  const statuses = async (): Promise<number[]> => {
    const list = await did.resolveStatusList(client, credentials[0].credentialStatus.statusListCredential)
    return credentials.map((credential) => statusIn(credential, list))
  }
  expect(await statuses()).toEqual([0, 0])
  await did.revokeCredential(client, AGENT, { issuer, number: 131_071 })
  expect(await statuses()).toEqual([0, 1])
  await did.deactivateDid(client, AGENT, issuer)
  expect(await statuses()).toEqual([1, 1])
  expect(await refusalOf(did.resolveStatusList(client, `${newName()}/status`))).toBe('NOT_FOUND')
})

test('[DI7] a credential with the status of 0.3.0 verifies and can be revoked', async () => {
  const issuer = await created()
  const issued = await did.issueCredential(client, SELLER, { issuer, number: 1 }, CLAIMS)
  const credentialStatus = { type: 'BatonStatusListEntry', statusPurpose: 'revocation', statusListIndex: '7' }
  const jwt = await new CompactSign(Buffer.from(JSON.stringify({ ...decodeJwt(issued), credentialStatus })))
    .setProtectedHeader({ ...decodeProtectedHeader(issued), alg: 'EdDSA' })
    .sign(SELLER.privateKey)
  expect(await verdict(jwt, issuer)).toBe('none')
  await did.revokeCredential(client, AGENT, { issuer, number: 7 })
  expect(await verdict(jwt, issuer)).toBe('REVOKED')
})

test('[DI1] only an agent of the member creates a DID, and a record of anybody else is none', async () => {
  for (const signer of [BUYER, RIVAL, SELLER]) {
    expect(await refusalOf(did.createDid(client, signer, newName(), keysOf(signer)))).toBe('NOT_AUTHORIZED')
  }
  expect(await refusalOf(did.createDid(client, AGENT, await created(), keysOf(HEIR)))).toBe('VERSION_CONFLICT')

  // A client of the member, a stranger in the namespace of a future member, and a rival that reserves its own namespace.
  const own = { kind: 'reserve', namespace: `${c2}.did`, member: c2 } as const
  for (const [signer, name, ...more] of [
    [BUYER, newName()],
    [SELLER, newName('future')],
    [RIVAL, newName('future'), own],
  ] as const) {
    const status = {
      kind: 'put',
      key: `${recordOf(name)}/status`,
      value: writeList(emptyList()),
      ifVersion: 0,
    } as const
    expect(await run(signer, ...more, put(recordOf(name), keysOf(signer)), status)).toMatchObject({ ok: true })
    expect(await errorOf(name), name).toBe('notFound')
  }
})

test('[DI4] a signing key does not control its DID, and a key that controls it loses that when it is rotated out', async () => {
  expect(await refusalOf(did.rotateDid(client, SELLER, await created(), keysOf(HEIR)))).toBe('NOT_AUTHORIZED')
  const name = await created({ ...keysOf(SELLER), controllers: [SELLER.publicKey] })
  expect(await refusalOf(did.rotateDid(client, AGENT, name, keysOf(AGENT)))).toBe('NOT_AUTHORIZED')
  await did.rotateDid(client, SELLER, name, keysOf(HEIR))
  expect(await refusalOf(did.rotateDid(client, SELLER, name, keysOf(SELLER)))).toBe('NOT_AUTHORIZED')
  expect(await refusalOf(did.revokeCredential(client, SELLER, { issuer: name, number: 1 }))).toBe('NOT_AUTHORIZED')
  expect(await refusalOf(did.revokeCredential(client, HEIR, { issuer: name, number: 1 }))).toBe('none')
})

test('[DI4] a deactivation is for good: the ledger refuses later versions, and readers ignore them', async () => {
  const name = await created()
  const jwt = await did.issueCredential(client, SELLER, { issuer: name, number: 1 }, CLAIMS)
  await did.deactivateDid(client, AGENT, name)
  expect(await run(AGENT, put(recordOf(name), keysOf(SELLER)))).toMatchObject({ code: 'NOT_AUTHORIZED' })
  await expect(did.rotateDid(client, AGENT, name, keysOf(HEIR))).rejects.toThrow('DEACTIVATED')
  await expect(verifyJWT(jwt, { resolver })).rejects.toThrow('no_suitable_keys')
  expect(await verdict(jwt, name)).toBe('DEACTIVATED')
  expect((await resolver.resolve(`${name}?versionId=1`)).didDocumentMetadata.deactivated).toBe(true)

  // By hand, with the deactivation on the second page of the history.
  const kept = await created()
  await run(AGENT, put(recordOf(kept), { deactivated: true }))
  await node.decide(...Array.from({ length: 33 }, () => [AGENT, put(recordOf(kept), keysOf(HEIR))] as const))
  await node.decide()
  expect((await resolver.resolve(kept)).didDocumentMetadata).toMatchObject({ deactivated: true, versionId: '2' })
  expect(await keysAt(kept)).toEqual([])
})

test('[DI2] a value that the method does not define is no document, and a rotation mends it', async () => {
  const name = await created()
  await run(AGENT, put(recordOf(name), { keys: ['A'.repeat(43)] }))
  expect(await errorOf(name)).toBe('invalidDidDocument')
  await did.rotateDid(client, AGENT, name, keysOf(HEIR))
  expect(await keysAt(name)).toEqual([HEIR.publicKey])
})

test('[DI2] a node that hides a rotation or a revocation, or denies a DID, proves nothing', async () => {
  const name = await created()
  const jwt = await did.issueCredential(client, SELLER, { issuer: name, number: 1 }, CLAIMS)
  const lied = (lie: Lie) => {
    node.liar.lie = lie
    return node.read(async (reader) => [
      await errorOf(name, new Resolver(did.getResolver(reader))),
      await refusalOf(did.verifyCredential(reader, jwt, { issuer: name })),
    ])
  }
  const old = new Map<string, Json>()
  const replay: Lie = (path, body) => old.get(path) ?? old.set(path, body).get(path)
  expect(await lied(replay)).toEqual([undefined, 'none'])
  await did.revokeCredential(client, AGENT, { issuer: name, number: 1 })
  const { transaction } = await did.rotateDid(client, AGENT, name, keysOf(HEIR, SELLER))
  await setClockToTip(58_000)

  expect(await lied((_, body) => body)).toEqual([undefined, 'REVOKED'])
  expect(await lied(replay)).toEqual(['internalError', 'PROOF_INVALID'])
  const oldStatus: Lie = (path, body) => (path.includes('status') ? replay(path, body) : body)
  expect(await lied(oldStatus)).toEqual([undefined, 'PROOF_INVALID'])
  const none = new BatonError('NOT_FOUND', 'no such thing')
  expect(await lied((path, body) => (path.includes(transaction) ? none : body))).toEqual([
    'internalError',
    'PROOF_INVALID',
  ])
  expect((await lied((path, body) => (path.includes('/query') ? none : body)))[0]).toBe('internalError')
  const absent: Lie = (path, body) => {
    if (!path.includes('/query')) return body
    for (const entry of [body, body.proof, ...(body.reads?.entries ?? [])]) if (entry) entry.value = null
    return body
  }
  expect(await lied(absent)).toEqual(['internalError', 'PROOF_INVALID'])
})

test('[DI2] a node cannot put a present document together with the status list of a moment ago', async () => {
  const name = await created()
  const jwt = await did.issueCredential(client, SELLER, { issuer: name, number: 1 }, CLAIMS)
  const old = new Map<string, Json>()
  node.liar.lie = (path, body) => old.set(path, body).get(path)
  await node.read((reader) => did.verifyCredential(reader, jwt, { issuer: name }))
  await did.revokeCredential(client, AGENT, { issuer: name, number: 1 })
  node.liar.lie = (path, body) => (path.includes('status') && old.get(path)) || body
  expect(await refusalOf(node.read((reader) => did.verifyCredential(reader, jwt, { issuer: name })))).toBe(
    'PROOF_INVALID',
  )
})

test('[DI2] a revocation that a node acknowledges and drops is not reported as done', async () => {
  const { did: issuer, transaction, height } = await did.createDid(client, AGENT, newName(), keysOf(SELLER))
  const receipt = { id: transaction, height, index: 0, ok: true }
  node.liar.lie = (path, body) => (path === '/v1/transactions' ? { ...receipt, receipt } : body)
  const revoking = node.read((reader) => did.revokeCredential(reader, AGENT, { issuer, number: 1 }))
  expect(await refusalOf(revoking)).toBe('PROOF_INVALID')
})

test('[DI5] jose and did-jwt verify a credential with the resolved key, and refuse a changed one', async () => {
  const issuer = await created()
  const asked: string[] = []
  node.liar.lie = (path, body) => (asked.push(path) ? body : null)
  const jwt = await node.read((reader) => did.issueCredential(reader, SELLER, { issuer, number: 7 }, CLAIMS))
  const { credential } = await node.read((reader) => did.verifyCredential(reader, jwt, { issuer }))
  expect(credential).toMatchObject({ ...CLAIMS, type: ['VerifiableCredential', 'BankConfirmation'], issuer })
  expect(asked.join()).not.toMatch(/Kubiak|412309/)

  const { didDocument } = await resolver.resolve(issuer)
  const key = did.jwkOf(didDocument!.verificationMethod!.find(({ id }) => id === decodeProtectedHeader(jwt).kid)!)
  expect((await jwtVerify(jwt, key, { typ: 'vc+jwt', issuer })).payload).toEqual(credential)
  expect(await verifyJWT(jwt, { resolver, proofPurpose: 'assertionMethod' })).toMatchObject({ verified: true, issuer })

  const [head, , signature] = jwt.split('.')
  const body = Buffer.from(JSON.stringify({ ...credential, credentialSubject: { balance: '9' } })).toString('base64url')
  const changed = [head, body, signature].join('.')
  await expect(jwtVerify(changed, key)).rejects.toThrow('signature')
  await expect(verifyJWT(changed, { resolver })).rejects.toThrow('invalid_signature')
  expect(await verdict(changed, issuer)).toBe('SIGNATURE')
})

test('[DI5] its holder can change no field of a credential, with the old signature or its own', {
  timeout: 120_000,
}, async () => {
  const issuer = await created()
  const jwt = await did.issueCredential(client, SELLER, { issuer, number: 7 }, CLAIMS)
  const parts = { header: decodeProtectedHeader(jwt), payload: decodeJwt(jwt) }
  const encoded = (part: unknown) => Buffer.from(JSON.stringify(part ?? null)).toString('base64url')
  for (const { name, apply } of await someOf(fieldChanges(parts), 15)) {
    const { header, payload } = apply()
    const signed = `${encoded(header)}.${encoded(payload)}`
    if (jwt.startsWith(signed)) continue
    const own = Buffer.from(await crypto.subtle.sign('Ed25519', BUYER.privateKey, Buffer.from(signed))).toString(
      'base64url',
    )
    for (const signature of [jwt.split('.')[2], own]) {
      expect(await verdict(`${signed}.${signature}`, issuer), name).toMatch(
        /^(MALFORMED|SIGNATURE|UNKNOWN_KEY|OTHER_ISSUER)$/,
      )
    }
  }
})

test('[DI5] a credential of another issuer, key, form or time is refused', async () => {
  const [issuer, other] = [await created(), await created()]
  await setClockToTip()
  const validUntil = new Date(Date.now() + 30_000).toISOString()
  const jwt = await did.issueCredential(client, SELLER, { issuer, number: 7 }, { ...CLAIMS, validUntil })
  const signed = (payload: object, header: object = {}, pair = SELLER) =>
    new CompactSign(Buffer.from(JSON.stringify({ ...decodeJwt(jwt), ...payload })))
      .setProtectedHeader({ ...decodeProtectedHeader(jwt), alg: 'EdDSA', ...header })
      .sign(pair.privateKey)
  const withHeader = (header: object) =>
    jwt.replace(
      /^[^.]+/,
      Buffer.from(JSON.stringify({ ...decodeProtectedHeader(jwt), ...header })).toString('base64url'),
    )
  const nobody = newName()
  const entry = decodeJwt(jwt).credentialStatus as object
  const ofRevoked = { ...entry, statusListIndex: '3' }
  await did.revokeCredential(client, AGENT, { issuer, number: 3 })
  const cases: readonly (readonly [string, string, string?])[] = [
    [await signed({}), 'none'],
    [jwt, 'OTHER_ISSUER', other],
    [await signed({ iss: nobody, issuer: nobody }), 'UNKNOWN_ISSUER', nobody],
    [await signed({ iss: other, issuer: other }), 'UNKNOWN_KEY', other],
    [await signed({}, {}, HEIR), 'SIGNATURE'],
    [await signed({ validFrom: '2030-01-01T00:00:00Z' }), 'NOT_YET_VALID'],
    [await signed({ validUntil: '2025-01-01T00:00:00Z' }), 'EXPIRED'],
    [await signed({ iss: other }), 'MALFORMED'],
    [await signed({}, { typ: 'JWT' }), 'MALFORMED'],
    [await signed({ credentialStatus: { type: 'BitstringStatusListEntry' } }), 'MALFORMED'],
    [await signed({}, { typ: 'application/vc+jwt' }), 'none'],
    [await signed({ type: 'VerifiableCredential' }, { typ: undefined }), 'none'],
    [await signed({ vc: {} }), 'MALFORMED'],
    [await signed({ credentialStatus: [entry, { type: 'Other' }] }), 'none'],
    [await signed({ credentialStatus: [entry, ofRevoked] }), 'REVOKED'],
    [await signed({ credentialStatus: [{ type: 'Other' }] }), 'MALFORMED'],
    [await signed({ credentialStatus: { ...entry, statusSize: 2 } }), 'MALFORMED'],
    [
      await signed({ credentialStatus: { ...entry, id: 'urn:x', statusListCredential: 'https://x.example' } }),
      'MALFORMED',
    ],
    [`${jwt.slice(0, jwt.lastIndexOf('.'))}.`, 'SIGNATURE'],
    [withHeader({ alg: 'none' }), 'MALFORMED'],
    [withHeader({ alg: 'HS256' }), 'MALFORMED'],
    [withHeader({ crit: ['b64'], b64: false }), 'MALFORMED'],
    [await signed({}, { jwk: { kty: 'OKP', crv: 'Ed25519', x: HEIR.publicKey } }, HEIR), 'SIGNATURE'],
    ['x'.repeat(5_000_000), 'MALFORMED'],
  ]
  for (const [index, [given, refusal, trusted = issuer]] of cases.entries()) {
    expect(await verdict(given, trusted), `case ${index}`).toBe(refusal)
  }

  const received = Date.now()
  await did.rotateDid(client, AGENT, issuer, keysOf(HEIR))
  await setClockToTip(40_000)
  expect([await verdict(jwt, issuer), await verdict(jwt, issuer, received)]).toEqual(['UNKNOWN_KEY', 'none'])
  await expect(did.issueCredential(client, SELLER, { issuer, number: 8 }, CLAIMS)).rejects.toThrow('does not sign for')
  // The thief of the old key names the version that had it.
  const backdated = await signed({ iss: `${issuer}?versionId=1`, issuer: `${issuer}?versionId=1` })
  expect(await verdict(backdated, issuer)).toBe('MALFORMED')
  const strict = new Resolver(did.getResolver(client, { earlierVersions: false }))
  await expect(verifyJWT(backdated, { resolver: strict })).rejects.toThrow('invalidDidUrl')
})

test('[DI5] revocations at the same time all count, each for its number only, and a damaged list accepts nothing', async () => {
  const issuer = await created()
  const numbers = [0, 8, 9, 131_071]
  const jwts = await Promise.all(
    numbers.map((number) => did.issueCredential(client, SELLER, { issuer, number }, CLAIMS)),
  )
  const patient = new BatonClient({ urls: [node.url], genesis, retryForMs: 60_000, attemptMs: 60_000 })
  await Promise.all([0, 9, 9, 131_071].map((number) => did.revokeCredential(patient, AGENT, { issuer, number })))
  await patient.close()
  expect(await Promise.all(jwts.map((jwt) => verdict(jwt, issuer)))).toEqual(['REVOKED', 'none', 'REVOKED', 'REVOKED'])
  const { value } = (await client.query(`record/${recordOf(issuer)}/status`)).value as Json
  expect([...listIn(value)!.subarray(0, 2)]).toEqual([0b1000_0000, 0b0100_0000])
  await expect(did.issueCredential(client, SELLER, { issuer, number: 9 }, CLAIMS)).rejects.toThrow('is revoked')

  await run(AGENT, put(`${recordOf(issuer)}/status`, JSON.parse(writeList(new Uint8Array(5_000_000)))))
  expect(await verdict(jwts[1]!, issuer)).toBe('UNKNOWN_ISSUER')
})

test('[DI5] a status list with random bits fits into its record', async () => {
  const status = writeList(crypto.getRandomValues(emptyList() as Uint8Array<ArrayBuffer>))
  const key = `${recordOf(await created())}/status`
  expect(await run(AGENT, { kind: 'put', key, value: status })).toMatchObject({ ok: true })
})

test('wrong arguments are refused before anything is signed', async () => {
  const [issuer, stranger] = [await created(), await generateKeyPair()]
  const issue = (claims: Json, number = 1) => did.issueCredential(client, SELLER, { issuer, number }, claims)
  const before = (await client.status()).height
  const calls = [
    did.createDid(client, AGENT, newName(), { keys: [] }),
    did.createDid(client, AGENT, newName(), { keys: ['A'.repeat(43)] }),
    did.createDid(client, AGENT, 'did:baton:other:c1:x', keysOf(stranger)),
    did.rotateDid(client, AGENT, issuer, { ...keysOf(stranger), controllers: ['nobody'] }),
    issue(CLAIMS, 131_072),
    ...['list.jwt', 'https://a:b@x.example', 'https://x.example#a'].map((statusUrl) =>
      did.issueCredential(client, SELLER, { issuer, number: 1 }, CLAIMS, { statusUrl }),
    ),
    did.signStatusList(client, SELLER, { issuer, validForMs: 5 }),
    issue({ ...CLAIMS, issuer: 'me' }),
    issue({ credentialSubject: {} }),
    issue({ credentialSubject: { id: [issuer] } }),
    issue({ ...CLAIMS, validUntil: '2020-01-01T00:00:00Z' }),
    issue({ credentialSubject: { scan: 'x'.repeat(600_000) } }),
    issue({ credentialSubject: { deep: JSON.parse('['.repeat(9_000) + ']'.repeat(9_000)) } }),
  ]
  expect(await Promise.all(calls.map(refusalOf))).toEqual(calls.map(() => 'BAD_REQUEST'))
  expect((await client.status()).height).toBe(before)
})
