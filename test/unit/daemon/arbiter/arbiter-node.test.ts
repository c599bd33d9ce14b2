import type { NodeId, Version } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ArbiterMessage } from '@baton/shared/core/mastership/arbiter/messages'
import type { ArbiterKey } from '@baton/shared/formats/statements/types'
import { withArbiterKeys } from '@baton/shared/trust/arbiter-keys'
import { verifyCredential } from '@baton/shared/trust/credential'
import { signStatement } from '@baton/shared/trust/statements'
import { readArbiterMessage, writeArbiterMessage } from '@baton/shared/wire/arbiter/messages'
import { afterEach, expect, test } from 'vitest'
import { ARBITER_KEYS, C1C, voteOf } from '../../../support/samples/arbiter-nodes.ts'
import {
  AUTHORITY,
  C1,
  C1A,
  C1B,
  C2,
  fixedKeyPair,
  NETWORK,
  OUTSIDER,
  PAYLOADS,
} from '../../../support/samples/fixed-network.ts'
import { untilTrue } from '../../../support/until-true.ts'
import { asked, NAMES, RealArbiterNodes, TRUST, tokenOf } from './real-arbiter-nodes.ts'

const BOUND_MS = 20_000

let arbiterNodes: RealArbiterNodes
afterEach(() => arbiterNodes.stop())

async function founded(): Promise<RealArbiterNodes> {
  arbiterNodes = await RealArbiterNodes.start()
  await arbiterNodes.found()
  return arbiterNodes
}

const known: RealArbiterNodes['known'] = (...asked) => arbiterNodes.known(...asked)
const claimOf = (node: NodeId) => arbiterNodes.claimOf(node)
const replies = (node: NodeId) => arbiterNodes.replies(node)

test('[MJ1, RG2] the arbiter nodes found their cluster, and anyone can verify the founder’s grant against genesis', async () => {
  await founded()
  for (const node of NAMES) {
    const { credential, master } = arbiterNodes.view(node)!
    expect(master).toBe(C1A)
    expect(await verifyCredential(TRUST, credential)).toMatchObject({ ok: true, value: { node: C1A, epoch: 1 } })
    expect(arbiterNodes.of(node).inputs.some((input) => input.kind === 'authority' && input.up)).toBe(true)
    expect(arbiterNodes.of(node).failures).toEqual([])
  }
  expect(arbiterNodes.view(C1C)!.reshape).not.toBeNull()
})

test('[MJ1, RG3] two of three nodes replace a dead master, and the claimant gets its answer after it has learned of its grant', async () => {
  await founded()
  arbiterNodes.end(C1A)
  await arbiterNodes.of(C1B).bridge.claim(7, claimOf(C1B))
  await untilTrue('the reply', () => replies(C1B).length > 0, BOUND_MS)
  expect(replies(C1B)).toMatchObject([{ request: 7, outcome: { ok: true, state: { master: C1B, epoch: 2 } } }])
  const { inputs } = arbiterNodes.of(C1B)
  const granted = inputs.findIndex((input) => input.kind === 'granted' && input.grants[0]?.mastership.epoch === 2)
  expect(granted).toBeGreaterThan(-1)
  expect(granted).toBeLessThan(inputs.findIndex(({ kind }) => kind === 'claimReply'))
  await known((view) => view.epoch === 2, [C1C])
})

test('[MJ1, RG11] a decision is an event also when the round that proposed it has timed out, and a later one finds it accepted', async () => {
  await founded()
  arbiterNodes.end(C1A)
  let isLost = false
  arbiterNodes.tamper = (_from, _to, text) => {
    if (isLost || !text.includes('"m":"accepted"')) return text
    isLost = true
    return null
  }
  await arbiterNodes.of(C1B).bridge.claim(7, claimOf(C1B))
  await untilTrue('the reply', () => replies(C1B).length > 0, BOUND_MS)
  const events = arbiterNodes.of(C1B).events.flatMap((one) => (one.kind === 'registry' ? [one.event] : []))
  expect(events.filter(({ after }) => after.epoch === 2).map(({ event }) => event)).toEqual([
    'granted',
    'grant-repeated',
  ])
})

