import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { overviewOfLayout } from '@baton/shared/insight/layout'
import { explainLoss } from '@baton/shared/insight/loss'
import type { Overview } from '@baton/shared/insight/overview'
import { expect, onTestFinished, test } from 'vitest'
import { countOf, describeLosses } from '../../../node-runtime/src/drill/check/describe.ts'
import { checkLosses, isSurvived, type Surroundings } from '../../../node-runtime/src/drill/check/every-loss.ts'
import { readLayout } from '../../../node-runtime/src/drill/check/read-layout.ts'
import { addressesFrom } from '../../../node-runtime/src/network/addresses.ts'
import { createNetwork } from '../../../node-runtime/src/network/init.ts'
import { planLayout } from '../../../node-runtime/src/network/layouts.ts'
import { withMajorities } from '../../../node-runtime/src/network/plan.ts'
import { laidOut, TWO_SITES, withCluster, withNodes } from './layouts.ts'

function fatal(overview: Overview, surroundings: Surroundings = {}): readonly string[] {
  const losses = checkLosses(overview, surroundings).filter((loss) => !isSurvived(loss))
  return losses.map(({ kind, names, chain }) => `${kind} ${names.join(' ')}: ${chain}`)
}

test('[DR7] four members at two sites survive every loss, unless the control plane is lost with a site', () => {
  expect(countOf(checkLosses(laidOut(TWO_SITES)))).toBe(12 + 66 + 2 + 1 + 1)
  expect(fatal(laidOut(TWO_SITES))).toEqual([])
  expect(fatal(laidOut(TWO_SITES), { controlPlaneSite: 'x' })).toEqual(['site x: stops'])
})

test('[DR7] names the losses that stop the chain, and why', () => {
  expect(fatal(laidOut(['xy', 'xy', 'yx']))).toEqual([1, 2, 3].map((n) => `two-hosts c${n}-n1 c${n}-n2: stops`))
  const apart = laidOut(['xx', 'xx', 'yy', 'yy'])
  expect(fatal(apart)).toEqual(['site x: stops', 'site y: stops', 'link x y: stops'])
  expect(fatal(apart, { relayApart: true })).toEqual(['site x: stops', 'site y: stops'])
  expect(describeLosses(checkLosses(apart))).toContain('Without site x, the chain stops. c1, c2: no node is left.')
  expect(fatal(laidOut(['xy', 'xy', 'yx', 'yx'], { durability: 'required' }))).toContain('site x: stops')
})

test('[DR7] nodes on one host are lost together, and a cluster that cannot be seen fails the check', () => {
  const shared = withNodes(laidOut(['xx', 'xx', 'yx', 'yx']), /^c[12]-/, { apiAddress: 'one.example.org:7101' })
  expect(fatal(shared)).toContain('host c1-n1+c1-n2+c2-n1+c2-n2: stops')
  const unseen = withCluster(laidOut(TWO_SITES), 'c4', { source: 'nobody' })
  expect(fatal(unseen)).toContain('two-hosts c1-n1 c1-n2: unknown')
})

test('[DR7] equal hosts are calculated once, with the result of calculating every pair', () => {
  const overview = laidOut(['xyxyxyx', 'xyzzz', 'yxxx'])
  const nodes = overview.clusters.flatMap((facts) => facts.nodes.map(({ node }) => node))
  const each = nodes.flatMap((a, at) =>
    nodes.slice(at + 1).map((b) => explainLoss(overview, { ...NO_LOSS, nodes: [a, b] })),
  )
  const pairs = checkLosses(overview).filter(({ kind }) => kind === 'two-hosts')
  expect(pairs.length).toBeLessThan(each.length)
  const counted = pairs.flatMap(({ count, chain }) => Array<string>(count).fill(chain))
  expect(counted.sort()).toEqual(each.map(({ chain }) => chain).sort())
})

test('[DR7] reads the layout of a folder whose private keys are gone, with its arbiter nodes', async () => {
  const out = mkdtempSync(join(tmpdir(), 'baton-check-'))
  onTestFinished(() => rmSync(out, { recursive: true }))
  const clusters = withMajorities(planLayout({ layout: 'two-company', nodesPerCluster: 3 }), ['c1', 'c2'])
  const addressOf = addressesFrom('{node}.example.org', 7100, clusters)
  const { nodes } = await createNetwork({ network: 'trade', out, clusters, addressOf, authorityUrl: 'http://a:1' })
  for (const { keyFile } of nodes) rmSync(keyFile)
  expect(fatal(overviewOfLayout(await readLayout(out)))).toEqual(['site x: stops'])
  rmSync(nodes[0]!.folder, { recursive: true })
  await expect(readLayout(out)).rejects.toThrow('lacks c1-n1')
})
