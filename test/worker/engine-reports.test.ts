import { expect, test } from 'vitest'
import { CLUSTERS } from './network.ts'
import { view } from './operator-client.ts'
import { threeNodes } from './test-node.ts'

const standing = { id: 'hub', height: 40, lastBlockMsAgo: 9, stalled: false, missedInRow: 0, membership: 'in' } as const

test('[SG4] operators see what connected nodes report of their engines, and the public status does not have it', async () => {
  const [a, b, c] = await threeNodes(CLUSTERS[0]!)
  const text = async (path: string) => (await view(a.cluster, path)).text()
  expect(await text('/explain')).not.toContain('engine')
  const chain = {
    height: 40,
    result: 'ab01',
    signed: 41,
    blocks: 39,
    missed: 2,
    evidence: 1,
    accusedAt: null,
    standing,
  }
  await a.report({ engine: { problem: null, chain } })
  await b.report({ engine: { problem: 'probe\u001bfailed', chain: null } })
  expect(JSON.parse(await text('/explain')).lines.slice(-3)).toEqual([
    'The engine of c1-a is ready. Height 40, result ab01, last signed height 41, no vote in 2 of the last 39 blocks.',
    'Proofs of double signing that c1-a has seen: 1; none is against this validator.',
    'The engine of c1-b cannot take part: probe failed.',
  ])
  const metrics = await text('/metrics')
  expect(metrics).toMatch(/^baton_cluster_engine_missed_blocks\{.*node="c1-a"\} 2$/m)
  expect(metrics).toMatch(/^baton_cluster_engine_ready\{.*node="c1-b"\} 0$/m)
  expect(await text('')).not.toContain('probe')

  b.disconnect()
  await c.take('sessionClosed')
  expect(JSON.parse(await text('/explain')).engines).toEqual([{ node: a.node, problem: null, chain }])
})

test('[SG8] explain begins with the votes, and promises no takeover by a node whose engine is behind or unknown', async () => {
  const [a, b] = await threeNodes(CLUSTERS[1]!)
  const told = async () => JSON.parse(await (await view(a.cluster, '/explain')).text())
  const metrics = async () => (await view(a.cluster, '/metrics')).text()
  const chain = { height: 40, result: '', signed: 41, blocks: 39, missed: 2, evidence: 0, accusedAt: null }
  const ready = { kind: 'cometbft', problem: null, chain: { ...chain, standing } } as const
  const missingAtB = async () => (await told()).candidates.find(({ node }: { node: string }) => node === b.node).missing
  await a.report({ engine: ready })
  await b.report({})
  expect((await told()).lines[0]).toMatch(/^c2 votes in its chain. The chain hub is at height 40,/)
  expect(await missingAtB()).toEqual(['it reports no engine'])
  await b.report({ engine: ready })
  expect(await missingAtB()).toEqual([])
  expect(await metrics()).toMatch(/^baton_cluster_engine_voting\{.*\} 1$/m)

  for (const node of [a, b]) await node.report({ engine: { problem: 'it does not answer', chain } })
  expect(await missingAtB()).toEqual(['its engine cannot take part: it does not answer'])
  expect(await told()).toMatchObject({ couldFailOver: false, switchover: { to: null }, voting: { state: 'held-back' } })
  expect(await metrics()).toMatch(/^baton_cluster_engine_voting\{.*\} 0$/m)
  expect(await metrics()).not.toMatch(/^baton_cluster_engine_missed_blocks/m)
})
