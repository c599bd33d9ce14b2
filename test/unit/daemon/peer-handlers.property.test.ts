/**
 * Corrupted frames of an authenticated peer, through the real inbox to handlers that run before the node's machine:
 * rosters, relayed claims, transactions and submissions. Nothing may throw or reject, and nothing unsigned, unrequested
 * or from the wrong sender may have an effect.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError, isErrorCode } from '@baton/shared/base/errors'
import type { Hash, Height, Instant, Jws, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { StatementKind } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import type { ControlReply } from '@baton/shared/wire/control-link'
import { parseFromAuthority } from '@baton/shared/wire/control-schemas'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import * as fc from 'fast-check'
import { expect, onTestFinished, test } from 'vitest'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import { Mempool } from '../../../node-runtime/src/daemon/chain/transactions/mempool.ts'
import { Submissions } from '../../../node-runtime/src/daemon/chain/transactions/submissions.ts'
import { StoredReceipts } from '../../../node-runtime/src/daemon/chain/verification/stored-receipts.ts'
import { ed25519Verifier } from '../../../node-runtime/src/daemon/chain/verifier/verifier.ts'
import { Carrier } from '../../../node-runtime/src/daemon/mastership/authority/carrier.ts'
import { ClaimRelay } from '../../../node-runtime/src/daemon/mastership/authority/claim-relay.ts'
import { NodeNotices } from '../../../node-runtime/src/setup/identity/node-notices.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { C1C } from '../../support/samples/arbiter-nodes.ts'
import {
  AUTHORITY,
  C1,
  C1A,
  C1B,
  C2,
  C2A,
  DELEGATE,
  fixedKeyPair,
  GENESIS,
  NETWORK,
  OUTSIDER,
  OWNER_C1,
  OWNER_C2,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'
import { forge, payloadIn } from '../../support/spoiling/forge.ts'
import {
  exchangeLeaves,
  jsonWay,
  type Mutation,
  mutateJson,
  mutateText,
  mutations,
} from '../../support/spoiling/mutations.ts'
import { spoiltFrame } from '../../support/spoiling/spoilt-frame.ts'
import { untilTrue } from '../../support/until-true.ts'
import { encodePeer } from '../../support/whole-forms.ts'
import { settledWorld } from '../../support/world/settled.ts'
import { certificateOf, NOW, opened, revocationOf } from './membership-fixture.ts'
import { testInbox } from './test-inbox.ts'

const BOUND_MS = 20_000
type FrameWay = Parameters<typeof spoiltFrame>[1]
const frameWay = fc.constantFrom<FrameWay>('leaves', 'leaves', 'tree', 'bytes')

type Message<T extends PeerMessage['t']> = Extract<PeerMessage, { readonly t: T }>

type Handler<T extends PeerMessage['t']> = (from: NodeId, message: Message<T>) => unknown

/** The message in this frame, after it was handled. Null when it was refused or is not one of these types, in which case no handler gets it. */
async function received<T extends PeerMessage['t']>(
  types: readonly T[],
  handle: Handler<T>,
  from: NodeId,
  frame: Uint8Array,
): Promise<Message<T> | null> {
  const decoded = decodePeer(frame)
  if (decoded.ok && !types.includes(decoded.message.t as T)) return null
  const done: unknown[] = []
  const { sendFrame, codes } = testInbox({
    deliver(sender, message) {
      done.push(handle(sender, message as Message<T>))
      return Promise.resolve(done.at(-1)) as Promise<void>
    },
  })
  sendFrame(from, frame)
  await Promise.all(done)
  await new Promise((resolve) => setImmediate(resolve))
  expect(codes()).toEqual(decoded.ok ? [] : ['PEER_MALFORMED'])
  return decoded.ok ? (decoded.message as Message<T>) : null
}

function isForeseen(code: unknown): boolean {
  return isErrorCode(code) && code !== 'INTERNAL'
}

interface Signed {
  readonly kind: StatementKind
  readonly by: KeyPair
  readonly statement: Jws
}

