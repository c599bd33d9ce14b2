import type { Jws, LogIndex, Ms, UnixMs } from '@baton/shared/base/ids'
import { TRANSITIONS } from '@baton/shared/core/mastership/registry/machine'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import { expect, test } from 'vitest'
import { NO_MEMORY } from '../../support/samples/no-memory.ts'
import {
  A,
  B,
  CLUSTER,
  D,
  foundedCluster,
  NETWORK,
  outcomeOf,
  POLICY,
  REQUEST,
  RegistryUnderTest,
  registeredNode,
  token,
} from './fixture.ts'

const reference = foundedCluster()
const INPUTS: { readonly [Name in RegistryInput['kind']]: Extract<RegistryInput, { kind: Name }> } = {
  create: { kind: 'create', network: NETWORK, cluster: CLUSTER, founder: A, policy: POLICY },
  memberSeen: { kind: 'memberSeen', member: registeredNode(B), nonce: 'n' },
  revoked: { kind: 'revoked', id: 'r-1', node: B, key: registeredNode(B).key, by: 'the owner', why: 'a test' },
  policy: {
    kind: 'policy',
    sequence: 1,
    issuedAt: 1 as UnixMs,
    policy: POLICY,
    why: 'a test',
  },
  sessionOpened: { kind: 'sessionOpened', node: B, session: 's' },
  sessionClosed: { kind: 'sessionClosed', node: B, session: 's' },
  report: {
    kind: 'report',
    node: B,
    session: 's',
    report: {
      report: 1,
      token: token(0),
      role: 'follower',
      stalled: false,
      durableIndex: 0 as LogIndex,
      height: 0,
      heardMasterMs: null,
      heardSyncSetMs: null,
      policy: 0,
    },
  },
  claim: { kind: 'claim', from: REQUEST, claim: reference.claimOf(B, { kind: 'refused' }), resignation: null },
  reshape: {
    kind: 'reshape',
    from: REQUEST,
    reshape: { network: NETWORK, cluster: CLUSTER, ...token(1), version: reference.version, node: B, syncSet: [B] },
    statement: 'a.b.c' as Jws,
  },
  confirm: { kind: 'confirm', from: REQUEST, node: B, token: token(1) },
  recovered: { kind: 'recovered', from: REQUEST, node: B, token: token(1), by: { kind: 'height', height: 9 } },
  verified: { kind: 'verified', from: REQUEST, node: B, token: token(0), height: 9 },
  switchover: { kind: 'switchover', from: REQUEST, node: B, token: token(1), id: 's-1', to: A, why: 'c1 goes home' },
  masterError: {
    kind: 'masterError',
    from: REQUEST,
    node: B,
    token: token(0),
    error: 'behind',
    why: 'a test',
    forMs: 0,
    couldDoBetter: true,
  },
  tally: { kind: 'tally', node: A, token: token(1), counts: { equivocation: 1 }, score: 1, threshold: 3, forMs: 1_000 },
  order: { kind: 'order', id: 'o-1', node: D, cause: 'threshold', why: 'too many errors' },
  operator: { kind: 'operator', from: REQUEST, by: 'ann', why: 'a test', action: { act: 'allow-data-loss', node: D } },
  shown: { kind: 'shown', node: B, session: 's', grant: null, reshape: null, memory: NO_MEMORY },
  directoryKnows: {
    kind: 'directoryKnows',
    grant: { network: NETWORK, cluster: CLUSTER, ...reference.registry.lastGrant },
  },
  foreignSilence: { kind: 'foreignSilence', reporters: 3, clusters: 4, silentForMs: 60_000 },
  move: { kind: 'move', token: token(1), to: B, withinMs: 3_000 as Ms, why: 'the network is split' },
  tick: { kind: 'tick' },
}

test('[RG11, RG2] every state handles every input, and every request gets an answer', () => {
  const created = new RegistryUnderTest()
  created.create()
  const clusters = { absent: new RegistryUnderTest(), unfounded: created, founded: foundedCluster() }
  for (const [status, cells] of Object.entries(TRANSITIONS)) {
    expect(Object.keys(cells).sort()).toEqual(Object.keys(INPUTS).sort())
    for (const input of Object.values(INPUTS)) {
      const cluster = clusters[status as keyof typeof clusters]
      const before = cluster.state
      const step = cluster.send(input)
      if ('from' in input) {
        expect(outcomeOf(step)).toMatchObject({ ok: false })
        expect(step.write).toEqual([])
      }
      cluster.state = before
    }
  }
})
