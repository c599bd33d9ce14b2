/**
 * MB42: which clusters there are. A call to a Durable Object creates it, so no request may reach an authority for another name. The directory
 * knows the newcomers; each isolate remembers its last answer.
 */

import { type ClusterId, type Hash, isName } from '@baton/shared/base/ids'
import { success } from '@baton/shared/base/result'
import { type MemberSet, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import type { Config, Env } from '../env.ts'
import { codedError } from '../error-answer.ts'
import { clusterAuthority, networkDirectory } from '../place.ts'

/** The context after `requireConfig`. */
export interface Configured {
  readonly env: Env
  readonly var: { readonly config: Config }
}

let last: { readonly genesis: Hash; readonly members: MemberSet } | undefined

/** Without a call. Former members are included. */
export function knownMembers({ var: { config } }: Configured): MemberSet {
  return last?.genesis === config.genesisHash ? last.members : newestSet(config.trust.members)
}

/** Asks the control plane's objects. Without an answer, the known members have to do. */
export async function askMembers(context: Configured): Promise<MemberSet> {
  await learnMembers(context).catch((error: unknown) => console.warn('the members could not be read', error))
  return knownMembers(context)
}

/** Null when no such cluster was ever admitted. Makes a call only for a name that is not known. @throws what the objects throw */
export async function findCluster(context: Configured, name: string): Promise<ClusterId | null> {
  if (!isName(name)) return null
  const cluster = name as ClusterId
  if (memberIn(knownMembers(context), cluster) === null) await learnMembers(context)
  return memberIn(knownMembers(context), cluster)?.cluster ?? null
}

/** Every authority knows the members too, so the failover of a newcomer does not need the directory. */
async function learnMembers(context: Configured): Promise<void> {
  const {
    env,
    var: {
      config: { genesis, genesisHash },
    },
  } = context
  const ofAuthority = async () => {
    const { cluster } = knownMembers(context).everyone[0]!
    const owners = await clusterAuthority(env, genesis.network, cluster).owners(cluster)
    if (!owners.ok) return owners
    const [said, known] = [newestSet(owners.value.members), knownMembers(context)]
    return success(said.number > known.number ? said : known)
  }
  const answer = await networkDirectory(env, genesis.network).members().catch(ofAuthority)
  if (!answer.ok) throw codedError(answer.code, answer.why)
  // RC5: the directory may have given up changes, so its word counts also with a lower number.
  if (answer.value.number >= newestSet(context.var.config.trust.members).number)
    last = { genesis: genesisHash, members: answer.value }
}
