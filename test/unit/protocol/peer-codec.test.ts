import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { toHex } from '@baton/shared/base/crypto/bytes'
import { LIMITS } from '@baton/shared/base/limits'
import { FITNESS_NOTES } from '@baton/shared/formats/fitness'
import { readRefusal } from '@baton/shared/formats/messages'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { PEER_PROTOCOL, WITNESS_DOUBTS } from '@baton/shared/formats/peer-messages'
import { decodePeer, encodePeerAs, peerCodec } from '@baton/shared/wire/peer-codec'
import { PEER_MESSAGES } from '@baton/shared/wire/peer-messages-codec'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { expectGolden } from '../../support/golden.ts'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'
import { PEER_ARBITRARIES, peerMessage } from '../../support/spoiling/peer-arbitraries.ts'
import { encodePeer } from '../../support/whole-forms.ts'

const TYPES = Object.keys(PEER_SAMPLES) as PeerMessage['t'][]
const MALFORMED = { ok: false, code: 'PEER_MALFORMED' }
const fieldsOf = (type: PeerMessage['t']) => [
  PEER_MESSAGES[type].number,
  ...PEER_MESSAGES[type].write(PEER_SAMPLES[type] as never),
]

test('the frame of every message type matches the stored one', () => {
  expectGolden('peer-frames', Object.fromEntries(TYPES.map((type) => [type, toHex(encodePeer(PEER_SAMPLES[type]))])))
})

test.each([10, 11])('[PV2] the frames of version %i match the stored ones, and are decoded unchanged', (version) => {
  const frames = TYPES.flatMap((type) => {
    const frame = encodePeerAs(version, PEER_SAMPLES[type])
    if (frame === null) return []
    expect(decodePeer(frame, version)).toEqual({ ok: true, message: PEER_SAMPLES[type] })
    return [[type, toHex(frame)] as const]
  })
  expectGolden(`peer-frames-${version}`, Object.fromEntries(frames))
})

test('[PV2] the token that a node of 0.6.0 may name in `delivery` is skipped', () => {
  const frame = Buffer.from('84183c816463312d62820003f5', 'hex')
  expect(decodePeer(frame, 10)).toEqual({ ok: true, message: PEER_SAMPLES.delivery })
})

test('[API32] the reason of a refusal travels as fields', () => {
  const through = (why: string, reason: object) => {
    const outcome = { ok: false, code: 'TRANSACTION_REJECTED', why, reason, master: null } as const
    const message = { t: 'submitResult', request: 1, outcome } as const
    expect(decodePeer(encodePeer(message))).toEqual({ ok: true, message })
  }
  through('EXPIRED: action 1: a key (at height 3)', {})
  through('any words', { refusal: 'EXPIRED', action: 2, height: 7, mayBeExecuted: true, lacksResult: true })
  // A module may begin its sentence with the text of a user.
  const { rest: _, ...ofUser } = readRefusal(`TAKEN: action ${'9'.repeat(20)}: is taken`)
  through('any words', ofUser)
})

test('[RT6] `keeping` carries the id of an archive', () => {
  const message = { ...PEER_SAMPLES.keeping, archive: PEER_SAMPLES.hello.genesis }
  expect(decodePeer(encodePeer(message))).toEqual({ ok: true, message })
})

test.each(WITNESS_DOUBTS)('[RC3, PV2] `acts` carries that its sender is %s, but not to a node of 0.6.0', (doubt) => {
  const message = { ...PEER_SAMPLES.acts, doubt }
  expect(decodePeer(encodePeer(message))).toEqual({ ok: true, message })
  expect(encodePeerAs(10, message)).toEqual(encodePeerAs(10, PEER_SAMPLES.acts))
})

test.each(FITNESS_NOTES)('[SP2, PV2] `fitness` carries the note %s, but not to a node of 0.6.0', (note) => {
  const message = { ...PEER_SAMPLES.fitness, note }
  expect(decodePeer(encodePeerAs(11, message)!, 11)).toEqual({ ok: true, message })
  expect(encodePeerAs(10, message)).toEqual(encodePeerAs(10, PEER_SAMPLES.fitness))
})

