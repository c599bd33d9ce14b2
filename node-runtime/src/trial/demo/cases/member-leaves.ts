import type { ClusterId } from '@baton/shared/base/ids'
import { nowMs } from '../../local-network/now.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

/** A founder, so that after `member-joins` the chain needs the newcomer to tolerate a fault. */
const LEAVER = 'c4' as ClusterId

export const memberLeaves: DemoCase = {
  name: 'member-leaves',
  summary: 'a member leaves under load and stops its nodes; the others continue',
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
