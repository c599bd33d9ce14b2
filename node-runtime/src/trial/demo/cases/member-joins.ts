import { nowMs } from '../../local-network/now.ts'
import type { DemoCase } from './case.ts'
import { underLoad } from './under-load.ts'

const NEWCOMER = 'c5'

export const memberJoins: DemoCase = {
  name: 'member-joins',
  summary: 'the owners admit a fifth member under load: it follows as an observer, and votes when it has caught up',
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
