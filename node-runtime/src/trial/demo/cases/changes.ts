/** The cases in which an operator or an owner changes the network. */
import type { ClusterId } from '@baton/shared/base/ids'
import { nowMs } from '../../local-network/now.ts'
import { changePolicyAndBack } from '../change-policy.ts'
import { joinFreshNode } from '../join-fresh-node.ts'
import { switchOver } from '../switchover.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

export const planned: DemoCase = {
  name: 'planned',
  summary: 'an operator switches one cluster to another master under load: no client request fails',
  response: 'switched over on request',
  kind: 'default',
  when: 'load',
  async run({ network, load, tell }) {
    const cluster = 'c2'
    await network.whole()
    await underLoad(load)
    return switchOver(network, load, cluster, tell)
  },
}

export const policyChanges: DemoCase = {
  name: 'policy-changes',
  summary: 'an owner changes timings, durability and standbys under load, and changes them back: no master changes',
  response: 'applied both policies',
  kind: 'named',
  when: 'load',
  shares: 2,
  async run({ network, load, tell }) {
    const cluster = 'c2'
    await network.whole()
    await underLoad(load)
    return changePolicyAndBack(network, load, cluster, tell)
  },
}

const FRESH = { cluster: 'c3', site: 'x' }

export const join: DemoCase = {
  name: 'join',
  summary: 'a new node joins one cluster with a token under load, catches up and can be elected',
  response: 'made the new node electable',
  kind: 'default',
  when: 'load',
  shares: 2,
  notWithEngine: 'the new node would need an engine of its own',
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    return joinFreshNode(network, FRESH, tell)
  },
}

const NEWCOMER = 'c5'

export const memberJoins: DemoCase = {
  name: 'member-joins',
  summary: 'the owners admit a fifth member under load: it follows as an observer, and votes when it has caught up',
  response: 'let the new member catch up and vote',
  kind: 'named',
  when: 'load',
  shares: 3,
  notWithEngine: 'the newcomer would need a validator of its own',
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    tell(`the owners sign the admission of ${NEWCOMER}, which then starts its nodes`)
    const atMs = nowMs()
    const newcomer = await network.admitMember(NEWCOMER)
    tell(`${NEWCOMER} is an observer, and has all blocks: the owners sign its promotion`)
    const height = await network.promoteMember(newcomer)
    tell(`${NEWCOMER} votes from height ${height} on`)
    await network.whole()
    return { case: 'member-joins', atMs, healedAtMs: nowMs(), lostMasters: [], admitted: NEWCOMER }
  },
}

/** A founder, so that after `member-joins` the chain needs the newcomer to tolerate a fault. */
const LEAVER = 'c4' as ClusterId

export const memberLeaves: DemoCase = {
  name: 'member-leaves',
  summary: 'a member leaves under load and stops its nodes; the others continue',
  response: 'continued without the member',
  kind: 'named',
  when: 'load',
  notWithEngine: 'its validator would stay in the set of the other chain',
  async run({ network, load, tell }) {
    await network.whole()
    await underLoad(load)
    tell(`the owners sign that ${LEAVER} leaves`)
    const atMs = nowMs()
    const height = await network.removeMember(LEAVER)
    tell(`${LEAVER} is a former member from height ${height} on, and has stopped its nodes`)
    await network.whole()
    return { case: 'member-leaves', atMs, healedAtMs: nowMs(), lostMasters: [] }
  },
}