test('[SP2] `fitness` is malformed if its note is no index of a known note', () => {
  const withNote = (note: number | boolean | null) => decodePeer(encodeCanonical([...fieldsOf('fitness'), note]))
  expect(withNote(FITNESS_NOTES.length - 1)).toMatchObject({ ok: true })
  for (const note of [FITNESS_NOTES.length, true, false, null]) expect(withNote(note)).toMatchObject(MALFORMED)
})

test('[PV2] no frame is read in a version that this program does not speak', () => {
  for (const version of [PEER_PROTOCOL.min - 1, PEER_PROTOCOL.max + 1])
    expect(() => decodePeer(encodePeer(PEER_SAMPLES.wantActs), version)).toThrow('was never agreed')
})

test('[PV2] a message that an older version lacks is neither sent nor accepted in it, and all still older versions lack it too', () => {
  const heartbeat = {
    ...PEER_MESSAGES.heartbeat,
    write: (m: typeof PEER_SAMPLES.heartbeat) => PEER_MESSAGES.heartbeat.write(m).slice(0, -1),
  }
  const codec = peerCodec({ min: 1, max: 3 }, PEER_MESSAGES, { 2: { wantBlock: null }, 1: { heartbeat } })
  const { wantBlock } = PEER_SAMPLES
  const frame = codec.encode(3, wantBlock)!
  expect(codec.decode(3, frame)).toEqual({ ok: true, message: wantBlock })
  for (const version of [1, 2]) {
    expect(codec.encode(version, wantBlock)).toBeNull()
    expect(codec.decode(version, frame)).toMatchObject(MALFORMED)
  }
  expect(codec.encode(2, PEER_SAMPLES.heartbeat)).toEqual(encodePeer(PEER_SAMPLES.heartbeat))
  expect(codec.encode(1, PEER_SAMPLES.heartbeat)).not.toEqual(encodePeer(PEER_SAMPLES.heartbeat))
})

test('no two message types have the same number', () => {
  const numbers = TYPES.map((type) => PEER_MESSAGES[type].number)
  expect(new Set(numbers).size).toBe(TYPES.length)
})

describe.each(TYPES)('%s', (type) => {
  test('is decoded unchanged', async () => {
    expect(decodePeer(encodePeer(PEER_SAMPLES[type]))).toEqual({ ok: true, message: PEER_SAMPLES[type] })
    await fc.assert(
      fc.property(PEER_ARBITRARIES[type] as fc.Arbitrary<PeerMessage>, (message) => {
        expect(decodePeer(encodePeer(message))).toEqual({ ok: true, message })
      }),
      { seed: seedOr(1) },
    )
  })

  test('is refused with a missing field, an extra field, or a field of another type', () => {
    const fields = fieldsOf(type)
    expect(decodePeer(encodeCanonical(fields.slice(0, -1)))).toMatchObject(MALFORMED)
    expect(decodePeer(encodeCanonical([...fields, -1]))).toMatchObject(MALFORMED)
    for (let at = 0; at < fields.length; at++) {
      // No field of a frame is a map.
      expect(decodePeer(encodeCanonical(fields.with(at, { a: 1 }))), `field ${at}`).toMatchObject(MALFORMED)
    }
  })

  test('with any changed byte is either refused or another valid message, and never causes an exception', () => {
    const frame = encodePeer(PEER_SAMPLES[type])
    for (let at = 0; at < frame.length; at++) {
      for (const value of [0x00, 0x1f, 0x7f, 0x9f, 0xff]) {
        const decoded = decodePeer(frame.with(at, value))
        // Every accepted message has exactly one encoding.
        if (decoded.ok) expect(encodePeer(decoded.message)).toEqual(frame.with(at, value))
        else expect(decoded).toMatchObject(MALFORMED)
      }
    }
  })
})

test('[ID6] any bytes are either the only encoding of a message, or refused', async () => {
  const changed = fc
    .tuple(peerMessage.map(encodePeer), fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 }), fc.nat())
    .map(([frame, changes, cut]) => {
      const bytes = Uint8Array.from(frame)
      for (const [at, value] of changes) bytes[at % bytes.length] = value
      return cut % 3 === 0 ? bytes.subarray(0, cut % bytes.length) : bytes
    })
  await fc.assert(
    fc.property(fc.oneof(changed, fc.uint8Array({ maxLength: 200 })), (bytes) => {
      const decoded = decodePeer(bytes)
      if (decoded.ok) expect(encodePeer(decoded.message)).toEqual(Uint8Array.from(bytes))
      else expect(decoded).toMatchObject(MALFORMED)
    }),
    { seed: seedOr(1), numRuns: times(2_000, 500) },
  )
})

