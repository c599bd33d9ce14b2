/** `baton member submit`: brings signatures to the chain, which collects them. */

import { neededFor } from '@baton/shared/core/members/signers'
import { generateKeyPair } from '@baton/shared/crypto/keys'
import { BatonError } from '@baton/shared/errors'
import type { ClusterId } from '@baton/shared/ids'
import { describeEffect } from '@baton/shared/insight/describe-change'
import type { BatonClient } from '../../client/baton-client.ts'
import { sendMemberAction } from '../../client/member-action.ts'
import { type ChangeFile, hashOf, type Proposal, proposalAfter, readCopies } from '../../network/changes/change-file.ts'
import { sequelLines, signaturesLine } from '../../network/changes/describe.ts'
import { dryRun } from '../../network/changes/dry-run.ts'
import { type OutputOptions, print, printJson } from '../../program/command-io.ts'
import { genesisOf } from '../owner/genesis-option.ts'
import { type Asked, askMembers, askOverview, type NodeOptions, withNodes } from './nodes.ts'
import { requireHarmless, showChange } from './show-change.ts'

/**
 * Can be repeated: it sends only the signatures that the chain lacks.
 * @throws BatonError as `memberShow`; BAD_REQUEST, also when the change would stop the chain; TRANSACTION_REJECTED, UNREACHABLE
 */
export async function memberSubmit(
  files: readonly string[],
  options: NodeOptions & { readonly dryRun?: boolean },
): Promise<void> {
  const genesis = genesisOf(options.genesis)
  const file = await readCopies(files)
  await withNodes(options, genesis, async (client) => {
    const before = await askMembers(client, genesis)
    if (isMade(before, file)) return tell(before, file, options)
    const proposal = proposalAfter(before.trust, file, Date.now())
    const signatures = lacking(before, proposal)
    const tried = dryRun(await askOverview(options), proposal)
    if (options.dryRun === true) showChange(proposal, { dryRun: tried, next: 'dry run: nothing was sent' }, options)
    requireHarmless(tried)
    if (options.dryRun === true) return
    if (file.signatures.length === 0) {
      throw new BatonError('BAD_REQUEST', 'nobody has signed this change', {
        remedy: 'name the files that `baton member sign` has written',
      })
    }
    const isLast = signatures.length > 0 && (await send(client, { change: file.change, signatures }))
    tell(await askMembers(client, genesis, isLast ? file.change.number : 0), file, options)
  })
}

function isMade({ trust }: Asked, file: ChangeFile): boolean {
  return trust.members.sets[file.change.number]?.hash === hashOf(file)
}

function signersOnChain({ answer }: Asked, file: ChangeFile): readonly ClusterId[] {
  return answer.open.find(({ hash }) => hash === hashOf(file))?.signers ?? []
}

/** @throws BatonError BAD_REQUEST for a key that the ledger would not count */
function lacking(asked: Asked, proposal: Proposal): ChangeFile['signatures'] {
  const { keys } = asked.answer
  const idle = proposal.signatures.find(({ key }) => keys[key] === undefined)
  if (idle !== undefined) {
    throw new BatonError('BAD_REQUEST', `the ledger does not count the owner key ${idle.key}, which has signed`, {
      remedy:
        'after `baton owner rotate-key`, the old key signs changes until the file of --minter-out is submitted, and then only the new one',
    })
  }
  return proposal.signatures.filter(({ key }) => !signersOnChain(asked, proposal).includes(keys[key]!))
}

/** True when these signatures have made the change. */
async function send(client: BatonClient, signed: Pick<ChangeFile, 'change' | 'signatures'>): Promise<boolean> {
  // The owners' signatures are the authority, so any key can carry them.
  const { receipt } = await sendMemberAction(client, await generateKeyPair(), { kind: 'sign-change', ...signed })
  if (!receipt.ok) throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`)
  return (receipt.data as { readonly executed: boolean }).executed
}

function tell(asked: Asked, file: ChangeFile, { json }: OutputOptions): void {
  const { facts, lines } = isMade(asked, file) ? ofMade(asked, file) : ofOpen(asked, file)
  if (json) printJson({ number: file.change.number, hash: hashOf(file), ...facts })
  else print(lines.join('\n'))
}

function ofOpen(asked: Asked, file: ChangeFile) {
  const { number, what } = file.change
  const [needed, signers] = [neededFor(asked.trust.members.sets[number - 1]!, what), signersOnChain(asked, file)]
  const lines = [`Change ${number} is open: ${describeEffect(what)}.`, signaturesLine(needed, signers)]
  return { facts: { made: false, signers, needed }, lines }
}

function ofMade({ trust: { members } }: Asked, { change: { number, what } }: ChangeFile) {
  const [{ height, signers }, set] = [members.changes[number - 1]!, members.sets[number]!]
  const lines = [
    `Change ${number} is made: ${describeEffect(what)}.`,
    `Signed by ${signers.join(', ')}, executed in block ${height}, in force from height ${set.from}.`,
    ...sequelLines(what, set),
  ]
  return { facts: { made: true, signers, height, from: set.from }, lines }
}
