/** What the nodes and the control plane say about a confirmed fencing, in the simulated network. */
import { summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { diagnose } from '@baton/shared/insight/diagnosis'
import { expect, test } from 'vitest'
import { Views } from '../../sim/diagnosis/views.ts'

test('[DG4, RG6] no view asks again for a confirmation that counts, and each does when it has lapsed', async () => {
  const policy = { recovery: 'operator', heartbeatMs: 125, recoverAfterMs: 3_000 } as const
  const views = new Views({ seed: 1, clusters: 2, nodes: 3, syncReplicas: 1, policy, codec: false }, 'outside')
  const { world } = views
  const [authority] = world.authorities.values()
  const askingAfter = async (ms: number) => {
    world.run(ms)
    const texts = (await views.poll()).map(({ overview }) => JSON.stringify(summaryOf(diagnose(overview)).problems))
    return [...new Set(texts.map((text) => text.includes('baton fence c1-')))]
  }
  world.run(5_000)
  const { syncSet } = authority!.view()!
  for (const { node } of world.nodesOf('c2')) world.kill(node)
  for (const node of syncSet) world.kill(node)
  expect(await askingAfter(10_000)).toEqual([true])
  // The claims of the third node do not arrive, so no grant follows.
  const input = authority!.input.bind(authority)
  authority!.input = (one) => (one.kind === 'claim' ? undefined : input(one))
  authority!.operate({ act: 'fence', nodes: syncSet })
  expect(await askingAfter(5 * policy.recoverAfterMs)).toEqual([false])
  authority!.restart()
  expect(await askingAfter(10_000)).toEqual([true])
})
