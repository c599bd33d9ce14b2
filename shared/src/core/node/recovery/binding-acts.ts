/** Which acts in the log bind this cluster, and whether a log is complete enough to end a recovery (RC3). */

import { type ClusterId, compareTokens, sameToken } from '../../../base/ids.ts'
import type { EntryContent } from '../../../formats/log/entry-content.ts'
import type { LastClean } from '../../../formats/registry-view.ts'
import type { Proposal, Vote } from '../../../formats/votes/messages.ts'
import type { ActContent } from '../../chain/consensus/resume.ts'
import type { LoggedAct, TransferMark } from '../log/types.ts'
import { type NodeState, tipHeight } from '../state.ts'
import { votersNow, votersOf } from '../voters.ts'
import type { LogOrigin } from './types.ts'

/** True if nothing was cut from the log or written to it since the last clean epoch. An empty log proves nothing. */
export function isWhole({ crossed, lastToken }: LogOrigin, clean: LastClean): boolean {
  if (crossed !== null && compareTokens(crossed, clean.token) > 0) return false
  return lastToken.epoch > 0 && compareTokens(lastToken, clean.token) <= 0
}

/**
 * Each block of a sole voter is within the reach of its sync set. So logs that end earlier are stale, and no other member can tell whether the copy has
 * the last block. The same holds for the block that leaves a voter alone. The votes of a signer do not depend on these blocks (SG10).
 * @param offered the highest block in a log that has arrived
 */
export function provesStale(state: NodeState, reach: number, offered = 0): boolean {
  const { config, log } = state
  const tip = tipHeight(state)
  if (Math.max(tip, offered, ...log.decided.keys()) <= reach || config.signs === true) return false
  const isOwn = (cluster: ClusterId) => cluster === config.election.cluster
  return votersOf(state, tip).some(isOwn) && (votersOf(state, tip).every(isOwn) || votersNow(state).every(isOwn))
}

/** Whether the grant of this master says `recovering`, and the recovery has not ended. That end is stored separately. */
export function mustRecover({ peers, config, guard, log }: NodeState): boolean {
  const known = peers.masterships.get(config.election.cluster)
  const ended = log.recovered !== null && sameToken(log.recovered, guard.token)
  return known?.recovering === true && sameToken(known, guard.token) && !ended
}

/**
 * The end marks of the logs that masters of this recovery have read, oldest first. The acts of the last one include those of all others. Only a
 * follower can have a beginning without an end, and then the acts of the earlier logs are replaced by a part of them.
 */
export function logsRead({ log }: NodeState, clean: LastClean): readonly TransferMark[] {
  return endMarks(log.transferMarks, clean)
}

export function endMarks(transferMarks: readonly TransferMark[], clean: LastClean): readonly TransferMark[] {
  const marks = transferMarks.filter(({ token }) => compareTokens(token, clean.token) > 0)
  const unfinished = marks.findLastIndex(({ part }, at) => part === 'begin' && marks[at + 1]?.part !== 'end')
  return marks.slice(unfinished + 1).filter(({ part }) => part === 'end')
}

/** The acts that bind this cluster. A transferred log replaces all acts before it. */
export function bindingActs({ log: { acts, transferMarks } }: NodeState): readonly LoggedAct[] {
  const begin = transferMarks.findLast(({ part }) => part === 'begin')
  return begin === undefined ? acts : acts.filter(({ index }) => index > begin.index)
}

export function isLogged(acts: readonly LoggedAct[], act: Vote | Proposal): boolean {
  return acts.some(({ content }) => {
    if (content.height !== act.height || content.round !== act.round || content.block !== act.block) return false
    return 'type' in act ? content.kind === 'vote' && content.type === act.type : content.kind === 'proposal'
  })
}

/** Whether `log` has every act of `other` above the tip. */
export function covers(state: NodeState, log: readonly EntryContent[], other: readonly EntryContent[]): boolean {
  const has = new Set(openActs(state, log))
  return openActs(state, other).every((act) => has.has(act))
}

function openActs(state: NodeState, contents: readonly EntryContent[]): readonly string[] {
  const acts = contents.filter((content) => content.kind === 'vote' || content.kind === 'proposal')
  const open = acts.filter(({ height }) => height > tipHeight(state))
  return open.map(described).map(({ place, value }) => `${place} ${value}`)
}

export function described(content: ActContent): { readonly place: string; readonly value: string } {
  const at = `${content.height}/${content.round}`
  return content.kind === 'vote'
    ? { place: `${at} ${content.type}`, value: `${content.block}` }
    : { place: `${at} proposal`, value: `${content.block} from ${content.validRound}` }
}
