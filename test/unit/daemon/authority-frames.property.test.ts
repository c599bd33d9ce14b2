/**
 * Randomly corrupted frames from a thief of the authority's key, sent through the real bridge to the real machine of a
 * node. Nothing may throw, unreadable frames must be refused with a code, and the node must keep working.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { isErrorCode } from '@baton/shared/base/errors'
import type { ClusterId, Credential, Jws } from '@baton/shared/base/ids'
import { failure, success } from '@baton/shared/base/result'
import type { NodeInput } from '@baton/shared/core/node/io'
import { nodeStep } from '@baton/shared/core/node/machine'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { CONTROL_PROTOCOL, type FromAuthority } from '@baton/shared/wire/control'
import type { ControlLink, ControlReply } from '@baton/shared/wire/control-link'
import { fromAuthoritySchema, parseFromAuthority } from '@baton/shared/wire/control-schemas'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import {
  AuthorityBridge,
  type AuthorityBridgePorts,
} from '../../../node-runtime/src/daemon/mastership/authority/authority-bridge.ts'
import { refusal } from '../../../node-runtime/src/daemon/mastership/control-link/http-answer.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { HASH_A, NODE, OPAQUE_JWS, PAYLOADS } from '../../support/samples/fixed-network.ts'
import { NO_MEMORY } from '../../support/samples/no-memory.ts'
import { mutateText, mutateTree, mutations } from '../../support/spoiling/mutations.ts'
import type { Host } from '../../support/world/host.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import { openCredential } from '../../support/world/statements.ts'

const world = settledWorld()
submitsUntilAcknowledged(world, 2)
world.run(500)

type Frames = { readonly [T in FromAuthority['t']]: (view: RegistryView) => Extract<FromAuthority, { t: T }> }

const REFUSED = { code: 'STALE_VERSION', why: 'the registry has moved', retryAfterMs: 20 }

/** Valid frames, as the node's authority sends them. */
const FRAMES: Frames = {
  challenge: () => ({ t: 'challenge', challenge: 'x', protocol: CONTROL_PROTOCOL }),
  welcome: (state) => ({ t: 'welcome', state, masters: OPAQUE_JWS, graceMs: 100 }),
  state: (state) => ({ t: 'state', state }),
  reply: (state) => ({ t: 'reply', request: 1, ok: false, ...REFUSED, state }),
  sessionClosed: ({ master }) => ({ t: 'sessionClosed', node: master }),
  masters: () => ({ t: 'masters', table: OPAQUE_JWS }),
  heard: ({ version }) => ({ t: 'heard', report: 1, version }),
  wantShown: (state) => ({ t: 'wantShown', offer: state.credential.grant }),
  events: () => ({
    t: 'events',
    page: { events: [{ seq: 1, at: 0 as never, event: 'granted', previous: HASH_A, hash: HASH_A }], head: OPAQUE_JWS },
  }),
  wantEvents: () => ({ t: 'wantEvents', seq: 1 }),
  wantReport: () => ({ t: 'wantReport' }),
  refused: () => ({ t: 'refused', code: 'CERTIFICATE_EXPIRED', why: 'it has expired' }),
  ask: ({ master }) => ({
    t: 'ask',
    request: 1,
    ask: { kind: 'order', order: { id: 'o1', node: master, cause: 'threshold', why: 'wrong results' }, bars: true },
  }),
  foreignSilence: () => ({ t: 'foreignSilence', reporters: 2, clusters: 4, silentForMs: 900 }),
  twin: () => ({ t: 'twin', question: 'q', place: '10.0.0.7:7000' }),
  notices: () => ({ t: 'notices', notices: [OPAQUE_JWS] }),
}
const KINDS = Object.keys(FRAMES) as FromAuthority['t'][]

/** The statements of the simulated world are keyed hashes. */
async function verify(credential: Credential) {
  try {
    const grant = openCredential(credential)
    return grant === null ? failure('STATEMENT_INVALID', 'not of this world') : success(grant)
  } catch {
    return failure('STATEMENT_INVALID', 'not even JSON')
  }
}

