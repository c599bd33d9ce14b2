/** How the commands print a change and its dry run. */

import { BatonError } from '@baton/shared/base/errors'
import { newestSet } from '@baton/shared/formats/members/member-list'
import { areEnough, neededFor } from '@baton/shared/formats/members/signers'
import { hashOf, type Proposal, signersOf } from '../../operator/network/changes/change-file.ts'
import { describeDryRun, describeProposal } from '../../operator/network/changes/describe.ts'
import type { DryRun } from '../../operator/network/changes/dry-run.ts'
import { type OutputOptions, print, printJson } from '../../platform/program/command-io.ts'
import { fingerprintText } from '../../platform/text/fingerprint.ts'

interface Shown {
  readonly dryRun?: DryRun
  /** The file that was written. */
  readonly file?: string
  /** What the reader does now. */
  readonly next: string
}

export function showChange(proposal: Proposal, { next, ...more }: Shown, { json }: OutputOptions): void {
  if (json) {
    printJson({ ...changeJson(proposal), ...more })
    return
  }
  const ofSites = more.dryRun === undefined ? '' : describeDryRun(more.dryRun, proposal.change.what)
  const fingerprint = `fingerprint: ${fingerprintText(hashOf(proposal))}`
  print([describeProposal(proposal), ofSites, fingerprint, next].filter((part) => part !== '').join('\n\n'))
}

export function changeJson(proposal: Proposal) {
  const { change, member, members } = proposal
  const [hash, needed, signers] = [hashOf(proposal), neededFor(newestSet(members), change.what), signersOf(proposal)]
  return {
    hash,
    fingerprint: fingerprintText(hash),
    change,
    member,
    needed,
    signers,
    enough: areEnough(needed, signers),
  }
}

/** @throws BatonError BAD_REQUEST */
export function requireHarmless({ refusal }: DryRun): void {
  if (refusal !== null) throw new BatonError('BAD_REQUEST', refusal.why, { remedy: refusal.remedy })
}
