/** A claimant and its carriers, connected by the real codec. */

import type { ClusterId, Instant, Jws, NodeId } from '@baton/shared/base/ids'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import type { Answer, NodeCertificate } from '@baton/shared/formats/statements/types'
import { signStatement } from '@baton/shared/trust/statements'
import type { CarriedReply, ControlReply, SignedRequest } from '@baton/shared/wire/control-link'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { expect, test } from 'vitest'
import { CARRIED_PER_SECOND, Carrier } from '../../../node-runtime/src/daemon/mastership/authority/carrier.ts'
import { ClaimRelay } from '../../../node-runtime/src/daemon/mastership/authority/claim-relay.ts'
import {
  AUTHORITY,
  C1,
  C1A,
  C1B,
  GENESIS,
  NODE,
  OPAQUE_JWS,
  OUTSIDER,
  PAYLOADS,
} from '../../support/samples/fixed-network.ts'
import { encodePeer } from '../../support/whole-forms.ts'
import { STATE } from '../adapters/control-link/authority-server.ts'

const CLAIM = await signStatement('claim', { ...PAYLOADS.claim, node: C1A }, NODE.privateKey)
const RESHAPE = await signStatement('reshape', { ...PAYLOADS.reshape, node: C1A }, NODE.privateKey)
const refusal = (code: string) => ({ ok: false, code, why: code, retryAfterMs: 900, state: null }) as ControlReply
const [ALIVE, PAUSED, UNREACHABLE] = [refusal('MASTER_ALIVE'), refusal('PAUSED'), refusal('UNREACHABLE')]
const GRANTED: ControlReply = { ok: true, state: STATE }

/** What a carrier gets from the control plane, or pretends to have got. */
type Source = (request: SignedRequest) => Promise<CarriedReply>

const plain =
  (reply: ControlReply): Source =>
  async () =>
    reply
const silent: Source = () => new Promise(() => {})
const signed =
  (reply: ControlReply, change: Partial<Answer> = {}, by = AUTHORITY): Source =>
  async ({ statement, nonce }) => {
    const answer = {
      statement,
      nonce: nonce!,
      reply: JSON.stringify({ t: 'reply', request: nonce, ...reply }),
      ...change,
    }
    return { ...reply, signed: await signStatement('answer', answer, by.privateKey) }
  }

function overTheWire(message: PeerMessage): PeerMessage {
  const decoded = decodePeer(encodePeer(message))
  if (!decoded.ok) throw new Error(decoded.why)
  return decoded.message
}

/** c1-a and a carrier for each entry of `sources`, whose name begins with that of its cluster. */
function network(sources: Record<string, Source>, { revoked = false } = {}) {
  const seen = { carried: [] as string[], now: 0 }
  const certificate = { ...PAYLOADS.certificate, key: NODE.publicKey } as NodeCertificate
  const claimant: LinkedPeer = { node: C1A, cluster: C1, certificate, protocol: 10 }
  const peers = Object.entries(sources).map(([name, source]) => {
    const [node, cluster] = [name as NodeId, name.slice(0, 2) as ClusterId]
    const carrier = new Carrier({
      cluster,
      now: () => seen.now as Instant,
      linked: () => [claimant],
      isRevoked: () => revoked,
      send(_, message) {
        const arrived = overTheWire(message)
        if (arrived.t === 'relayReply') void relay.onReply(node, arrived)
        return true
      },
      carry(to, kind, request) {
        seen.carried.push(`${node}: ${kind} to ${to}`)
        return source(request)
      },
    })
    return { node, cluster, carrier }
  })
  const relay: ClaimRelay = new ClaimRelay({
    trust: GENESIS,
    cluster: C1,
    certificate: () => OPAQUE_JWS,
    linked: () => peers,
    send(to, message) {
      const arrived = overTheWire(message)
      if (arrived.t === 'relayClaim') void peers.find(({ node }) => node === to)?.carrier.onRequest(C1A, arrived)
      return true
    },
  })
  return { ask: (statement: Jws = CLAIM) => relay.ask(statement === RESHAPE ? 'reshape' : 'claim', statement), seen }
}

test('[RG12] a node of any cluster carries a claim or a reshape to the authority of its author', async () => {
  const { ask, seen } = network({ 'c2-a': signed(GRANTED) })
  expect([await ask(), await ask(RESHAPE)]).toEqual([GRANTED, GRANTED])
  expect(seen.carried).toEqual(['c2-a: claim to c1', 'c2-a: reshape to c1'])
})

test('[RG12] when no carrier reaches the authority either, the claim gets no answer', async () => {
  expect(await network({ 'c1-b': plain(UNREACHABLE), 'c2-a': plain(UNREACHABLE) }).ask()).toBe(null)
  expect(await network({}).ask()).toBe(null)
})

test.each([
  ['an unsigned refusal', plain(PAUSED)],
  ['an unsigned grant', plain(GRANTED)],
  ['an answer that it has signed itself', signed(PAUSED, {}, OUTSIDER)],
  ['the answer to another attempt', signed(PAUSED, { nonce: 1 })],
  ['the answer to another statement', signed(PAUSED, { statement: RESHAPE })],
])('[RG12] a node of another cluster is not believed with %s', async (_, lie) => {
  expect(await network({ 'c2-a': lie }).ask()).toBe(null)
  expect(await network({ 'c2-a': lie, 'c3-a': signed(ALIVE) }).ask()).toEqual(ALIVE)
})

test('[RG12] a silent carrier does not delay the answer of another one', async () => {
  expect(await network({ 'c1-b': silent, 'c2-a': silent, 'c3-a': signed(ALIVE) }).ask()).toEqual(ALIVE)
})

test('[RG12] an attempt goes to eight nodes of other clusters, and always to the last one that has helped', async () => {
  const sources = Array.from({ length: 12 }, (_, n) => [`c2-n${n}`, n === 5 ? signed(ALIVE) : plain(UNREACHABLE)])
  const { ask, seen } = network(Object.fromEntries(sources))
  const attempt = () => {
    seen.now += 1_000
    return ask()
  }
  await expect.poll(attempt, { interval: 1, timeout: 20_000 }).toEqual(ALIVE)
  for (let count = 0; count < 10; count += 1) expect(await attempt()).toEqual(ALIVE)
  await expect.poll(() => seen.carried.length % 8).toBe(0)
})

test('[RG12] a carrier takes a limited number of statements a second from another cluster', async () => {
  const { ask, seen } = network({ 'c2-a': signed(ALIVE) })
  await Promise.all(Array.from({ length: 3 * CARRIED_PER_SECOND }, () => ask()))
  expect(seen.carried).toHaveLength(CARRIED_PER_SECOND)
  seen.now += 1_000
  expect(await ask()).toEqual(ALIVE)
})

test('[ID8] no node carries for a revoked key, nor a statement that the linked node has not made itself', async () => {
  const sources = { 'c1-b': signed(GRANTED), 'c2-a': signed(GRANTED) }
  const revoked = network(sources, { revoked: true })
  expect(await revoked.ask()).toMatchObject({ code: 'CERTIFICATE_REVOKED', why: 'the key of c1-a is revoked' })
  const { ask, seen } = network(sources)
  for (const [node, key] of [[C1A, OUTSIDER] as const, [C1B, NODE] as const]) {
    const claim = await signStatement('claim', { ...PAYLOADS.claim, node }, key.privateKey)
    expect(await ask(claim)).toMatchObject({ code: 'STATEMENT_INVALID' })
  }
  expect([revoked.seen.carried, seen.carried]).toEqual([[], []])
})
