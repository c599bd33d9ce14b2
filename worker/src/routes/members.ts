/**
 * MB42: which clusters there are. A call to a Durable Object creates it, so no request may reach an authority for another name. The directory
 * knows the newcomers; each isolate remembers its last answer.
 */
import { type MemberSet, memberIn, newestSet } from '@baton/shared/core/members/member-list'
import { type ClusterId, type Hash, isName } from '@baton/shared/ids'
import type { Config, Env } from '../env.ts'
import { networkDirectory } from '../place.ts'

/** The context after `requireConfig`. */
export interface Configured {
  readonly env: Env
  readonly var: { readonly config: Config }
}

let last: { readonly genesis: Hash; readonly members: MemberSet } | undefined

/** Without a call. Former members are included, and no name is ever dropped. */
export function knownMembers({ var: { config } }: Configured): MemberSet {
  return last?.genesis === config.genesisHash ? last.members : newestSet(config.trust.members)
}

/** Asks the directory. Without an answer, the known ones have to do. */
export async function askMembers(context: Configured): Promise<MemberSet> {
  const { genesis, genesisHash } = context.var.config
  try {
    const answer = await networkDirectory(context.env, genesis.network).members()
    if (answer.ok && answer.value.number > knownMembers(context).number)
      last = { genesis: genesisHash, members: answer.value }
  } catch (error) {
    console.warn('the directory could not be reached', error)
  }
  return knownMembers(context)
}

/** Null when no such cluster was ever admitted. Asks the directory only for a name that is not known. */
export async function findCluster(context: Configured, name: string): Promise<ClusterId | null> {
  if (!isName(name)) return null
  const cluster = name as ClusterId
  return (memberIn(knownMembers(context), cluster) ?? memberIn(await askMembers(context), cluster))?.cluster ?? null
}
