import { isoDate } from '@baton/shared/base/iso-date'
import { type Continuation, describeContinuation } from '@baton/shared/formats/members/continuation'
import { keysOf, type Member } from '@baton/shared/formats/members/member-list'
import { describeEffect } from '@baton/shared/insight/describe-change'
import type { MembersAnswer } from '../../api/node-service.ts'
import { signaturesLine, votesText } from '../../operator/network/changes/describe.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { fingerprintText } from '../../platform/text/fingerprint.ts'
import { inert } from '../../platform/text/inert.ts'
import { formatTable } from '../../platform/text/table.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'
import { askMembers, withNodes } from './nodes.ts'

/** @throws BatonError as `withNodes` and `askMembers` */
export async function memberList(options: Options['list']): Promise<void> {
  const genesis = options.genesis === undefined ? null : loadGenesis(options.genesis)
  const answer = await withNodes(
    { ...options, refusesStale: true },
    genesis,
    async (client): Promise<MembersAnswer & { continuations?: readonly Continuation[] }> => {
      if (genesis === null) return client.members()
      const { answer: said, trust } = await askMembers(client, genesis)
      return {
        ...said,
        changes: trust.members.changes,
        ...(trust.continuations?.length ? { continuations: trust.continuations } : {}),
      }
    },
  )
  if (options.json) return printJson({ ...answer, verified: genesis !== null })
  const source =
    genesis === null
      ? 'All this is the word of one node. --genesis verifies the members and the changes that were made.'
      : 'The members and the changes that were made are verified from genesis.'
  const shown = inert(answer)
  const continued = (shown.continuations ?? []).map((one) => `${isoDate(one.time)}: ${describeContinuation(one)}.`)
  const parts = [memberLines(shown), madeLines(shown), continued, openLines(shown), [source]]
  print(parts.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n'))
}

function memberLines({ set, keys }: MembersAnswer): readonly string[] {
  const rows = set.everyone.map((member) => {
    const signing = Object.entries(keys).flatMap(([key, cluster]) => (cluster === member.cluster ? key : []))
    return [
      member.cluster,
      member.standing,
      String(member.since),
      (signing.length > 0 ? signing : keysOf(member)).join(', '),
    ]
  })
  return [
    votesText(set.voters),
    '',
    formatTable([['MEMBER', 'STANDING', 'SINCE HEIGHT', 'OWNER KEY'], ...rows]),
    ...set.everyone.flatMap(pendingLines),
  ]
}

function pendingLines({ cluster, promotion, claim }: Member): readonly string[] {
  return [
    ...(promotion === null ? [] : [`${cluster} is promoted, and votes as soon as its master has caught up.`]),
    ...(claim === null
      ? []
      : [
          `WARNING: the key ${claim.key} can take over ${cluster} from ${isoDate(claim.notBefore)} on, unless its owner runs baton owner object.`,
        ]),
  ]
}

function madeLines({ changes }: MembersAnswer): readonly string[] {
  const rows = changes.map(({ change, height, signers }) => [
    String(change.number),
    String(height),
    signers.join(', '),
    describeEffect(change.what),
  ])
  return rows.length === 0 ? [] : [formatTable([['CHANGE', 'BLOCK', 'SIGNED BY', 'WHAT'], ...rows])]
}

function openLines({ open }: MembersAnswer): readonly string[] {
  if (open.length === 0) return ['No change is open.']
  return open.flatMap(({ change, hash, needed, signers }) => [
    `Open as change ${change.number}: ${describeEffect(change.what)}.`,
    `  ${signaturesLine(needed, signers)}`,
    `  fingerprint: ${fingerprintText(hash)}`,
  ])
}
