/**
 * Randomly corrupted frames of a running network, from an authenticated peer through the real inbox to the real machine
 * of a node. Nothing may throw, unreadable or invalid frames must be refused with a code, and a refused message must
 * write nothing.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Verifier } from '@baton/shared/base/crypto/signing'
import { isErrorCode } from '@baton/shared/base/errors'
import type { Credential, NodeId, UnixMs } from '@baton/shared/base/ids'
import { failure, success } from '@baton/shared/base/result'
import type { NodeInput } from '@baton/shared/core/node/io'
import { nodeStep } from '@baton/shared/core/node/machine'
import type { PeerMessage } from '@baton/shared/formats/peer-messages'
import { decodePeer } from '@baton/shared/wire/peer-codec'
import * as fc from 'fast-check'
import { beforeAll, expect, test } from 'vitest'
import type { Credentials } from '../../../node-runtime/src/daemon/chain/verification/credentials.ts'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { PEER_SAMPLES } from '../../support/samples/peer-samples.ts'
import { mutations } from '../../support/spoiling/mutations.ts'
import { spoiltFrame } from '../../support/spoiling/spoilt-frame.ts'
import { describeWorld, violations } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { settledWorld, submitsUntilAcknowledged } from '../../support/world/settled.ts'
import type { Ed25519Signer } from '../../support/world/signatures.ts'
import { openCredential } from '../../support/world/statements.ts'
import { testInbox } from './test-inbox.ts'

const TYPES = Object.keys(PEER_SAMPLES) as PeerMessage['t'][]

/** What the nodes of a network sent while clusters switched, recovered and caught up: the newest few messages of each type. */
const heard = new Map<PeerMessage['t'], PeerMessage[]>(TYPES.map((t) => [t, [PEER_SAMPLES[t]]]))

const world = settledWorld({
  ed25519: true,
  tamper: (_host, _to, message) => {
    const known = heard.get(message.t)!
    heard.set(message.t, [...known, message].slice(-4))
    return message
  },
})

beforeAll(() => {
  submitsUntilAcknowledged(world, 3)
  world.kill('c2-n3')
  world.masterOf('c1')!.feed({ kind: 'resign', to: null, leaving: false })
  world.run(1_000)
  submitsUntilAcknowledged(world, 2)
  world.start('c2-n3')
  world.run(1_000)
})

const signer = world.signer as Ed25519Signer
const verifier: Verifier = {
  verify: ({ key, message, signature }) => signer.isSigned(key, message, signature),
  verifyAll: async (all) => all.map((signed) => verifier.verify(signed)),
}

function opened(credential: Credential) {
  try {
    return openCredential(credential)
  } catch {
    // The text is not even JSON.
    return null
  }
}

const verifyOne: Credentials['verify'] = async (credential) => {
  const grant = opened(credential)
  return grant === null ? failure('STATEMENT_INVALID', 'not of this world') : success(grant)
}
/** The statements of the simulated world are keyed hashes, and are verified by the world's own functions. */
const credentials = { verify: verifyOne }

/** The result of one frame: the inputs of the node's machine, and what was refused before that. */
async function received(host: Host, from: NodeId, frame: Uint8Array) {
  // The handlers of features are tested in `peer-handlers.property.test.ts` and `arbiter/member-frames.property.test.ts`.
  const { sendFrame, inputs, codes } = testInbox({
    state: () => host.state,
    genesis: world.genesis,
    verifier,
    credentials,
    verifiedTransaction: (id) => host.mempool.get(id),
    wallNow: () => host.clock.wall() as UnixMs,
  })
  sendFrame(from, frame)
  await new Promise((resolve) => setImmediate(resolve))
  return { inputs, refused: codes() }
}

function stepped(host: Host, input: NodeInput) {
  return nodeStep(host.state, input, {
    now: host.clock.now(),
    wallClock: host.clock.wall() as never,
    hash: sha256,
    log: host.store,
    chain: host.store,
    application: world.application,
  })
}

/** Small changes to real messages produce the names of this node and the sender, and heights and tokens close to the real ones. */
test.each(TYPES)(
  '[ID6] %s: a corrupted one throws nothing, is refused with a code, and then writes nothing',
  async (t) => {
    const samples = heard.get(t)!
    const place = fc.record({
      // A master, its standby, and a node of another cluster. Each receives the frame from the master of another
      // cluster, or from an ordinary node of its own.
      host: fc.constantFrom('c1-n2', 'c1-n1', 'c3-n1', 'c3-n3'),
      from: fc.constantFrom('foreign', 'own'),
      sample: fc.nat(),
      deep: fc.boolean(),
    })
    const property = fc.property(place, mutations, async ({ host: name, from, sample, deep }, changes) => {
      const host = world.host(name)
      const sender = from === 'foreign' ? 'c2-n1' : host.cluster === 'c1' ? 'c1-n3' : 'c3-n2'
      const frame = spoiltFrame(samples[sample % samples.length]!, deep ? 'tree' : 'bytes', changes)
      const decoded = decodePeer(frame)
      const { inputs, refused } = await received(host, sender as NodeId, frame)
      if (!decoded.ok) expect({ inputs, refused }).toEqual({ inputs: [], refused: ['PEER_MALFORMED'] })
      for (const code of refused) {
        expect(isErrorCode(code), code).toBe(true)
        expect(code).not.toBe('INTERNAL')
      }
      for (const input of inputs) {
        const { rejected, write } = stepped(host, input)
        if (rejected === undefined) continue
        expect(isErrorCode(rejected.code)).toBe(true)
        expect(rejected.code).not.toBe('INTERNAL')
        expect(write, `${rejected.code}: ${rejected.why}`).toEqual([])
      }
    })
    await fc.assert(property, { seed: seedOr(1), numRuns: times(2_000, 150) })
  },
)

test('[NW1] a network that a lying node floods with corrupted frames keeps working and violates no invariant', async () => {
  const everything = [...heard.values()].flat()
  const frames = await fc.sample(fc.tuple(fc.nat(), fc.boolean(), mutations), {
    numRuns: times(4_000, 400),
    seed: seedOr(7),
  })
  const targets = [...world.hosts.values()].filter(({ cluster }) => cluster !== 'c2')
  for (const [at, [pick, deep, changes]] of frames.entries()) {
    const host = targets[at % targets.length]!
    const frame = spoiltFrame(everything[pick % everything.length]!, deep ? 'tree' : 'bytes', changes)
    const { inputs } = await received(host, 'c2-n1' as NodeId, frame)
    for (const input of inputs) host.feed(input)
    if (at % 20 === 0) world.run(5)
  }
  world.run(1_000)
  submitsUntilAcknowledged(world, 2)
  expect(violations(world), describeWorld(world)).toEqual([])
  for (const { alive, node } of world.hosts.values()) expect(alive, node).toBe(true)
})