test('[MJ1, EL6] a node that lost its seat gets it back from all others, and knows what was decided', async () => {
  await founded()
  arbiterNodes.end(C1C)
  await arbiterNodes.begin(C1C)
  const { bridge } = arbiterNodes.of(C1C)
  expect([bridge.up, bridge.why]).toEqual([false, expect.stringMatching(/waits for c1-a, c1-b$/)])
  for (const peer of [C1A, C1B]) {
    arbiterNodes.link(C1C, peer)
    arbiterNodes.link(peer, C1C)
  }
  await untilTrue('the new seat', () => arbiterNodes.of(C1C).events.some(({ kind }) => kind === 'reseated'), BOUND_MS)
  await known((view) => view.epoch === 1, [C1C])
  expect(arbiterNodes.of(C1C).bridge.up).toBe(true)
})

test('[MJ1, RG8] nodes whose disks were all put back to before a failover recover from the grant that another cluster shows', async () => {
  await founded()
  const disks = await arbiterNodes.backUp()
  await known((view) => view.epoch === 1)
  arbiterNodes.end(C1A)
  await arbiterNodes.of(C1B).bridge.claim(7, claimOf(C1B))
  await untilTrue('the reply', () => replies(C1B).length > 0, BOUND_MS)
  const shown = arbiterNodes
    .of(C1B)
    .inputs.filter((input) => input.kind === 'granted')
    .at(-1)!
  await arbiterNodes.begin(C1A)
  await arbiterNodes.restart(disks)
  await known((view) => view.epoch === 1)
  arbiterNodes.of(C1C).inputs.push(shown)
  await known((view) => view.epoch === 2)
  for (const node of NAMES) {
    const { master, recovering, credential } = arbiterNodes.view(node)!
    expect([master, recovering]).toEqual([C1B, true])
    expect(await verifyCredential(TRUST, credential)).toMatchObject({ ok: true, value: { node: C1B, epoch: 2 } })
    expect(arbiterNodes.of(node).refused).toEqual([])
  }
})

test('[MJ1] a vote with another signature, for another grant, or of another node does not count, so there is no majority', async () => {
  await founded()
  arbiterNodes.end(C1A)
  const wrong: string[] = [await voteOf(C1C, { ballot: { counter: 99, node: C1B } }), 'a.b.c']
  const [, , foreign] = (await voteOf(C1C, {}, OUTSIDER)).split('.')
  arbiterNodes.tamper = (from, _to, text) => {
    const read = readArbiterMessage(text)
    if (from !== C1C || !read.ok || read.value.m !== 'accepted' || read.value.signature === null) return text
    const [said, payload] = read.value.signature.split('.')
    const signature = (wrong.shift() ?? `${said}.${payload}.${foreign}`) as never
    return writeArbiterMessage({ ...read.value, signature })
  }
  await arbiterNodes.of(C1B).bridge.claim(8, claimOf(C1B))
  await untilTrue('the reply', () => replies(C1B).length > 0, BOUND_MS)
  expect(replies(C1B)).toMatchObject([{ outcome: { ok: false, code: 'UNREACHABLE' } }])
  expect(arbiterNodes.view(C1B)!.epoch).toBe(1)
  const refused = arbiterNodes.of(C1B).refused.map(({ from, code }) => `${from} ${code}`)
  expect(new Set(refused)).toEqual(new Set([`${C1C} PEER_SIGNATURE`]))
  expect(refused.length).toBeGreaterThanOrEqual(3)
})

