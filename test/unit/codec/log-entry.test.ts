import { toHex } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Epoch, Generation, Height, LogIndex, Round } from '@baton/shared/base/ids'
import { decodeContent, encodeContent } from '@baton/shared/formats/log/content-codec'
import { ENTRY_KINDS, isIntactEntry, logEntryHash } from '@baton/shared/formats/log/entry-codec'
import type { EntryContent } from '@baton/shared/formats/log/entry-content'
import type { LogEntry } from '@baton/shared/formats/log/types'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { expectGolden } from '../../support/golden.ts'
import { C1, C1B, HASH_A, HASH_B, OPAQUE_JWS } from '../../support/samples/fixed-network.ts'

const token = { generation: 0 as Generation, epoch: 3 as Epoch }
const height = 9 as Height
const round = 1 as Round
const CONTENTS: { readonly [K in EntryContent['kind']]: Extract<EntryContent, { readonly kind: K }> } = {
  barrier: { kind: 'barrier', process: 'nonce-of-claim' },
  body: { kind: 'body', block: Uint8Array.of(1, 2, 3) },
  proposal: { kind: 'proposal', height, round, validRound: -1, block: HASH_A },
  vote: { kind: 'vote', height, round, type: 'precommit', block: null },
  decided: { kind: 'decided', certificate: Uint8Array.of(4, 5) },
  token: { kind: 'token', credential: { grant: OPAQUE_JWS, certificate: OPAQUE_JWS }, height },
  legacy: { kind: 'legacy', part: 'begin', from: C1B, height },
  polka: {
    kind: 'polka',
    height,
    round,
    block: HASH_A,
    votes: [{ cluster: C1, ...token, signature: new Uint8Array(64) }],
  },
  signature: {
    kind: 'signature',
    state: {
      last: { height, round, step: 'precommit', content: HASH_A, date: Uint8Array.of(8, 1) },
      lock: { height, block: HASH_B, token },
      lost: false,
    },
  },
  records: {
    kind: 'records',
    series: 40 as LogIndex,
    written: { ...token, index: 42 as LogIndex },
    total: 12,
    previous: 41 as LogIndex,
    keeps: 40 as LogIndex,
    bytes: Uint8Array.of(0, 0, 0, 2, 6, 7),
  },
}
const entryOf = (content: EntryContent): Omit<LogEntry, 'hash'> => ({
  index: 42 as LogIndex,
  token,
  kind: content.kind,
  body: encodeContent(content),
  previous: HASH_B,
})

test('[GU3] body and hash of an entry of every kind match the stored ones', () => {
  const stored = ENTRY_KINDS.map((kind) => {
    const entry = entryOf(CONTENTS[kind])
    return [kind, { body: toHex(entry.body), hash: logEntryHash(sha256, entry) }]
  })
  expectGolden('log-entries', Object.fromEntries(stored))
})

test.each(ENTRY_KINDS)('[GU3] a %s entry can be decoded again', (kind) => {
  expect(decodeContent(kind, encodeContent(CONTENTS[kind]))).toEqual({ ok: true, value: CONTENTS[kind] })
})

test('[GU3] the hash covers every field of an entry', () => {
  const entry = entryOf(CONTENTS.vote)
  const others: Omit<LogEntry, 'hash'>[] = [
    { ...entry, index: 43 as LogIndex },
    { ...entry, token: { ...entry.token, epoch: 4 as Epoch } },
    { ...entry, token: { ...entry.token, generation: 1 as Generation } },
    { ...entry, kind: 'proposal' },
    { ...entry, previous: HASH_A },
    { ...entry, body: Uint8Array.of(...entry.body, 0) },
    { ...entry, body: entry.body.slice(1) },
  ]
  const hashes = [entry, ...others].map((candidate) => logEntryHash(sha256, candidate))
  expect(new Set(hashes).size).toBe(hashes.length)
  const whole = { ...entry, hash: logEntryHash(sha256, entry) }
  expect(isIntactEntry(sha256, whole)).toBe(true)
  expect(isIntactEntry(sha256, { ...whole, body: Uint8Array.of(0) })).toBe(false)
})

test('[GU3] any bytes are either the only encoding of an entry, or refused', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...ENTRY_KINDS), fc.uint8Array({ maxLength: 60 }), fc.nat(), (kind, bytes, at) => {
      const changed = encodeContent(CONTENTS[kind])
      for (const body of [bytes, changed.with(at % changed.length, bytes[0] ?? 0)]) {
        const decoded = decodeContent(kind, body)
        if (decoded.ok) expect(encodeContent(decoded.value)).toEqual(body)
        else expect(decoded.code).toBe('PEER_MALFORMED')
      }
    }),
    { seed: seedOr(1), numRuns: 1_000 },
  )
})

test('[GU3] an entry of one kind is never read as another', () => {
  expect(decodeContent('proposal', encodeContent(CONTENTS.vote))).toMatchObject({ ok: false })
  expect(decodeContent('vote', encodeContent(CONTENTS.proposal))).toMatchObject({ ok: false })
  expect(decodeContent('token', encodeContent(CONTENTS.barrier))).toMatchObject({ ok: false })
})

test('[SG11] a sign state with a chain id keeps its bytes', () => {
  const { state } = CONTENTS.signature as Extract<EntryContent, { kind: 'signature' }>
  const named = { kind: 'signature', state: { ...state, chain: 'b', former: [{ ...state, chain: 'a' }] } } as const
  expectGolden('sign-state-chains', { body: toHex(encodeContent(named)) })
  expect(decodeContent('signature', encodeContent(named))).toEqual({ ok: true, value: named })
})

test('[SG1] a sign state with the earlier steps of its round keeps its bytes', () => {
  const earlier = [{ step: 'prevote', content: HASH_B, date: Uint8Array.of(8, 2) }] as const
  const contents = [{}, { chain: 'b' }].map(
    (more) => ({ kind: 'signature', state: { ...CONTENTS.signature.state, ...more, earlier } }) as const,
  )
  expectGolden('sign-state-round', { bodies: contents.map((content) => toHex(encodeContent(content))) })
  for (const content of contents) {
    expect(decodeContent('signature', encodeContent(content))).toEqual({ ok: true, value: content })
  }
})