test.each<[string, Uint8Array]>([
  ['nothing', new Uint8Array()],
  ['no array', encodeCanonical('hello')],
  ['an empty array', encodeCanonical([])],
  ['an unknown message number', encodeCanonical([0])],
  ['endlessly nested arrays', new Uint8Array(1_000_000).fill(0x81)],
  ['a length of 2^53 items', Uint8Array.from([0x9b, 0, 0x1f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff])],
  ['two messages in one frame', Uint8Array.from([...encodePeer(PEER_SAMPLES.vote), ...encodePeer(PEER_SAMPLES.vote)])],
  ['a frame above the limit', new Uint8Array(LIMITS.peerFrameBytes + 1)],
  ['broken UTF-8', Uint8Array.from(encodePeer(PEER_SAMPLES.preVoteAnswer)).fill(0xff, -3)],
])('refuses %s', (_, frame) => {
  expect(decodePeer(frame)).toMatchObject(MALFORMED)
})

test.each<[string, PeerMessage]>([
  ['a transaction', { ...PEER_SAMPLES.submit, transaction: new Uint8Array(LIMITS.transactionBytes + 1) }],
  ['a block', { ...PEER_SAMPLES.proposal, body: new Uint8Array(LIMITS.blockBytes + 1) }],
  [
    'a list of transactions',
    { ...PEER_SAMPLES.transactions, transactions: Array(LIMITS.blockTransactions + 1).fill(Uint8Array.of(1)) },
  ],
  ['an address', { ...PEER_SAMPLES.hello, apiAddress: 'a'.repeat(LIMITS.addressCharacters + 1) }],
  [
    'an array of credentials',
    { ...PEER_SAMPLES.inform, credentials: Array(65).fill(PEER_SAMPLES.inform.credentials[0]) },
  ],
])('refuses %s above its limit', (_, message) => {
  expect(decodePeer(encodePeer(message))).toMatchObject(MALFORMED)
})

test.each<[string, unknown]>([
  ['a negative height', { ...PEER_SAMPLES.wantHeight, height: -1 }],
  ['a negative epoch', { ...PEER_SAMPLES.preVote, token: { generation: 0, epoch: -1 } }],
  [
    'a valid round below -1',
    { ...PEER_SAMPLES.proposal, proposal: { ...PEER_SAMPLES.proposal.proposal, validRound: -2 } },
  ],
  ['a vote of an unknown type', { ...PEER_SAMPLES.vote, vote: { ...PEER_SAMPLES.vote.vote, type: 'maybe' } }],
  ['an unknown role', { ...PEER_SAMPLES.heartbeat, role: 'authority' }],
  ['an invalid cluster name', { ...PEER_SAMPLES.vote, vote: { ...PEER_SAMPLES.vote.vote, cluster: 'C 1' } }],
  ['a short signature', { ...PEER_SAMPLES.vote, vote: { ...PEER_SAMPLES.vote.vote, signature: new Uint8Array(63) } }],
  ['a resignation that is not a JWS', { ...PEER_SAMPLES.handover, resignation: 'a.b' }],
  ['an address that is not valid in a header', { ...PEER_SAMPLES.hello, apiAddress: 'host:1\r\nx-baton-master: me' }],
  ['an invalid address of another node', { ...PEER_SAMPLES.roster, nodes: [{ node: 'c1-b', address: 'hôte:1' }] }],
])('refuses %s', (_, message) => {
  expect(decodePeer(encodePeer(message as PeerMessage))).toMatchObject(MALFORMED)
})

test('a reason that is too long is truncated, not refused', () => {
  const decoded = decodePeer(encodePeer({ ...PEER_SAMPLES.preVoteAnswer, why: 'x'.repeat(5_000) }))
  expect(decoded).toMatchObject({ ok: true, message: { why: 'x'.repeat(LIMITS.whyCharacters) } })
})
