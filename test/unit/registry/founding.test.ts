import { expect, test } from 'vitest'
import { A, B, C, foundedCluster, outcomeOf, REQUEST, RegistryUnderTest, token } from './fixture.ts'

test('[RG2] grants epoch 1 once, to the founder named at creation, with only itself in the sync set', () => {
  const cluster = new RegistryUnderTest()
  cluster.create()
  expect(cluster.register(B).write.some((write) => write.kind === 'grant')).toBe(false)
  expect(cluster.state.registry.status).toBe('unfounded')
  const grants = cluster.register(A).write.filter((write) => write.kind === 'grant')
  expect(grants).toHaveLength(1)
  expect(cluster.registry).toMatchObject({ epoch: 1, master: A, syncSet: [A], coming: null, recovery: null })
  expect(cluster.register(A).write.filter((write) => write.kind === 'grant')).toHaveLength(0)
  expect(cluster.registry.epoch).toBe(1)
})

test('[RG2, EL5] the founder’s grant repeats the challenge of the session that requested it', () => {
  const cluster = new RegistryUnderTest()
  cluster.create()
  cluster.register(A)
  expect(cluster.registry.lastGrant.nonce).toBe(`challenge-${cluster.session(A)}`)
})

/** The founder has registered, and names two more first nodes. */
function awaitingFirstNodes(): RegistryUnderTest {
  const cluster = new RegistryUnderTest()
  cluster.create()
  cluster.register(A, {}, { firstNodes: [A, B, C] })
  return cluster
}

test('[RG2] the founder gets epoch 1 only when all its first nodes have registered without a grant', () => {
  const cluster = awaitingFirstNodes()
  cluster.register(B)
  expect(cluster.granted).toEqual([])
  cluster.register(C)
  expect(cluster.granted).toMatchObject([{ ...token(1), node: A, nonce: `challenge-${cluster.session(A)}` }])
})

test.each([A, B])('[RG2, RG13] an empty registry freezes when %s knows a grant, and founds nothing', (node) => {
  const cluster = awaitingFirstNodes()
  cluster.register(node, {}, { hasGrant: true })
  cluster.register(C)
  cluster.register(A)
  expect(cluster.state.registry).toMatchObject({ status: 'unfounded', frozen: expect.stringContaining(node) })
})

test('[RG2, RG8] without a first node that an operator has fenced, the founder begins by recovering', () => {
  const cluster = awaitingFirstNodes()
  cluster.register(B)
  for (const node of [A, B]) cluster.shows(node, null)
  expect(cluster.fence()).toMatchObject({ code: 'CLUSTER_FROZEN', why: expect.stringContaining(C) })
  expect(cluster.fence(C)).toEqual({ ok: true })
  for (const node of [A, B]) cluster.shows(node, null)
  cluster.report(B)
  expect(cluster.granted).toMatchObject([{ ...token(1, 1), node: A, recovering: true, lastClean: { syncSet: [] } }])
})

test('[RG2] refuses requests before the founding', () => {
  const cluster = new RegistryUnderTest()
  const confirm = { kind: 'confirm', from: REQUEST, node: A, token: token(1) } as const
  expect(outcomeOf(cluster.send(confirm))).toMatchObject({ ok: false, code: 'UNKNOWN_CLUSTER' })
  cluster.create()
  expect(outcomeOf(cluster.send(confirm))).toMatchObject({ ok: false, code: 'NOT_ELECTABLE' })
})

test('[RG8] creating a cluster again changes nothing', () => {
  const cluster = foundedCluster()
  const before = cluster.state
  expect(cluster.create().write).toEqual([])
  expect(cluster.state).toEqual(before)
})

test('[RG1] a new node, or a new address of a node, raises the version, and an unchanged one does not', () => {
  const cluster = foundedCluster()
  const before = cluster.version
  cluster.register(B)
  expect(cluster.version).toBe(before)
  const step = cluster.register(B, { peerAddress: 'moved:1' })
  expect(cluster.version).toBe(before + 1)
  expect(step.send).toContainEqual({ kind: 'broadcast' })
})

test('[RG2] the number of nodes in a cluster is limited', () => {
  const cluster = foundedCluster()
  for (let i = 0; i < 40; i++) cluster.register(`c1-n${i}` as typeof A)
  expect(cluster.registry.nodes.size).toBe(32)
  expect(cluster.register('c1-late' as typeof A).rejected?.code).toBe('UNKNOWN_NODE')
  expect(cluster.last?.rejected?.code).toBe('UNKNOWN_NODE')
  expect(cluster.state.hearing.sessions.has('c1-late' as typeof A)).toBe(false)
})