/** The inputs that one frame causes. `errors`: what the bridge did not expect. */
async function told(frame: FromAuthority) {
  const inputs: NodeInput[] = []
  const errors: unknown[] = []
  const note = (fields: { readonly event?: unknown }) =>
    void (fields.event === 'authority-bridge' && errors.push(fields))
  const bridge = new AuthorityBridge({
    genesis: world.genesis,
    privateKey: NODE.privateKey,
    credentials: { verify, verifyAll: async () => success([]) } as unknown as Credentials,
    enqueue: (input) => inputs.push(input),
    cluster: 'c1' as ClusterId,
    shown: () => ({ credential: null, reshape: null, memory: NO_MEMORY }),
    relay: async () => null,
    relaysReshapes: () => false,
    log: { debug: note, info: note, warn: note, error: note } as unknown as AuthorityBridgePorts['log'],
    notices: () => [],
    onNotices: async () => {},
    onClusterNodes: async () => {},
    // `ask` and `foreignSilence` are for arbiter nodes and are tested in `arbiter/edge-frames.property.test.ts`.
    arbiterNode: null,
  })
  const answer = (reply: ControlReply) =>
    bridge.attach({ request: async () => reply, send: () => true } as unknown as ControlLink)
  switch (frame.t) {
    case 'welcome':
      bridge.onUp({ ...frame, protocol: CONTROL_PROTOCOL.max })
      break
    case 'state':
      bridge.onState(frame.state)
      break
    case 'reply':
      answer(frame.ok ? { ok: true, state: frame.state } : refusal(frame.code, frame.why, frame))
      await bridge.claim(1, PAYLOADS.claim)
      await bridge.request({ t: 'confirm', token: { generation: 0, epoch: 1 } as never })
      break
    case 'sessionClosed':
      bridge.onSessionClosed(frame.node)
      break
    case 'masters':
      bridge.onMasters(frame.table)
      break
    case 'heard':
      bridge.onHeard({ report: frame.report, version: frame.version, sentAt: world.now })
      break
    case 'wantReport':
      bridge.onWantReport()
      break
    case 'refused':
      bridge.onRefused(frame.code, frame.why)
      break
    case 'notices':
      bridge.onNotices(frame.notices as readonly Jws[])
      break
    case 'challenge':
      break
  }
  await new Promise((resolve) => setTimeout(resolve, 0))
  return { inputs, errors }
}

function stepped(host: Host, input: NodeInput) {
  const { application } = world
  return nodeStep(host.state, input, {
    now: host.clock.now(),
    wallClock: host.clock.wall() as never,
    hash: sha256,
    log: host.store,
    chain: host.store,
    application,
  })
}

test('every frame of the authority has a sample here', () => {
  const kinds = fromAuthoritySchema.options.flatMap((option) =>
    'options' in option ? option.options.map((one) => one.shape.t.value) : [option.shape.t.value],
  )
  expect(new Set(kinds)).toEqual(new Set(KINDS))
})

test.each(KINDS)(
  '[ID4] the frame %s of a lying authority: a corrupted one throws nothing, and is refused with a code',
  async (t) => {
    const place = fc.record({ node: fc.constantFrom('c1-n1', 'c1-n2', 'c1-n3'), deep: fc.boolean() })
    const property = fc.property(place, mutations, async ({ node, deep }, changes) => {
      const host = world.host(node)
      const sound = FRAMES[t](world.authorities.get(host.cluster)!.view()!)
      const text = deep
        ? (JSON.stringify(mutateTree(sound, changes)) ?? '')
        : mutateText(JSON.stringify(sound), changes)
      const frame = parseFromAuthority(text)
      if (!frame.ok) {
        expect(['PEER_MALFORMED', 'BODY_TOO_LARGE']).toContain(frame.code)
        return
      }
      const { inputs, errors } = await told(frame.value)
      expect(errors).toEqual([])
      for (const input of inputs) {
        const { rejected, write } = stepped(host, input)
        if (rejected === undefined) continue
        expect(isErrorCode(rejected.code)).toBe(true)
        expect(rejected.code).not.toBe('INTERNAL')
        expect(write, `${rejected.code}: ${rejected.why}`).toEqual([])
      }
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(1_500, 80) })
  },
)

test('[ID4] invalid messages from its authority stop no process of a cluster', async () => {
  const frames = await fc.sample(fc.tuple(fc.constantFrom(...KINDS), mutations), {
    numRuns: times(3_000, 300),
    seed: seedOr(11),
  })
  const hosts = world.nodesOf('c1')
  for (const [at, [t, changes]] of frames.entries()) {
    const host = hosts[at % hosts.length]!
    const sound = FRAMES[t](host.state.election.view ?? world.authorities.get(host.cluster)!.view()!)
    const frame = parseFromAuthority(JSON.stringify(mutateTree(sound, changes)) ?? '')
    if (!frame.ok) continue
    for (const input of (await told(frame.value)).inputs) host.feed(input)
    if (at % 10 === 0) world.run(5)
  }
  world.run(500)
  for (const { alive, node } of world.hosts.values()) expect(alive, node).toBe(true)
  submitsUntilAcknowledged(world, 1)
})