/** One notice of every kind that owners sign, also together with the authority. */
async function soundNotices(): Promise<readonly Signed[]> {
  const rotation = { ...PAYLOADS.ownerRotation, cluster: C2, from: OWNER_C2.publicKey, to: DELEGATE.publicKey }
  const signed = await forge('ownerRotation', { ...rotation, until: (NOW + 1_000) as UnixMs }, OWNER_C2)
  const all: readonly (readonly [StatementKind, object, KeyPair])[] = [
    ['revocation', payloadIn(await revocationOf(C1B, OUTSIDER.publicKey)) as object, OWNER_C1],
    ['revocation', { ...PAYLOADS.revocation, cluster: C2, subject: { kind: 'token', token: 't1' } }, OWNER_C2],
    ['authorityKeys', { ...PAYLOADS.authorityKeys, cluster: C2, keys: [OUTSIDER.publicKey], retired: [] }, OWNER_C2],
    ['recordedRotation', { network: NETWORK, cluster: C2, rotation: signed }, AUTHORITY],
  ]
  return Promise.all(all.map(async ([kind, payload, by]) => ({ kind, by, statement: await forge(kind, payload, by) })))
}

const NOTICE_WAYS = ['text', 'stranger', 'insider'] as const
const stranger = await fixedKeyPair(99)

async function spoiltNotice(
  { kind, by, statement }: Signed,
  way: (typeof NOTICE_WAYS)[number],
  changes: readonly Mutation[],
) {
  if (way === 'text') return mutateText(statement, changes) as Jws
  const payload = exchangeLeaves(payloadIn(statement), changes)
  return forge(kind, way === 'stranger' ? payloadIn(statement) : payload, way === 'stranger' ? stranger : by)
}

test('[ID4, ID8] roster: a notice needs its owner’s signature, and an address counts only for a node of the sender’s own cluster', async () => {
  const { membership, open, dataFolder, refused, told } = await opened()
  const { certificate } = await certificateOf({ node: C1B })
  open.push(
    { node: C1B, cluster: certificate.cluster, certificate, protocol: 5 },
    { node: C2A, cluster: C2, certificate: { ...certificate, cluster: C2, node: C2A }, protocol: 5 },
  )
  const notices = await soundNotices()
  const onRoster: Handler<'roster'> = (from, message) => membership.onRoster(from, message)
  const hear = (from: NodeId, frame: Uint8Array) => received(['roster'], onRoster, from, frame)
  const ofC1 = [{ node: C1C, address: 'c1-c:1' }]
  const ofC2 = [{ node: C2A, address: 'c2-a:1' }]
  await hear(C1B, encodePeer({ t: 'roster', nodes: ofC1, notices: [] }))
  await hear(C2A, encodePeer({ t: 'roster', nodes: ofC2, notices: [] }))
  const signed = new Set(notices.map(({ statement }) => statement))
  const sound: Message<'roster'> = { t: 'roster', nodes: [...ofC1, ...ofC2], notices: [...signed] }
  const story = fc.record({
    from: fc.constantFrom(C2A, C1B, 'c2-z' as NodeId),
    way: fc.oneof(frameWay, fc.constantFrom(...NOTICE_WAYS)),
    which: fc.nat(notices.length - 1),
  })
  const property = fc.property(story, mutations, async ({ from, way, which }, changes) => {
    let roster: Uint8Array
    if (way === 'leaves' || way === 'tree' || way === 'bytes') roster = spoiltFrame(sound, way, changes)
    else {
      const notice = await spoiltNotice(notices[which]!, way, changes)
      // A notice that its owner has really signed may take effect.
      if (way === 'insider') signed.add(notice)
      roster = encodePeer({ ...sound, notices: [notice] })
    }
    const before = refused.length
    const message = await hear(from, roster)
    const forged = new Set(message?.notices.filter((notice) => !signed.has(notice)))
    const refusals = refused.slice(before)
    expect(refusals.filter(({ source, code }) => source !== from || !isForeseen(code))).toEqual([])
    expect(refusals.length).toBeGreaterThanOrEqual(forged.size)
    expect([...membership.notices(), ...told.flat()].filter((notice) => !signed.has(notice))).toEqual([])
    expectBook(membership.book.peers())
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(3_000, 500) })
  await hear(C2A, encodePeer(sound))
  expect(membership.notices()).toEqual(expect.arrayContaining(notices.map(({ statement }) => statement)))
  const again = new NodeNotices({ genesis: GENESIS, dataFolder, onTaken: () => {} })
  expect(again.all()).toEqual(membership.notices())
})

