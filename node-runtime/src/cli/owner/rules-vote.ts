/** `baton rules vote` (LE19): the owner of a cluster names the first height with a new version of the ledger rules. */

import { BatonError } from '@baton/shared/base/errors'
import type { PublicKey } from '@baton/shared/base/ids'
import { quorum } from '@baton/shared/base/quorum'
import type { BatonClient } from '../../client/baton-client.ts'
import { factsOf } from '../../client/chain-facts.ts'
import { withNetwork } from '../../client/with-network.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { checkHeight, checkPrograms } from './rules/check-vote.ts'
import { signVote } from './rules/sign-vote.ts'
import { surveyNodes } from './rules/survey-nodes.ts'

/**
 * Asks all nodes first, because one whose program does not know the version stops at that height.
 * @throws BatonError BAD_REQUEST when the vote would not count or would stop a node; IDENTITY_INVALID, UNREACHABLE …
 */
export async function rulesVote(version: number, options: Options['rules']['vote']): Promise<void> {
  const { at, yes = false, json = false } = options
  const genesis = loadGenesis(options.genesis)
  const { urls, status, nodes } = await surveyNodes(options.url)
  checkHeight(version, at, yes, status)
  checkPrograms(version, yes, nodes)
  if (options.dryRun === true) {
    if (json) return printJson({ dryRun: true, version, at })
    return print(
      `dry run: the nodes allow a vote for version ${version} from height ${at} on. Nothing was signed or sent.`,
    )
  }
  const owners = await ownersOf(genesis, options.ownerChanges)
  const put = (cluster: string) => ({ kind: 'put', key: `rules/${version}/${cluster}`, value: String(at) }) as const
  const vote = await signVote(put, factsOf(status, genesis), owners, await ownerSigner(options))
  await withNetwork({ url: urls }, async (client) => {
    await checkMinter(client, vote.key)
    const voters = (await client.members()).set.voters.length
    const { id, height, receipt } = await client.submit(vote.transaction.bytes)
    if (!receipt.ok) throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`)
    const { cluster } = vote
    const { named } = status.rules
    const others = Object.entries(named).filter(
      ([name]) => name.startsWith(`${version}/`) && name !== `${version}/${cluster}`,
    )
    const same = 1 + others.filter(([, wanted]) => wanted === at).length
    const needed = quorum(voters)
    if (json) return printJson({ id, height, cluster, version, at, same, needed })
    print(`${cluster} has voted for version ${version} of the ledger rules from height ${at} on (block ${height}).`)
    print(`${same} of ${voters} members have voted for this height, and ${needed} are needed.`)
    if (same >= needed && height < at) print(`So version ${version} begins at height ${at}.`)
    for (const [name, wanted] of others) {
      if (wanted !== at)
        print(`${name.slice(2)} has voted for height ${wanted}: only votes for the same height count together.`)
    }
  })
}

/** A new owner key has no vote before a transaction has made it the minter (LE13). */
async function checkMinter(client: BatonClient, key: PublicKey): Promise<void> {
  const { mints, replacedBy } = (await client.query(`minter/${key}`)).value as {
    mints: boolean
    replacedBy: string | null
  }
  if (mints) return
  const why = replacedBy === null ? 'it mints for no member' : `${replacedBy} has replaced it`
  throw new BatonError('BAD_REQUEST', `the key ${key} has no vote: ${why}`, {
    remedy:
      'sign with the key that mints for the member, or first make this one the minter: baton owner rotate-key --minter-out',
  })
}
