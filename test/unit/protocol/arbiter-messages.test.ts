import type { Epoch, Generation, LogIndex, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type { ArbiterMessage } from '@baton/shared/core/mastership/arbiter/messages'
import type { Accepted, Seat } from '@baton/shared/core/mastership/arbiter/types'
import type { Created } from '@baton/shared/core/mastership/registry/types'
import {
  readArbiterMessage,
  readSeat,
  readValue,
  writeArbiterMessage,
  writeSeat,
  writeValue,
} from '@baton/shared/wire/arbiter/messages'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { seedOr } from '../../checks/seed.ts'
import { expectGolden } from '../../support/golden.ts'
import { ARBITER_KEYS } from '../../support/samples/arbiter-nodes.ts'
import { OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { A, B, C, RegistryUnderTest } from '../registry/fixture.ts'

const KEYS = [...ARBITER_KEYS.values()].map(({ publicKey }) => publicKey)

/** A registry with an entry in every list. */
function busyRegistry(): Created {
  const cluster = new RegistryUnderTest()
  cluster.create()
  for (const [at, node] of [A, B, C].entries()) {
    cluster.register(node, { key: KEYS[at]!, certificate: OPAQUE_JWS })
    cluster.report(node)
  }
  cluster.reshape([A, B])
  cluster.order('o1', A)
  cluster.operator({ act: 'pause', until: (cluster.now + 60_000) as UnixMs })
  const { registry } = cluster.state
  if (registry.status !== 'founded') throw new Error('not founded')
  // Only an authority notes which logs it has not heard to their end.
  const acknowledged = new Map([...registry.acknowledged].map(([node, { isOpen: _, ...length }]) => [node, length]))
  return { ...registry, acknowledged, reshape: OPAQUE_JWS }
}

const BALLOT = { counter: 7, node: B }
const VALUE = { registry: busyRegistry(), proof: OPAQUE_JWS }
const ACCEPTED: Accepted = { ballot: BALLOT, value: VALUE }
const TOKEN = { generation: 0 as Generation, epoch: 1 as Epoch }
const REPORT = {
  report: 3,
  token: TOKEN,
  role: 'follower',
  stalled: false,
  durableIndex: 9 as LogIndex,
  height: 4,
  heardMasterMs: 12,
  heardSyncSetMs: null,
  policy: 0,
} as const
const HEARING = {
  listeningMs: 900,
  reports: [
    {
      node: A,
      ageMs: 5,
      life: 'c1-a/1',
      report: REPORT,
      acknowledged: { token: TOKEN, durableIndex: 9 as LogIndex },
      complete: true,
    },
  ],
  links: [{ node: A, state: 'open', ageMs: 800 }],
  grantedMs: null,
  foreignSilence: { reporters: 2, clusters: 4, silentForMs: 50, ageMs: 1 },
} as const

const SAMPLES: { readonly [M in ArbiterMessage['m']]: Extract<ArbiterMessage, { readonly m: M }> } = {
  prepare: { m: 'prepare', ballot: BALLOT },
  promise: { m: 'promise', ballot: BALLOT, accepted: ACCEPTED, hearing: HEARING },
  accept: { m: 'accept', ballot: BALLOT, value: { ...VALUE, proof: null }, founding: false },
  accepted: { m: 'accepted', ballot: BALLOT, signature: OPAQUE_JWS },
  refused: { m: 'refused', ballot: BALLOT, promised: { counter: 9, node: C } },
  decided: { m: 'decided', decided: ACCEPTED },
  report: { m: 'report', life: 'c1-b/2', report: REPORT, knows: null },
  heard: { m: 'heard', life: 'c1-b/2', report: 3, knows: BALLOT },
  wantReport: { m: 'wantReport' },
  recall: { m: 'recall', life: 'c1-b/2' },
  memory: { m: 'memory', life: 'c1-b/2', promised: null, accepted: null },
}
const KINDS = Object.keys(SAMPLES) as ArbiterMessage['m'][]

test('[MJ1, PV2] messages between arbiter nodes, and their seat, match the stored ones', () => {
  const texts = Object.fromEntries(KINDS.map((kind) => [kind, writeArbiterMessage(SAMPLES[kind])]))
  expectGolden('arbiter-messages', { ...texts, seat: writeSeat({ promised: BALLOT, accepted: ACCEPTED }) })
})

describe.each(KINDS)('%s', (kind) => {
  const text = writeArbiterMessage(SAMPLES[kind])

  test('[MJ1] is decoded unchanged', () => {
    expect(readArbiterMessage(text)).toEqual({ ok: true, value: SAMPLES[kind] })
  })

  test('[MJ1] is refused when any field is missing', () => {
    const fields = JSON.parse(text) as Record<string, unknown>
    for (const field of Object.keys(fields)) {
      const { [field]: _, ...rest } = fields
      expect(readArbiterMessage(JSON.stringify(rest)), field).toMatchObject({ ok: false, code: 'PEER_MALFORMED' })
    }
  })
})

test('[MJ1] no text causes an exception, and a text above the limit is not parsed', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.json()), (text) => {
      expect(readArbiterMessage(text)).toMatchObject({ ok: false, code: 'PEER_MALFORMED' })
      expect(readValue(text)).toMatchObject({ ok: false, code: 'BAD_REQUEST' })
    }),
    { seed: seedOr(1) },
  )
  const large = ' '.repeat(LIMITS.registerCharacters + 1)
  expect(readSeat(large)).toMatchObject({ ok: false, code: 'STORAGE_DAMAGED' })
})

test('[MJ1] value and seat are decoded unchanged, and an incomplete seat is reported as damaged', () => {
  expect(readValue(writeValue(VALUE))).toEqual({ ok: true, value: VALUE })
  for (const seat of [
    { promised: null, accepted: null },
    { promised: BALLOT, accepted: ACCEPTED },
  ] satisfies Seat[]) {
    expect(readSeat(writeSeat(seat))).toEqual({ ok: true, value: seat })
  }
  expect(readSeat('{"promised":null}')).toMatchObject({ ok: false, code: 'STORAGE_DAMAGED' })
})

test('[MJ1, PV2] unknown registry fields of a newer version are kept', () => {
  const json = JSON.parse(writeValue(VALUE)) as { registry: object }
  const later = { ...json, registry: { ...json.registry, later: { kept: true } } }
  const read = readValue(JSON.stringify(later))
  expect(read.ok && writeValue(read.value)).toContain('"later":{"kept":true}')
})

test('[MJ1, RG8] a register that is frozen or being restored is refused', () => {
  const json = JSON.parse(writeValue(VALUE)) as { registry: object }
  const frozen = { ...json, registry: { ...json.registry, frozen: 'an operator said so' } }
  expect(readValue(JSON.stringify(frozen))).toMatchObject({ ok: false })
})
