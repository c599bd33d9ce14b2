import { expect, test } from 'vitest'
import { CLUSTERS } from './network.ts'
import { view } from './operator-client.ts'
import { threeNodes } from './test-node.ts'

test('[SG4] operators see what connected nodes report of their engines, and the public status does not have it', async () => {
  const [a, b, c] = await threeNodes(CLUSTERS[0]!)
  const text = async (path: string) => (await view(a.cluster, path)).text()
  expect(await text('/explain')).not.toContain('engine')
  const chain = { height: 40, result: 'ab01', signed: 41, blocks: 39, missed: 2, evidence: 1, accusedAt: null }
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
