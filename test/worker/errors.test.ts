import { abortAllDurableObjects, runInDurableObject } from 'cloudflare:test'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { agree, allMasters, directory, eventsOf, F, WRONG } from './audited.ts'
import { eventually } from './eventually.ts'
import { CLUSTERS } from './network.ts'
import { view } from './operator-client.ts'
import { TestNode, threeNodes } from './test-node.ts'

async function errorsOf(cluster: ClusterId): Promise<unknown> {
  const { state } = (await (await view(cluster)).json()) as { state: { errors: unknown } }
  return state.errors
}

test('[PL2, NW5] the errors that the directory has counted are shown, and survive its restart', async () => {
  const [wrong, ...others] = (await allMasters()) as [TestNode, ...TestNode[]]
  const err = async (height: number, score: number) => {
    await agree(others, height)
    await agree([wrong], height, WRONG)
    const counted = { node: wrong.node, from: 'members', counts: { 'result-mismatch': score }, threshold: 3 }
    await eventually(async () => expect(await errorsOf(wrong.cluster)).toMatchObject([counted]))
  }
  await err(10, 1)
  await abortAllDurableObjects()
  await err(20, 2)
})

test('[PL2] an error that a standby reports survives a restart of the authority, and is in explanation and metrics', async () => {
  const [a, b] = await threeNodes(CLUSTERS[1])
  const error = { error: 'behind', why: 'it lacks blocks', forMs: 0, couldDoBetter: true } as const
  expect(await b.ask({ t: 'masterError', token: b.known, ...error })).toMatchObject({ ok: true })
  await abortAllDurableObjects()
  const { state } = await (await TestNode.make(b.cluster, 'b')).connect()
  expect(state?.errors).toMatchObject([{ node: a.node, from: 'standby', counts: { behind: 1 }, threshold: 3 }])
  expect(await (await view(b.cluster, '/explain')).text()).toContain('1 × behind (1 of 3): it lacks blocks')
  expect(await (await view(b.cluster, '/metrics')).text()).toMatch(/^baton_cluster_errors\{.*kind="behind".*\} 1$/m)
})

test('[NW5] a restart of the directory orders nothing while more than f masters are suspect', async () => {
  const masters = await allMasters()
  let height = 100
  for (const wrong of masters.slice(0, F + 1)) {
    const others = masters.filter((one) => one !== wrong)
    for (let errors = 0; errors < 3; errors++) {
      height += 1
      await agree(others, height)
      await agree([wrong], height, WRONG)
    }
  }
  // As if an operator had resolved the order against the first of them.
  await runInDurableObject(directory(), (_object, { storage }) => {
    storage.sql.exec("DELETE FROM meta WHERE key = 'standing-order'")
  })
  await abortAllDurableObjects()
  await agree(masters, height + 1)
  expect(await eventsOf('order-given')).toHaveLength(1)
})
