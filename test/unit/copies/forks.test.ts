import type { NodeEvent } from '@baton/shared/core/node/io'
import { withPrerequisites } from '@baton/shared/insight/prerequisites'
import { FORK_PAGE, rebuildNow, remedy } from '@baton/shared/insight/steps'
import { expect, test } from 'vitest'
import { watchForks } from '../../../node-runtime/src/daemon/chain/copies/forks.ts'
import { alertByEvents } from '../../../node-runtime/src/daemon/status/alerts.ts'
import { testNode } from '../../support/test-node.ts'
import { smallWorld } from '../../support/world/lost-disks.ts'

const WELL = smallWorld({ clusters: 1, nodes: 1 }).host('c1-n1').state
const token = (epoch: number) => ({ generation: 0, epoch })
const continuedBy = (cluster: string) => [{ height: 0, signers: [{ cluster, ...token(2) }] }]

test.each([
  ['a fork after nothing', null, []],
  ['a fork after a fallback of its member', null, continuedBy('c1')],
  ['a fork after an order from before these blocks', token(1), []],
  ['ordered after an operator has ended a later recovery', token(2), []],
  ['ordered after a continuation of other members', null, continuedBy('c2')],
])('[RC6] another chain is %s, and only an order leads to a rebuild', (title, overruled, continuations) => {
  const state = {
    ...WELL,
    chain: { ...WELL.chain, tokens: { entries: ['c1', 'c2'].map((cluster) => ({ cluster, ...token(1) })) } },
    election: { ...WELL.election, view: { ...WELL.election.view, overruled } },
    results: { ...WELL.results, givenUpFrom: 1, continuations },
  }
  const node = testNode({ config: { genesis: {}, cluster: 'c1' }, state: () => state })
  alertByEvents(node)
  watchForks(node, () => [])
  node.emit('event', { kind: 'chain-given-up', height: 1, why: '' } as NodeEvent)
  const [health, isFork] = [node.alerts.reasons(), title.startsWith('a fork')]
  expect(health.some(({ code }) => code === 'history-differs')).toBe(isFork)
  expect(health.some(({ why }) => why.includes('baton rebuild'))).toBe(!isFork)
  const overview = { clusters: [{ nodes: [{ health }] }] }
  const rebuild = rebuildNow(['c1-n1'])
  expect(withPrerequisites(remedy(rebuild), overview as never).steps).toEqual(isFork ? [FORK_PAGE] : rebuild)
})
