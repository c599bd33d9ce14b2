/** LE29: which approvals a proposal needs, so that those of other keys can make room for them. */
import type { ClusterId, PublicKey } from '../../../base/ids.ts'
import { Draft } from '../../chain/execution/draft.ts'
import type { PlainAction, Writers } from '../../chain/transactions/actions.ts'
import type { Acting } from './acting.ts'
import { performPlain } from './perform.ts'
import { Signers } from './signers.ts'

/** Gives one answer to every question, and notes whose signatures the actions ask for. */
class Asked extends Signers {
  readonly parties = new Set<string>()
  readonly clientsOf = new Set<ClusterId>()
  mostMembers = false
  answer = true

  override include(key: PublicKey): boolean {
    this.parties.add(key)
    return this.answer
  }

  override actFor(member: ClusterId): boolean {
    this.parties.add(`member:${member}`)
    return this.answer
  }

  override belongTo(member: ClusterId): boolean {
    this.clientsOf.add(member)
    return this.answer
  }

  override areMostMembers(): boolean {
    this.mostMembers = true
    return this.answer
  }

  override mayWrite({ parties }: Writers): boolean {
    for (const party of parties) this.parties.add(party)
    return this.answer
  }
}

/** Needed are the proposer, the keys that the actions ask for, and the first key that can sign for each member that they ask for. */
export function neededAmong(
  approved: readonly [PublicKey, ...PublicKey[]],
  actions: readonly PlainAction[],
  acting: Acting,
): ReadonlySet<PublicKey> {
  const { members, draft } = acting
  const asked = new Asked([approved[0]], members, draft)
  const trial = { ...acting, signers: asked, draft: new Draft(draft) }
  for (const action of actions) {
    // A refusal shows who could sign instead, and a consent who must sign too.
    asked.answer = false
    performPlain(action, { ...trial, draft: new Draft(trial.draft) })
    asked.answer = true
    performPlain(action, trial)
  }

  const needed = new Set([approved[0], ...approved.filter((key) => asked.parties.has(key))])
  const needsMost = asked.mostMembers || [...asked.parties].some((party) => members.hasLeft(party, draft))
  const agentsOf = new Set(members.voters(draft).filter((member) => needsMost || asked.parties.has(`member:${member}`)))
  // A key that is a writer itself does not also sign for its member.
  for (const key of approved.filter((one) => !asked.parties.has(one))) {
    for (const { member, agent } of members.admissionsOf(key, draft)) {
      if (agent && agentsOf.delete(member)) needed.add(key)
      if (asked.clientsOf.delete(member)) needed.add(key)
    }
  }
  return needed
}
