/**
 * HI3: a node whose stored state is damaged repairs itself as after a wrong result. A master hands over first. Until another node leads, it refuses
 * what needs the damaged entry. If a decided block needs that entry, it executes no further block.
 */

import type { Height } from '../../../base/ids.ts'
import { successor } from '../../mastership/election/candidates.ts'
import { hearsMaster } from '../../mastership/election/detection.ts'
import type { CurrentStep } from '../current-step.ts'
import { markResync } from '../log/resync.ts'
import { noteDiffering } from '../results/results.ts'
import { tipHeight } from '../state.ts'
import { runElection } from './run-election.ts'

export function tendDamage(step: CurrentStep): void {
  const { results, election } = step.state
  const { now } = step.context
  if (results.damage === null || results.differing !== null) return
  if (election.role.kind === 'master') {
    if (successor({ state: election, ...step.context }, null).node !== null)
      runElection(step, { kind: 'resign', to: null, leaving: false, why: 'its stored state is damaged' })
  } else if (
    election.role.kind === 'follower' &&
    election.own?.node !== election.config.node &&
    hearsMaster(election, now)
  ) {
    markResync(step, 'its state is copied anew after damage', 'chain')
    noteDiffering(step, (tipHeight(step.state) + 1) as Height, 'result')
  }
}