test('[MJ1] a decision without a valid proof is ignored, whichever node sends it', async () => {
  await founded()
  const decided = await new Promise<Extract<ArbiterMessage, { m: 'decided' }>>((resolve) => {
    arbiterNodes.tamper = (_from, _to, text) => {
      const read = readArbiterMessage(text)
      if (read.ok && read.value.m === 'decided') resolve(read.value)
      return text
    }
    arbiterNodes.of(C1A).bridge.onAsk({
      t: 'ask',
      request: 1,
      ask: { kind: 'order', order: { id: 'o1', node: C1C, cause: 'threshold', why: 'wrong results' }, bars: true },
    })
  })
  const { ballot, value } = decided.decided
  const proof = await signStatement('grant', { ...PAYLOADS.grant }, AUTHORITY.privateKey)
  const higher = { ballot: { ...ballot, counter: ballot.counter + 50 }, value: { ...value, proof } }
  const { registry } = value
  if (registry.status !== 'founded') throw new Error('not founded')
  // Correctly signed, but for another grant than the one next to it.
  const lastGrant = { ...registry.lastGrant, nonce: 'another' }
  const paired = { ...higher, value: { ...value, registry: { ...registry, lastGrant } } }
  const forged: ArbiterMessage[] = [higher, paired].flatMap((accepted): ArbiterMessage[] => [
    { m: 'decided', decided: accepted },
    { m: 'promise', ballot: { ...ballot, counter: ballot.counter + 60 }, accepted, hearing: SILENT_HEARING },
    { m: 'accept', ballot: { ...accepted.ballot, node: C1A }, value: accepted.value, founding: false },
    { m: 'memory', life: 'x', promised: accepted.ballot, accepted },
  ])
  for (const message of forged) await arbiterNodes.of(C1B).bridge.onPeer(C1A, writeArbiterMessage(message))
  const refusals = forged.map(() => ({ from: C1A, code: 'PEER_SIGNATURE' }))
  expect(arbiterNodes.of(C1B).refused).toMatchObject(refusals)
  await known((view) => view.bars.includes(C1C), [C1B])
  expect(arbiterNodes.view(C1B)!.credential.grant).not.toBe(proof)
})

test('[MJ1] messages are ignored from a node of another cluster, with another key, or that is not an arbiter node', async () => {
  await founded()
  const { bridge, refused } = arbiterNodes.of(C1A)
  const text = writeArbiterMessage({ m: 'recall', life: 'somebody/1' })
  await bridge.onPeer('c1-x' as NodeId, text)
  expect(refused.splice(0)).toMatchObject([{ from: 'c1-x', code: 'PEER_UNEXPECTED' }])
  // The node's own link has closed. Another link under its name does not count as its link.
  bridge.linkClosed(C1C)
  arbiterNodes.link(C1A, C1C, { cluster: C2 })
  arbiterNodes.link(C1A, C1C, { key: OUTSIDER.publicKey })
  let answers = 0
  arbiterNodes.tamper = (from, to, said) => {
    if (from === C1A && to === C1C) answers += 1
    return said
  }
  await bridge.onPeer(C1C, text)
  expect([answers, refused]).toEqual([0, []])
})

test('[MJ1] an arbiter node without a link to any other says whom it cannot reach', async () => {
  await founded()
  const { bridge } = arbiterNodes.of(C1A)
  bridge.linkClosed(C1B)
  bridge.linkClosed(C1C)
  expect([bridge.up, bridge.why]).toEqual([false, expect.stringContaining('c1-b, c1-c cannot be reached')])
  arbiterNodes.link(C1A, C1B)
  expect(bridge.up).toBe(true)
})

test('[MJ1, RG9] an order submitted by the control plane is recorded once and answered, and a repeat is answered at once', async () => {
  await founded()
  const member = arbiterNodes.of(C1A)
  const order = { id: 'o9', node: C1C, cause: 'threshold', why: 'wrong results' } as const
  const ask = (request: number, change: object = {}) =>
    member.bridge.onAsk({ t: 'ask', request, ask: { kind: 'order', order: { ...order, ...change }, bars: true } })
  ask(1)
  await untilTrue('the answers to the control plane', () => asked(member).length === 1, BOUND_MS)
  ask(2)
  ask(3, { id: 'o10', node: 'c1-x' as NodeId })
  await untilTrue('the answers to the control plane', () => asked(member).length === 3, BOUND_MS)
  expect(asked(member)).toMatchObject([
    { request: 1, outcome: { ok: true } },
    { request: 2, outcome: { ok: true } },
    { request: 3, outcome: { ok: false, code: 'UNKNOWN_NODE' } },
  ])
  await known((view) => view.bars.includes(C1C))
})

