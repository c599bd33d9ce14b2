/** Defects of changes of the members. */
import { admit, eject, promote } from '../../support/world/plan.ts'
import { type Mutant, mutant } from './mutant.ts'

const LIST = 'shared/src/formats/members/member-list.ts'
const SET_NOW = 'setAt(state.chain.members, tipHeight(state) + 1)'
const STANDING_NOW = 'standingAt(state.chain.members, cluster, tipHeight(state) + 1)'

/** The node takes voters and its own standing from the set of another height. */
function shifted(name: string, what: string, height: string): Mutant {
  const patches = [SET_NOW, STANDING_NOW].map((find) => ({
    file: 'shared/src/core/node/voters.ts',
    find,
    replace: find.replace('tipHeight(state) + 1', height),
  }))
  return { name, what, patches }
}

const DEFECTS: readonly Mutant[] = [
  shifted('old-set-counts-too-long', 'the old voters also decide the first height of the new ones', 'tipHeight(state)'),
  shifted(
    'new-set-counts-too-early',
    'the new voters already decide the height before their first',
    'tipHeight(state) + 2',
  ),
  {
    name: 'change-in-force-late',
    what: 'the ledger announces a change and puts it in force one height late, and all nodes agree on that',
    patches: [
      { file: LIST, find: 'CHANGE_DELAY = 2', replace: 'CHANGE_DELAY = 3' },
      { file: LIST, find: 'last?.height === height - 1', replace: 'last?.height === height - 2' },
    ],
  },
  mutant(
    'observers-vote',
    'consensus counts observers like voters',
    'node/heights/height.ts',
    'clusters: votersNow(state),',
    'clusters: membersNow(state).toSorted(),',
    { focus: ['voteWithoutSeat', 'missChanges'], network: [3, 1], plan: [admit('c4')] },
  ),
  mutant(
    'horizon-by-observers',
    'the acknowledgement of an observer or a former member counts for a recovery',
    'node/recovery/recovery.ts',
    'isQuorumOf(votersOf(state, (height + 1) as Height), acks)',
    '3 * acks.size > 2 * votersOf(state, (height + 1) as Height).length',
    { focus: ['forgetSyncSet', 'hideSyncSet'], network: [4, 3], safetyMs: 16_000, plan: [admit('c5')] },
  ),
  mutant(
    'audit-by-the-founders',
    'the audit counts missed votes by the first set',
    'mastership/audit/missed-votes.ts',
    'const voters = votersAt(state.members, height)',
    'const voters = votersAt(state.members, 1)',
    { focus: ['missChanges'], network: [4, 1], loadEveryMs: 20, plan: [admit('c5'), promote('c5'), eject('c2')] },
  ),
  mutant(
    'list-of-the-chain-wins',
    'a node that lags takes the list of its own chain, although it has the proofs of later changes',
    'membership/known-members.ts',
    'list.changes.length > known.longest.changes.length',
    'list.changes.length !== known.longest.changes.length',
    { focus: ['missChanges'], network: [4, 1], plan: [admit('c5'), promote('c5'), eject('c2')] },
  ),
  mutant(
    'parts-before-the-last-height',
    'a node ends its links with a leaving member while the last height may need its vote',
    'membership/departures.ts',
    ' || tip() === former.since - CHANGE_DELAY',
    '',
    { focus: ['killDuringChange', 'kill'], network: [3, 1], plan: [eject('c3'), eject('c2')] },
  ),
  mutant(
    'parts-with-the-last-block',
    'a node ends its links with a leaving member while only one of them may have the last block',
    'membership/departures.ts',
    'former.since === this.#ports.tip() + 1',
    'former.since === -1',
    { focus: ['killDuringChange', 'kill'], network: [3, 1], plan: [eject('c3'), eject('c2')] },
  ),
  mutant(
    'former-member-linked',
    'a node keeps its links with a former member',
    'membership/links.ts',
    "if (gone !== null) return { reason: 'former-member', why: gone }",
    '',
    { focus: ['kill'], network: [4, 1], plan: [eject('c2')] },
  ),
]

export const MEMBER_MUTANTS: readonly Mutant[] = DEFECTS.map((defect) => ({ ...defect, ofChanges: true }))
