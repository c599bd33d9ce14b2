import { rmSync } from 'node:fs'
import { NO_LOSS } from '@baton/shared/insight/cluster-outcome'
import { overviewOfLayout } from '@baton/shared/insight/layout'
import { explainLoss } from '@baton/shared/insight/loss'
import type { Overview } from '@baton/shared/insight/overview'
import { expect, onTestFinished, test, vi } from 'vitest'
import { networkCheck } from '../../../node-runtime/src/cli/create/network-check.ts'
import { countOf, describeLosses } from '../../../node-runtime/src/operator/drill/check/describe.ts'
import {
  checkLosses,
  isSurvived,
  type Surroundings,
} from '../../../node-runtime/src/operator/drill/check/every-loss.ts'
import { readLayout } from '../../../node-runtime/src/operator/drill/check/read-layout.ts'
import { addressesFrom } from '../../../node-runtime/src/operator/network/addresses.ts'
import { assemble, foundingFiles } from '../../../node-runtime/src/operator/network/founding/founding.ts'
import { createNetwork } from '../../../node-runtime/src/operator/network/init.ts'
import { planLayout } from '../../../node-runtime/src/operator/network/layouts.ts'
import { withMajorities } from '../../../node-runtime/src/operator/network/plan.ts'
import { writeNewFiles } from '../../../node-runtime/src/platform/files/write-files.ts'
import { temporaryFolder } from '../adapters/sqlite/temporary-folder.ts'
import { keyOf, member } from '../network/member-files.ts'
import { laidOut, TWO_SITES, withCluster, withNodes } from './layouts.ts'

function fatal(overview: Overview, surroundings: Surroundings = {}): readonly string[] {
  const losses = checkLosses(overview, surroundings).filter((loss) => !isSurvived(loss))
  return losses.map(({ kind, names, chain }) => `${kind} ${names.join(' ')}: ${chain}`)
}

test('[DR7] four members at two sites survive every loss, unless the control plane is lost with a site', () => {
  expect(countOf(checkLosses(laidOut(TWO_SITES)))).toBe(12 + 66 + 2 + 1 + 1)
  expect(fatal(laidOut(TWO_SITES))).toEqual([])
  expect(fatal({ ...laidOut(TWO_SITES), controlPlaneSite: 'x' as never })).toEqual(['site x: stops'])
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

test('[DR7] the loss of a relay stops the chain if too many members that only dial depend on it', () => {
  const dialing = (names: RegExp, ...relays: string[]): Overview => {
    const overview = laidOut(TWO_SITES)
    const nodes = overview.clusters.flatMap((facts) => facts.nodes).filter(({ node }) => names.test(node))
    return { ...overview, dialers: nodes.map(({ node }) => ({ node, relays })) }
  }
  const ofRelays = (overview: Overview) =>
    checkLosses(overview).flatMap(({ kind, chain }) => (kind === 'relay' ? chain : []))
  expect(ofRelays(dialing(/^c[34]/, 'a:1'))).toEqual(['continues'])
  expect(ofRelays(dialing(/^c/, 'a:1', 'b:1'))).toEqual(['stalls', 'stalls'])
  expect(fatal(dialing(/^c/, 'a:1'))).toEqual(['relay a:1: stops'])
  expect(describeLosses(checkLosses(dialing(/^c/, 'a:1')))).toContain('Without the relay a:1, the chain stops.')
  expect(fatal(dialing(/^c/))).toContain('control-plane : stops')
})

test('[DR7] reads the layout of a founding, which does not say who only dials', async () => {
  const out = temporaryFolder()
  const members = await Promise.all([member('c1'), member('c2', 'yz'), member('c3', 'zxy', { arbiter: 'majority' })])
  const terms = { authorityUrl: 'https://baton.example.org', authorityKey: (await keyOf('authority')).publicKey }
  const files = members.map((one) => ({ file: one.cluster, member: one }))
  writeNewFiles(
    out,
    foundingFiles(assemble(files, { ...terms, controlPlaneSite: 'outside', createdAt: '2026-01-01T00:00:00.000Z' })),
  )
  const overview = overviewOfLayout(await readLayout(out))
  expect(overview.dialers).toBeUndefined()
  expect(fatal(overview)).toEqual(
    expect.arrayContaining(['two-hosts c1-n1 c1-n2: stops', 'two-hosts c3-n2 c3-n3: stops']),
  )
  expect(fatal(overview).filter((line) => !line.startsWith('two-hosts'))).toEqual([])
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

test('[DR7] reads the layout of a folder whose private keys are gone, with its arbiter nodes and its relay', async () => {
  const out = temporaryFolder()
  const clusters = withMajorities(planLayout({ layout: 'two-company', nodesPerCluster: 3 }), ['c1', 'c2'])
  const addressOf = addressesFrom('{node}.example.org', 7100, clusters)
  const links = { dialOnly: ['all'], relays: ['r.example.org:7400'] }
  const { nodes } = await createNetwork({
    network: 'trade',
    out,
    clusters,
    addressOf,
    authorityUrl: 'http://a:1',
    links,
    worker: '',
    controlPlaneSite: 'outside',
  })
  for (const { keyFile } of nodes) rmSync(keyFile)
  expect(fatal(overviewOfLayout(await readLayout(out)))).toEqual(['site x: stops', 'relay r.example.org:7400: stops'])
  rmSync(nodes[0]!.folder, { recursive: true })
  await expect(readLayout(out)).rejects.toThrow('lacks c1-n1')
})

test('[DR7] three arbiter nodes pass with a warning at three sites, and fail at two', async () => {
  const printed = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  onTestFinished(() => printed.mockRestore())
  const check = async (sites: string) => {
    const out = temporaryFolder()
    const members = await Promise.all(['c1', 'c2'].map((name) => member(name, sites, { arbiter: 'majority' })))
    const files = members.map((one) => ({ file: one.cluster, member: one }))
    const terms = { authorityUrl: 'https://baton.example.org', authorityKey: (await keyOf('authority')).publicKey }
    writeNewFiles(
      out,
      foundingFiles(assemble(files, { ...terms, controlPlaneSite: 'outside', createdAt: '2026-01-01T00:00:00.000Z' })),
    )
    printed.mockClear()
    await networkCheck(out, {} as never)
  }
  await check('xyz')
  expect(`${printed.mock.calls}`).toContain('WARNING: the chain survives each single loss.')
  await expect(check('xyx')).rejects.toMatchObject({ code: 'LAYOUT_FRAGILE' })
  expect(`${printed.mock.calls}`).not.toContain('WARNING')
})
