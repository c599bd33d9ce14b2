import { expect, test } from 'vitest'
import { realNode } from './real-node.ts'

const { service } = await realNode()

test('[DG4] a node lists a master that it knows by its grant alone, so that a remedy can name it', async () => {
  const { clusters } = await service.overview()
  expect(clusters.find(({ cluster }) => cluster === 'c2')?.nodes).toMatchObject([
    { node: 'c2-n1', role: 'master', up: false },
  ])
})