/** No node has shown a certificate for these names, so they belong to the cluster that claimed them first. No peer can claim this node's own name. */
function expectBook(peers: ReadonlyMap<NodeId, { readonly cluster: string }>): void {
  const clusters = [...peers.values()].map(({ cluster }) => cluster)
  expect([peers.get(C1C)?.cluster, peers.get(C2A)?.cluster, peers.has(C1A)]).toEqual([C1, C2, false])
  for (const one of new Set(clusters)) {
    expect([C1, C2]).toContain(one)
    expect(clusters.filter((other) => other === one).length).toBeLessThanOrEqual(LIMITS.nodesPerCluster)
  }
}

const world = settledWorld()
const { id, bytes } = world.submit('c1-n1', 'key')
world.run(2_000, () => world.acknowledged.has(id))
const master = world.masterOf('c1')!
const standby = world.nodesOf('c1').find((host) => host !== master)!
const view = world.authorities.get(master.cluster)!.view()!

const REFUSED: ControlReply = { ok: false, code: 'MASTER_ALIVE', why: 'heard 1 ms ago', retryAfterMs: 9, state: view }
const CLAIM = await signStatement('claim', { ...PAYLOADS.claim, node: C1B }, OUTSIDER.privateKey)
const CERTIFICATE = 'Y2VydA.YQ.Yg' as Jws

test('[RG12, ID8] relayClaim: every request is answered, and only the sender’s own claim is carried, unchanged', async () => {
  const brought: (readonly Jws[])[] = []
  const sent: (readonly [NodeId, PeerMessage])[] = []
  const answers: readonly ControlReply[] = [REFUSED, { ok: true, state: view }]
  const linked = [C1B, C1C].map((node) => {
    return { node, cluster: C1, protocol: 6, certificate: { ...PAYLOADS.certificate, node, key: OUTSIDER.publicKey } }
  })
  const carrier = new Carrier({
    cluster: C1,
    now: () => 0 as Instant,
    linked: () => linked,
    send: (to, message) => sent.push([to, message]) > 0,
    isRevoked: ({ node }) => node === C1C,
    carry: async (_, __, { statement, certificate }) => answers[brought.push([statement, certificate]) % 2]!,
  })
  const onRelay: Handler<'relayClaim'> = (from, message) => carrier.onRequest(from, message)
  const sound: Message<'relayClaim'> = { t: 'relayClaim', request: 7, claim: CLAIM, certificate: CERTIFICATE }
  const property = fc.property(fc.constantFrom(C1B, C1C), frameWay, mutations, async (from, way, changes) => {
    const message = await received(['relayClaim'], onRelay, from, spoiltFrame(sound, way, changes))
    const [[to, answer] = [null, null], ...more] = sent.splice(0)
    const asked = brought.splice(0)
    if (message === null) {
      expect([to, asked]).toEqual([null, []])
      return
    }
    expect([to, more, asked]).toEqual([
      from,
      [],
      from === C1B && message.claim === CLAIM ? [[CLAIM, message.certificate]] : [],
    ])
    const decoded = decodePeer(encodePeer(answer!))
    if (!decoded.ok || decoded.message.t !== 'relayReply') throw new Error('no reply')
    const reply = parseFromAuthority(decoded.message.reply)
    expect(reply).toMatchObject({ ok: true, value: { t: 'reply', request: message.request } })
    if (from === C1C) expect(reply).toMatchObject({ value: { code: 'CERTIFICATE_REVOKED' } })
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(2_000, 400) })
})

