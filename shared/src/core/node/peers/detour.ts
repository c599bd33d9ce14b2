/** FL9: a follower that doubts its master hands the transactions of its clients to the masters of the other voters, and gets the blocks from them. */
import type { Instant } from '../../../base/ids.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import { type CurrentStep, setPeers } from '../current-step.ts'
import { isLeading, tipHeight } from '../state.ts'
import { doubtsMaster } from './doubt.ts'
import { linkedMasters } from './masters.ts'

/** Called at each tick. A master that stutters is heard between its pauses, so a detour outlasts the doubt. A new master ends it. */
export function tendDetour(step: CurrentStep): void {
  const { state, context } = step
  const { own, config } = state.election
  const before = state.peers.detour
  if (doubtsMaster(state, context.now)) {
    setPeers(step, { detour: { master: own!.node, until: (context.now + 2 * patienceMs(config)) as Instant } })
  } else if (before !== null && (before.master !== own?.node || context.now >= before.until)) {
    setPeers(step, { detour: null })
  }
  takeDetour(step)
}

/** Also called for a new transaction, and after each block: masters drop what was proposed in a round that has failed (FL6). */
export function takeDetour(step: CurrentStep): void {
  const { state } = step
  if (state.peers.detour === null || isLeading(state)) return
  const to = linkedMasters(state).map(({ node }) => node)
  step.send.push({ kind: 'detour', to, watch: { t: 'watch', height: tipHeight(state) + 1 } })
}