test('[MJ1, ID7] the arbiter nodes decide an operator’s operation, and the control plane gets the new value before the answer', async () => {
  await founded()
  const member = arbiterNodes.of(C1B)
  member.bridge.onUp()
  const pause = { act: 'pause', until: (Date.now() + 60_000) as never } as const
  const by = { authorization: await tokenOf('operator'), why: 'works on the power' }
  member.bridge.onAsk({ t: 'ask', request: 4, ask: { kind: 'operator', ...by, action: pause } })
  await untilTrue('the answers to the control plane', () => asked(member).length === 1, BOUND_MS)
  expect(asked(member)).toMatchObject([
    { request: 4, outcome: { ok: true }, events: [{ event: 'paused', who: 'Ann at night' }] },
  ])
  const shown = member.toEdge.findIndex(
    (notice) => notice.t === 'mirror' && notice.value.includes('works on the power'),
  )
  expect(shown).toBeGreaterThan(-1)
  expect(shown).toBeLessThan(member.toEdge.findIndex(({ t }) => t === 'asked'))
  member.bridge.onAsk({ t: 'ask', request: 5, ask: { kind: 'operator', ...by, action: pause, against: 0 as Version } })
  await untilTrue('the answers to the control plane', () => asked(member).length === 2, BOUND_MS)
  expect(asked(member)[1]).toMatchObject({ request: 5, outcome: { ok: false, code: 'STALE_VERSION' } })
})

test('[MJ1, ID7] the control plane cannot act for an operator: without a valid token, the arbiter nodes are not asked', async () => {
  await founded()
  const member = arbiterNodes.of(C1B)
  const loss = { act: 'allow-data-loss', node: C1C } as const
  const tokens = [
    await tokenOf('operator'),
    await tokenOf('owner', {}, OUTSIDER),
    await tokenOf('owner', { expiresAt: 2 }),
  ]
  for (const [request, authorization] of tokens.entries()) {
    member.bridge.onAsk({ t: 'ask', request, ask: { kind: 'operator', authorization, why: 'quick', action: loss } })
  }
  await untilTrue('the answers to the control plane', () => asked(member).length === tokens.length, BOUND_MS)
  const codes = new Map(asked(member).map(({ request, outcome }) => [request, outcome.ok ? 'ok' : outcome.code]))
  expect(codes).toEqual(
    new Map([
      [0, 'FORBIDDEN'],
      [1, 'UNAUTHENTICATED'],
      [2, 'UNAUTHENTICATED'],
    ]),
  )
  expect(member.events.filter(({ kind }) => kind === 'registry').map((event) => JSON.stringify(event))).not.toContain(
    'data-loss',
  )
})

