import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, POLICY, type RegistryUnderTest } from './fixture.ts'

const SILENCE = { kind: 'silence', forMs: 500 } as const
const NEAR = { roundTripMs: 5 }
/** Half of `suspectAfter`, and two round trips. */
const LIMIT_MS = 260
const ALIVE = { ok: false, code: 'MASTER_ALIVE' }

/** All nodes can be asked, and have just reported. */
function askable(): RegistryUnderTest {
  const cluster = foundedCluster()
  cluster.report(A, NEAR)
  cluster.report(B, { ...NEAR, heardMasterMs: 500 })
  cluster.report(C, { ...NEAR, heardMasterMs: 10 })
  cluster.now += 1
  return cluster
}

function asked({ last }: RegistryUnderTest) {
  return last!.send.flatMap((send) => (send.kind === 'wantReport' ? [send.node] : []))
}

test('[RG3] a claim makes the arbiter ask once, and is granted when the time for the answers is over', () => {
  const cluster = askable()
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ...ALIVE, retryAfterMs: LIMIT_MS })
  expect(asked(cluster)).toEqual([A, B, C])
  cluster.now += LIMIT_MS - 1
  cluster.report(C, { ...NEAR, heardMasterMs: POLICY.suspectAfterMs })
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ...ALIVE, retryAfterMs: 1 })
  expect(asked(cluster)).toEqual([])
  cluster.now += 1
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
  expect(cluster.last!.events[0]!.why).toBe(`${A} was asked and did not answer`)
})

const SUSPECTS = { ...NEAR, heardMasterMs: 500, suspects: true }

test('[RG3] a suspicion makes the arbiter ask, writes nothing, and gives the master the same time as a claim', () => {
  const cluster = askable()
  cluster.report(B, SUSPECTS)
  expect(cluster.last).toMatchObject({ write: [], events: [] })
  expect(cluster.last!.send).toMatchObject([{ node: A }, { node: C }, { kind: 'heard', claimAfterMs: LIMIT_MS }])
  cluster.now += LIMIT_MS - 1
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ...ALIVE, retryAfterMs: 1 })
  cluster.now += 1
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] a repeated suspicion starts the time anew, and a master that answers it stays', () => {
  const cluster = askable()
  cluster.report(B, SUSPECTS)
  cluster.now += LIMIT_MS
  cluster.report(B, SUSPECTS)
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ...ALIVE, retryAfterMs: LIMIT_MS })
  cluster.report(A, NEAR)
  cluster.now += LIMIT_MS
  expect(cluster.claim(B, SILENCE)).toMatchObject(ALIVE)
})

test('[RG3, PV2] after a question that came before the suspicion, the nodes are asked once more, and the time runs on', () => {
  const cluster = askable()
  cluster.report(B, { ...SUSPECTS, heardMasterMs: 495 })
  cluster.now += 5
  cluster.report(B, { ...NEAR, heardMasterMs: 500 })
  expect(asked(cluster)).toEqual([A, C])
  cluster.now += LIMIT_MS - 5
  cluster.report(B, { ...NEAR, heardMasterMs: 755 })
  expect(asked(cluster)).toEqual([])
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3, PV2] a regular report between the question and the suspicion does not hide the suspicion', () => {
  const cluster = askable()
  cluster.report(B, { ...SUSPECTS, heardMasterMs: 490 })
  for (const heardMasterMs of [495, 500]) {
    cluster.now += 5
    cluster.report(B, { ...NEAR, heardMasterMs })
  }
  expect(asked(cluster)).toEqual([A, C])
})

test('[RG3] a distant third node holds up the first claim for a third of masterTtl at most', () => {
  const cluster = askable()
  cluster.report(C, { roundTripMs: 300, heardMasterMs: 10 })
  cluster.report(B, SUSPECTS)
  expect(cluster.last!.send.at(-1)).toMatchObject({ claimAfterMs: Math.ceil(POLICY.masterTtlMs / 3) })
})

test.each([A, C])('[RG3] the suspicion of %s, which is no standby, makes the arbiter ask nobody', (node) => {
  const cluster = askable()
  cluster.report(node, SUSPECTS)
  expect(asked(cluster)).toEqual([])
})

test('[RG3] a node that fell silent with the master delays the grant no longer than the master does', () => {
  const cluster = askable()
  cluster.claim(B, SILENCE)
  cluster.now += LIMIT_MS
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test.each([
  ['the master answers', (cluster: RegistryUnderTest) => cluster.report(A, NEAR)],
  ['only another node hears it', (cluster: RegistryUnderTest) => cluster.report(C, { ...NEAR, heardMasterMs: 40 })],
])('[RG3] a master keeps its place, however often it is claimed, while %s', (_, answer) => {
  const cluster = askable()
  for (let claims = 0; claims < 20; claims++) {
    expect(cluster.claim(B, SILENCE)).toMatchObject(ALIVE)
    cluster.now += 5
    if (asked(cluster).length > 0) answer(cluster)
    cluster.now += LIMIT_MS
  }
})

test('[RG3] a master that answers as stalled is replaced', () => {
  const cluster = askable()
  cluster.claim(B, SILENCE)
  cluster.report(A, { ...NEAR, stalled: true })
  cluster.now += LIMIT_MS
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test.each([
  ['the master has named no round trip', (cluster: RegistryUnderTest) => cluster.report(A)],
  [
    'a node without a round trip hears the master',
    (cluster: RegistryUnderTest) => cluster.report(C, { heardMasterMs: 0 }),
  ],
  ['the master has no session', (cluster: RegistryUnderTest) => cluster.close(A)],
  ['the master has not reported in its new session', (cluster: RegistryUnderTest) => cluster.register(A)],
])('[RG3] a master gets the whole masterTtl when %s', (_, change) => {
  const cluster = askable()
  cluster.report(A, NEAR)
  change(cluster)
  const heardAt = cluster.now
  for (cluster.now += 1; cluster.now < heardAt + POLICY.masterTtlMs; cluster.now += 111) {
    expect(cluster.claim(B, SILENCE)).toMatchObject(ALIVE)
  }
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] a master that is far from the arbiter has more time for its answer', () => {
  const cluster = askable()
  cluster.report(A, { roundTripMs: 150 })
  cluster.now += 1
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ...ALIVE, retryAfterMs: 550 })
  cluster.now += 549
  expect(cluster.claim(B, SILENCE)).toMatchObject(ALIVE)
  cluster.now += 1
  expect(cluster.claim(B, SILENCE)).toEqual({ ok: true })
})

test('[RG3] an arbiter that may have been stalled since its question asks again', () => {
  const cluster = askable()
  cluster.claim(B, SILENCE)
  cluster.now += 2 * LIMIT_MS + POLICY.heartbeatMs + 1
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ...ALIVE, retryAfterMs: LIMIT_MS })
  expect(asked(cluster)).toContain(A)
})

test('[RG3] an unanswered question does not shorten the grace time after a start of the authority', () => {
  const cluster = askable()
  cluster.restart()
  for (const node of [A, B]) {
    cluster.register(node)
    cluster.report(node, NEAR)
  }
  cluster.now += 1
  cluster.claim(B, SILENCE)
  cluster.now += LIMIT_MS
  expect(cluster.claim(B, SILENCE)).toMatchObject({ ok: false, code: 'STARTUP_GRACE' })
})