test('[RG12] relayReply: an unsigned answer counts only from a peer of the cluster, and only if an authority could have sent it', async () => {
  const sent: (readonly [NodeId, PeerMessage])[] = []
  const relay = new ClaimRelay({
    trust: GENESIS,
    cluster: C1,
    certificate: () => CERTIFICATE,
    linked: () => [C1B, C1C, C2A].map((node) => ({ node, cluster: node === C2A ? C2 : C1, protocol: 7 })),
    send: (to, message) => sent.push([to, message]) > 0,
  })
  const onRelay: Handler<'relayReply'> = (from, message) => relay.onReply(from, message)
  const LAST = { t: 'reply', ok: false, code: 'STALE_VERSION', why: 'it has moved', retryAfterMs: null, state: null }
  const story = fc.record({
    from: fc.constantFrom(C1B, C1C, C2A),
    said: fc.constantFrom<ControlReply>(REFUSED, { ok: true, state: view }, { ...REFUSED, code: 'UNREACHABLE' }),
    way: fc.oneof(frameWay, fc.constant('reply' as const)),
    inside: jsonWay,
  })
  const property = fc.property(story, mutations, async ({ from, said, way, inside }, changes) => {
    const asked = relay.ask('claim', CLAIM)
    const [[, question]] = sent.splice(0) as unknown as [[NodeId, Message<'relayClaim'>]]
    const { request } = question
    const spoken = { t: 'reply', request, ...said }
    const reply = way === 'reply' ? mutateJson(spoken, inside, changes) : JSON.stringify(spoken)
    const sound: Message<'relayReply'> = { t: 'relayReply', request, reply }
    const frame = way === 'reply' ? encodePeer(sound) : spoiltFrame(sound, way, changes)
    const message = await received(['relayReply'], onRelay, from, frame)
    // Whatever that caused, the others answer too.
    for (const node of [C1C, C1B]) {
      await received(
        ['relayReply'],
        onRelay,
        node,
        encodePeer({ ...sound, reply: JSON.stringify({ ...LAST, request }) }),
      )
    }
    const read = message === null ? null : parseFromAuthority(message.reply)
    const counts = from !== C2A && message?.request === request && read?.ok === true && read.value.t === 'reply'
    const answer = counts && (read.value.ok || read.value.code !== 'UNREACHABLE') ? read.value : LAST
    const { t: _, request: __, ...expected } = answer as typeof LAST & { request: number }
    const code = expected.ok || isErrorCode(expected.code) ? expected.code : 'INTERNAL'
    expect(await asked).toEqual({ ...expected, ...(expected.ok ? {} : { code }) })
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(2_000, 400) })
})

/** The submissions of a node, as its daemon handles them. */
function submissionsOf(host: typeof master) {
  const mempool = new Mempool()
  const sent: (readonly [NodeId, PeerMessage])[] = []
  const submissions = new Submissions({
    state: () => host.state,
    application: world.application,
    hash: sha256,
    mempool,
    reader: host.store,
    receipts: new StoredReceipts(sha256, host.store, () => world.now),
    verifier: ed25519Verifier(),
    send: (to, message) => sent.push([to, message]) > 0,
    spread: () => {},
    hasWork: () => {},
  })
  onTestFinished(() => submissions.stop())
  // Everything that this node has executed counts as held, so it is answered at once.
  submissions.held(Number.MAX_SAFE_INTEGER as Height)
  return { submissions, mempool, sent }
}

const client = { network: world.genesis.network, pair: OUTSIDER }
const fresh = await Promise.all(['a', 'b'].map((key) => signPut(client, { key, value: 'v' })))
const abroad = await signPut({ network: NETWORK, pair: OUTSIDER }, { key: 'a', value: 'v' })

test('[GU4, API3] transactions: a transaction without its sender’s signature for this network does not enter the mempool', async () => {
  const { submissions, mempool } = submissionsOf(master)
  const onTransactions: Handler<'transactions'> = (_, { transactions }) => submissions.receive(transactions)
  const hear = (frame: Uint8Array) => received(['transactions'], onTransactions, C2A, frame)
  const waiting = () => [...mempool.transactions()].map((each) => each.id)
  const sound: Message<'transactions'> = {
    t: 'transactions',
    transactions: [...fresh, abroad].map((each) => each.bytes),
  }
  await hear(encodePeer(sound))
  expect(waiting()).toEqual(fresh.map((each) => each.id))
  const property = fc.property(frameWay, mutations, async (way, changes) => {
    mempool.clear()
    const message = await hear(spoiltFrame(sound, way, changes))
    const signed = new Set((message?.transactions ?? []).map((each) => Buffer.from(each).toString('hex')))
    const expected = fresh.filter((each) => signed.has(Buffer.from(each.bytes).toString('hex')))
    expect(new Set(waiting())).toEqual(new Set(expected.map((each) => each.id)))
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(3_000, 500) })
})