test('[MJ1, ID8, RG9] the arbiter nodes mark a revoked master and order a switch, and the mark stays when the master is seen again', async () => {
  await founded()
  const { key } = arbiterNodes.of(C1A).certificate
  arbiterNodes.revocations.add({
    network: NETWORK,
    cluster: C1,
    id: 'stolen-1',
    subject: { kind: 'node', node: C1A, key },
    reason: 'stolen',
    at: 1 as never,
  })
  await known((view) => view.orders.some(({ node }) => node === C1A))
  expect(arbiterNodes.view(C1B)).toMatchObject({ bars: [C1A], master: C1A, orders: [{ id: `stolen-1:${C1A}` }] })
  const { version } = arbiterNodes.view(C1A)!
  for (let n = 0; n < 3; n++) {
    arbiterNodes.report(200 + n)
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
  expect(arbiterNodes.view(C1A)!.version).toBe(version)
})

const SILENT_HEARING = { listeningMs: 0, reports: [], links: [], grantedMs: null, foreignSilence: null }

const NEW_KEY = await fixedKeyPair(81)
const NEW_KEY_OF_C: ArbiterKey = {
  ...PAYLOADS.memberKey,
  node: C1C,
  from: ARBITER_KEYS.get(C1C)!.publicKey,
  to: NEW_KEY.publicKey,
}

test('[MJ1] a lost host returns with another key, and votes when all others know the change and have told it what they hold', async () => {
  await founded()
  arbiterNodes.end(C1C)
  await arbiterNodes.begin(C1C, undefined, NEW_KEY, [NEW_KEY_OF_C])
  for (const peer of [C1A, C1B]) {
    arbiterNodes.link(C1C, peer)
    arbiterNodes.link(peer, C1C)
  }
  arbiterNodes.tell(C1A, NEW_KEY_OF_C)
  await untilTrue(
    'the reason for the wait',
    () => arbiterNodes.of(C1C).bridge.why.endsWith('it waits for c1-b'),
    BOUND_MS,
  )
  expect(arbiterNodes.of(C1C).bridge.up).toBe(false)
  arbiterNodes.tell(C1B, NEW_KEY_OF_C)
  await untilTrue('a majority', () => arbiterNodes.of(C1C).bridge.up, BOUND_MS)
  await known((view) => view.members.some(({ certificate }) => certificate === arbiterNodes.of(C1C).certificateJws))
  arbiterNodes.end(C1A)
  await arbiterNodes.of(C1B).bridge.claim(9, claimOf(C1B))
  await untilTrue('the reply', () => replies(C1B).length > 0, BOUND_MS)
  expect(replies(C1B)).toMatchObject([{ outcome: { ok: true, state: { master: C1B, epoch: 2 } } }])
  const { credential } = arbiterNodes.view(C1B)!
  const told = withArbiterKeys(TRUST, [NEW_KEY_OF_C])
  expect(await verifyCredential(told, credential)).toMatchObject({ ok: true, value: { node: C1B, epoch: 2 } })
  // A node that does not know the new key accepts no grant that depends on it.
  expect(await verifyCredential(TRUST, credential)).toMatchObject({ ok: false, code: 'STATEMENT_INVALID' })
})

test('[MJ1] an arbiter node whose key was replaced loses its vote as soon as that is known, although its process still runs', async () => {
  await founded()
  for (const node of [C1A, C1B]) arbiterNodes.tell(node, NEW_KEY_OF_C)
  arbiterNodes.end(C1A)
  expect(arbiterNodes.of(C1B).bridge.up).toBe(false)
  await arbiterNodes.of(C1B).bridge.claim(10, claimOf(C1B))
  await untilTrue('the reply', () => replies(C1B).length > 0, BOUND_MS)
  expect(replies(C1B)).toMatchObject([{ outcome: { ok: false, code: 'UNREACHABLE' } }])
  // Its process keeps running, and reports the problem as soon as it learns of the change.
  expect(arbiterNodes.of(C1C).bridge.up).toBe(true)
  arbiterNodes.tell(C1C, NEW_KEY_OF_C)
  const { up, why } = arbiterNodes.of(C1C).bridge
  expect([up, why]).toEqual([false, expect.stringContaining('has replaced the key of c1-c')])
})

test('[MJ1] no text from an arbiter node causes an exception', async () => {
  await founded()
  const { bridge, refused } = arbiterNodes.of(C1A)
  for (const text of ['', '{', '{"m":"prepare"}', ' '.repeat(LIMITS.registerCharacters + 1)])
    await bridge.onPeer(C1B, text)
  expect(refused.map(({ code }) => code)).toEqual(Array.from({ length: 4 }, () => 'PEER_MALFORMED'))
})
