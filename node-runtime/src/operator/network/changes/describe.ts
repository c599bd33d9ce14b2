/** A change in plain words. */

import type { ClusterId } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import type { Motion } from '@baton/shared/formats/members/change'
import { type MemberSet, memberIn, newestSet } from '@baton/shared/formats/members/member-list'
import { areEnough, type Needed, neededFor } from '@baton/shared/formats/members/signers'
import { HOW_TO_SAY_THE_SITE } from '@baton/shared/insight/control-plane-site'
import { describeEffect } from '@baton/shared/insight/describe-change'
import { formatDuration } from '../../../platform/text/duration.ts'
import { indented, memberLines } from '../founding/describe.ts'
import { burdenOf } from '../founding/risks.ts'
import { type Proposal, signersOf } from './change-file.ts'
import { type DryRun, toleranceOf, votersAfter } from './dry-run.ts'
import { networkChangeLines } from './network-policy.ts'

/** All that an owner agrees to. */
export function describeProposal(proposal: Proposal): string {
  const { change, members } = proposal
  const set = newestSet(members)
  const expiry = change.expiresAt === undefined ? 'It does not expire' : `It expires at ${isoDate(change.expiresAt)}`
  return [
    `Change ${change.number} of network ${members.network}: ${describeEffect(change.what)}.`,
    '',
    ...meaningLines(proposal, set),
    '',
    ...voteLines(proposal, set),
    '',
    signaturesLine(neededFor(set, change.what), signersOf(proposal)),
    `${expiry}, and lapses if another change is made first.`,
  ].join('\n')
}

function meaningLines({ change: { what }, member }: Proposal, set: MemberSet): readonly string[] {
  switch (what.kind) {
    case 'admit':
      return [
        `${what.member.cluster} gets every block, also all earlier ones, and so sees everything on the ledger.`,
        'It has no vote, and signs no change, until another change promotes it.',
        '',
        ...memberLines(member!),
        ...burdenOf(what.member).map((warning) => `WARNING: ${warning}`),
      ]
    case 'promote':
      return [
        `${what.cluster} gets a vote on blocks and on changes, like every other member, as soon as one of these nodes has caught up:`,
        ...member!.nodes.map(({ node, site, key }) => `  ${node} at site ${site}, key ${key}`),
      ]
    case 'remove':
      return [
        `The nodes of ${what.cluster} lose their links, and its keys their rights as those of a member. It keeps the blocks that it has.`,
        'This is final: the name and the keys can never be admitted again.',
        'Settle its assets and records first: docs/ledger/ledger.md, "When a member leaves".',
      ]
    case 'claim-owner':
      return [
        `Whoever has the key ${what.key} becomes the owner of ${what.cluster}, with its vote and all its rights.`,
        `Make sure that this key comes from ${what.cluster}, by a way on which you know who answers.`,
        `The present owner can object for ${formatDuration(set.policy.ownerKeyWaitMs)}, and until the new key has taken over.`,
        `After that, the certificates of the present keys count for ${formatDuration(what.windowMs)}.`,
      ]
    case 'policy':
      return networkChangeLines(set.policy, what.policy)
  }
}

function voteLines({ change: { what } }: Proposal, { voters }: MemberSet): readonly string[] {
  const after = votersAfter(voters, what)
  const now = `Now ${votesText(voters)}`
  if (after.length === voters.length) return [now, 'That stays so.']
  const lines = [now, `${what.kind === 'admit' ? 'After a later promotion' : 'Afterwards'} ${votesText(after)}`]
  if (toleranceOf(after).faults > 0) return lines
  return [
    ...lines,
    `WARNING: ${after.length} members are too few to tolerate a fault: any one of them can stop the chain.`,
  ]
}

/** Follows a word such as "Now". */
export function votesText(voters: readonly ClusterId[]): string {
  const { quorum, faults } = toleranceOf(voters)
  return `${voters.join(', ')} vote. A block needs ${quorum} of ${voters.length} votes, so ${faults || 'none'} may fail or cheat (f = ${faults}).`
}

export function signaturesLine(needed: Needed, signers: readonly ClusterId[]): string {
  const { among, count, also } = needed
  const asked = `It needs the signatures of ${count} of ${among.join(', ')}${also === null ? '' : `, and in any case that of ${also}`}.`
  if (signers.length === 0) return `${asked} Nobody has signed yet.`
  return `${asked} Signed by ${signers.join(', ')}: ${areEnough(needed, signers) ? 'that is enough' : 'not enough yet'}.`
}

const AT_LOSS = { continues: 'continues', stalls: 'pauses', stops: 'STOPS', unknown: 'unknown' } as const

/** Empty if the voters stay the same. */
export function describeDryRun({ before, after, sites }: DryRun, what: Motion): string {
  if (before.voters.length === after.voters.length) return ''
  const worse = sites.filter((one) => one.after === 'stops' && one.before !== 'stops')
  const isUnknown = sites.some((one) => one.before === 'unknown' || one.after === 'unknown')
  return [
    'The chain when a site is lost, if all nodes run until then:',
    indented([
      ['SITE', 'NOW', what.kind === 'admit' ? 'AFTER A PROMOTION' : 'AFTERWARDS'],
      ...sites.map((one) => [one.site, AT_LOSS[one.before], AT_LOSS[one.after]]),
    ]),
    `"${AT_LOSS.stalls}": it goes on by itself when standbys have taken over. "${AT_LOSS.stops}": it waits until the site is back.`,
    ...worse.map(
      ({ site, before }) =>
        `WARNING: the loss of site ${site} would stop the chain${before === 'unknown' ? '' : ', which it does not now'}.`,
    ),
    ...(isUnknown
      ? [
          `WARNING: it is unknown where the control plane runs, and the loss of its site can stop the chain. ${HOW_TO_SAY_THE_SITE}`,
        ]
      : []),
  ].join('\n')
}

/** Words of a command line: the file of the change, with and without its folder, and the options that name the network. */
export type SequelWords = { readonly file: string; readonly fileName: string; readonly network: string }

/** What happens after a change was made. @param set the one that it has made */
export function sequelLines(what: Motion, set: MemberSet, { file, fileName, network }: SequelWords): readonly string[] {
  switch (what.kind) {
    case 'admit':
      return [
        `Next, send ${file} to ${what.member.cluster}. Any other copy of this change, signed or not, serves as well.`,
        `On each of its hosts: baton member configure ${fileName} --fingerprint FINGERPRINT --authority-url URL --data FOLDER`,
      ]
    case 'promote':
      return [`\`baton member list ${network}\` shows when ${what.cluster} votes.`]
    case 'remove':
      return [`${what.cluster} can stop its nodes.`]
    case 'claim-owner':
      return [
        `Next, from ${isoDate(memberIn(set, what.cluster)!.claim!.notBefore)} on, with the new key: baton owner take-over --cluster ${what.cluster} ${network} --owner-key FILE`,
      ]
    case 'policy':
      return []
  }
}