test('[API3] submit: every sender gets one answer, with a receipt or a code, unless its valid transaction waits for its block', async () => {
  for (const host of [master, standby]) {
    const samples = [bytes, fresh[0]!.bytes, abroad.bytes]
    const property = fc.property(fc.nat(2), frameWay, mutations, async (which, way, changes) => {
      // Created for each run: a transaction that waits for its block gets its answer at the timeout, possibly during a later run.
      const { submissions, mempool, sent } = submissionsOf(host)
      const onSubmit: Handler<'submit'> = (from, message) => submissions.onPeer(from, message)
      const frame = spoiltFrame({ t: 'submit', request: 6, transaction: samples[which]! }, way, changes)
      const message = await received(['submit'], onSubmit, C1B, frame)
      if (message !== null)
        await untilTrue('the message to be handled', () => sent.length > 0 || mempool.size > 0, BOUND_MS)
      const answers = [...sent]
      submissions.stop()
      const waits = [...mempool.transactions()].map((each) => each.id)
      expect(waits.filter((each) => each !== fresh[0]!.id)).toEqual([])
      if (message === null || waits.length > 0) {
        expect(answers).toEqual([])
        return
      }
      const [[to, answer]] = answers as unknown as [[NodeId, PeerMessage]]
      expect([answers.length, to]).toEqual([1, C1B])
      const decoded = decodePeer(encodePeer(answer))
      if (!decoded.ok || decoded.message.t !== 'submitResult') throw new Error('no result')
      const { request, outcome } = decoded.message
      expect(request).toBe(message.request)
      if (!outcome.ok) expect([isForeseen(outcome.code), outcome.code]).toEqual([true, outcome.code])
      else expect(idOf(message.transaction)).toBe(id)
      if (host === standby) expect(outcome).toMatchObject({ ok: false, code: 'NOT_MASTER', master: master.node })
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(1_500, 250) })
  }
})

function idOf(transaction: Uint8Array): Hash | null {
  const read = decodeSigned(sha256, transaction)
  return read.ok ? read.value.id : null
}

test('[API3, GU2] submitResult: only the master that was asked can answer a client, and only with a receipt of its transaction', async () => {
  const { submissions, sent } = submissionsOf(standby)
  const onSubmit: Handler<'submitResult'> = (from, message) => submissions.onPeer(from, message)
  const { receipt } = master.store.transaction(id)!
  const asked = () => (sent.splice(0).at(-1)![1] as Message<'submit'>).request
  const story = fc.record({
    from: fc.constantFrom(master.node, C2A),
    way: frameWay,
    outcome: fc.constantFrom<Message<'submitResult'>['outcome']>(
      { ok: true, receipt },
      { ok: false, code: 'MEMPOOL_FULL', why: 'later', reason: {}, master: null },
      { ok: false, code: 'NOT_MASTER', why: 'no more', reason: {}, master: C1B },
    ),
  })
  const property = fc.property(story, mutations, async ({ from, way, outcome }, changes) => {
    const settled = submissions.submit(bytes).then(
      (done) => done.receipt,
      (error: unknown) => error,
    )
    await untilTrue('the message to be handled', () => sent.length > 0, BOUND_MS)
    const request = asked()
    const frame = spoiltFrame({ t: 'submitResult', request, outcome }, way, changes)
    const message = await received(['submitResult'], onSubmit, from, frame)
    // Whatever that caused, the node asks again after a switch and gets an answer.
    submissions.mastershipChanged()
    if (sent.length > 0) {
      const sound = { t: 'submitResult', request: asked(), outcome: { ok: true, receipt } } as const
      await received(['submitResult'], onSubmit, master.node, encodePeer(sound))
    }
    // API16: the answer may wait until this node has executed the height that it names.
    submissions.executed(0 as Height, [{ id, height: 0 as Height, index: 0, ok: true }])
    const result = await settled
    if (!(result instanceof BatonError)) expect(result).toMatchObject({ id })
    else {
      expect([from, message?.request, message?.outcome.ok]).toEqual([master.node, request, false])
      // Codes of a later version are unknown here.
      if (message?.outcome.ok === false && isErrorCode(message.outcome.code))
        expect(result.code).toBe(message.outcome.code)
    }
  })
  await fc.assert(property, { seed: seedOr(1), numRuns: times(2_000, 400) })
})
