/**
 * LE38: the members replace the module of their application from a height on. The chain counts the votes itself, so a module that fails cannot keep its
 * place. The texts of refusals are in receipts, so they never change.
 */

import type { FieldReader } from '../../../base/codec/field-reader.ts'
import { hashToBytes } from '../../../base/codec/hash-bytes.ts'
import type { ClusterId, Hash, Height } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { quorum } from '../../../base/quorum.ts'
import type { Application, ApplicationFailure } from '../application.ts'
import { applicationFailure } from '../application.ts'

export interface AgreedModule {
  /** The SHA-256 of its file. */
  readonly module: Hash
  /** The first height that it executes. */
  readonly from: Height
}

export interface ModuleVotes {
  /** Oldest first. The blocks before the first one have the application with which the network began. */
  readonly agreed: readonly AgreedModule[]
  /** The votes since the last agreement. */
  readonly named: ReadonlyMap<ClusterId, AgreedModule>
}

export const NO_MODULES: ModuleVotes = { agreed: [], named: new Map() }

/** The applications that a node has. */
export interface Applications {
  /** That with which the network began. */
  readonly application: Application
  readonly modules?: ReadonlyMap<Hash, Application> | undefined
}

type Chain = { readonly tip: { readonly height: Height }; readonly votes: { readonly modules?: ModuleVotes } }

/** The module of the block after the tip, and those that are agreed for later blocks. */
export function modulesAhead({ tip, votes }: Chain): readonly AgreedModule[] {
  const { agreed } = votes.modules ?? NO_MODULES
  return agreed.slice(
    Math.max(
      0,
      agreed.findLastIndex(({ from }) => from <= tip.height + 1),
    ),
  )
}

/** The application of the block after the tip. Null: this node lacks it, and takes no part in that height. */
export function nextApplication(chain: Chain, { application, modules }: Applications): Application | null {
  const [first] = modulesAhead(chain)
  return first === undefined || first.from > chain.tip.height + 1 ? application : (modules?.get(first.module) ?? null)
}

/** The first agreed module that this node will need, and does not have. */
export function lackedModule(chain: Chain, { modules }: Applications): AgreedModule | null {
  return modulesAhead(chain).find(({ module }) => modules?.has(module) !== true) ?? null
}

/**
 * The votes after that of a voter, in the block of `height`. An agreement takes the place of those that would begin with it or later.
 * @param voters of that height
 */
export function withVote(
  votes: ModuleVotes,
  voters: readonly ClusterId[],
  { member, module, from }: AgreedModule & { readonly member: ClusterId },
  height: Height,
): { readonly ok: true; readonly votes: ModuleVotes; readonly same: number } | ApplicationFailure {
  const isSame = (other: AgreedModule | undefined) => other?.module === module && other.from === from
  if (from <= height + 1) return refused(`a module can begin at height ${height + 2} at the earliest`)
  if (votes.agreed.some(isSame)) return refused('the members have agreed on this module and height already')
  if (isSame(votes.named.get(member))) return refused(`${member} has voted for this module and height already`)
  const named = new Map([...votes.named].filter(([one]) => voters.includes(one))).set(member, { module, from })
  const same = [...named.values()].filter(isSame).length
  if (same < quorum(voters.length)) return { ok: true, votes: { ...votes, named }, same }
  const agreed = [...votes.agreed.filter((one) => one.from < from), { module, from }]
  return { ok: true, votes: { agreed, named: new Map() }, same }
}

export function encodeModuleVotes({ agreed, named }: ModuleVotes): readonly unknown[] {
  const encoded = ({ module, from }: AgreedModule) => [hashToBytes(module), from]
  const byMember = [...named].sort(([a], [b]) => (a < b ? -1 : 1))
  return [agreed.map(encoded), byMember.map(([member, vote]) => [member, ...encoded(vote)])]
}

export function readModuleVotes(fields: FieldReader): ModuleVotes {
  const read = (one: FieldReader) => ({ module: one.hash(), from: one.height() })
  const agreed = fields.list(LIMITS.cborValues, (item) => item.array(read))
  const named = fields.list(LIMITS.clusters, (item) => item.array((vote) => [vote.cluster(), read(vote)] as const))
  return { agreed, named: new Map(named) }
}

function refused(why: string): ApplicationFailure {
  return applicationFailure('VOTE_REFUSED', why)
}
