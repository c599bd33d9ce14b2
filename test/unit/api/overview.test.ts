import { expect, test } from 'vitest'
import { realNode } from './real-node.ts'

const { host, peers, seenPeers, revocations, service } = await realNode()

test('[DG4] a node lists a master that it knows by its grant alone, so that a remedy can name it', async () => {
  const { clusters } = await service.overview()
  expect(clusters.find(({ cluster }) => cluster === 'c2')?.nodes).toMatchObject([
    { node: 'c2-n1', role: 'master', up: false },
  ])
})

test('[DG4] a view that calls a silent node revoked hides it only if its owner has revoked a key of that name', async () => {
  const { election } = host.state
  const gone = { ...election.view!.members[0]!, node: 'c1-n9', revoked: true }
  Object.assign(election, { view: { ...election.view, members: [...election.view!.members, gone] } })
  const obstacles = async () => (await service.overview()).clusters[0]!.nodes.at(-1)!.obstacles
  expect(await obstacles()).toEqual([])
  revocations.add({ cluster: 'c1', subject: { kind: 'node', node: 'c1-n9', key: 'old' } } as never)
  expect(await obstacles()).toEqual(['revoked'])
})

test('[DG4] a silent node of another member counts as gone only if its last known key is revoked', async () => {
  const [cluster, node] = ['c2', 'c2-n9']
  const revoke = (key: string) => revocations.add({ cluster, subject: { kind: 'node', node, key } } as never)
  const obstacles = async () => (await service.overview()).clusters[1]!.nodes.at(-1)!.obstacles
  peers.set(node, { cluster })
  revoke('old')
  expect(await obstacles()).toEqual(['revoked'])
  seenPeers.set(node, { cluster, node, key: 'new' })
  expect(await obstacles()).toEqual([])
  revoke('new')
  expect(await obstacles()).toEqual(['revoked'])
})
