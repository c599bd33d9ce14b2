/** `baton member propose`: writes the file of the next change, after a dry run. */

import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import { explainIssues } from '@baton/shared/base/json-text'
import type { Motion } from '@baton/shared/formats/members/change'
import { motionSchema } from '@baton/shared/formats/members/change-codec'
import { type MemberList, nextChange } from '@baton/shared/formats/members/member-list'
import { admission, changeText, promotion, proposalAfter } from '../../operator/network/changes/change-file.ts'
import { type MemberFile, readMemberFile } from '../../operator/network/member-file.ts'
import { refuseExisting } from '../../platform/files/whole-output.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { publicKeyOption } from '../../setup/identity/public-file.ts'
import { parseTime, printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options, ProposeOptions } from './commands.ts'
import { askMembers, requireChangeable, withNodes } from './nodes.ts'
import { requireHarmless, showChange } from './show-change.ts'
import { tryChange } from './try-change.ts'

export async function proposeAdmission(file: string, options: ProposeOptions): Promise<void> {
  const member = await readMemberFile(file)
  await proposeChange(() => admission(member), options, member)
}

export async function proposePromotion(file: string, options: ProposeOptions): Promise<void> {
  const member = await readMemberFile(file)
  await proposeChange(() => promotion(member), options, member)
}

export function proposeLeaving(member: string, options: ProposeOptions): Promise<void> {
  return proposeChange(() => ({ kind: 'remove', cluster: member as ClusterId, reason: 'leaves' }), options)
}

export function proposeEjection(member: string, options: ProposeOptions): Promise<void> {
  return proposeChange(() => ({ kind: 'remove', cluster: member as ClusterId, reason: 'ejected' }), options)
}

export function proposeOwnerKey(member: string, options: Options['propose']['ownerKey']): Promise<void> {
  const cluster = member as ClusterId
  const key = publicKeyOption('--key', options.key)
  return proposeChange(() => ({ kind: 'claim-owner', cluster, key, windowMs: options.window }), options)
}

/** @throws BatonError BAD_REQUEST, also when the change would stop the chain; STATEMENT_INVALID, CONFIG_INVALID when the file exists, UNREACHABLE */
export async function proposeChange(
  motionAfter: (members: MemberList) => Motion,
  options: ProposeOptions,
  member: MemberFile | null = null,
): Promise<void> {
  const { out } = options
  refuseExisting(out)
  const expiresAt = parseTime('--expires', options.expires, Date.now())
  const genesis = loadGenesis(options.genesis)
  const { trust, statements } = await withNodes(options, genesis, async (client) => {
    await requireChangeable(client)
    return askMembers(client, genesis)
  })
  const read = motionSchema.safeParse({ ...nextChange(trust.members, motionAfter(trust.members)), expiresAt })
  if (!read.success) throw new BatonError('BAD_REQUEST', `the change is not valid: ${explainIssues(read.error)}`)
  const proposal = proposalAfter(trust, { change: read.data, member, signatures: [], notices: statements }, Date.now())
  const tried = await tryChange(proposal, options)
  requireHarmless(tried)
  writeNewFile(out, changeText(proposal))
  printTime('--expires', 'the change lapses at', expiresAt, options)
  const next = `${out} written. It has no secret, and changes nothing yet. Send it to the owners, who run: baton member show ${shellWord(out)} ${genesisOption(options)}`
  showChange(proposal, { dryRun: tried, file: resolve(out), next }, options)
}
