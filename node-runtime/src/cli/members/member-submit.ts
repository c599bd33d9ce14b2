/** `baton member submit`: brings signatures to the chain, which collects them. */

import { basename } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { neededFor } from '@baton/shared/formats/members/signers'
import { describeEffect } from '@baton/shared/insight/describe-change'
import type { BatonClient } from '../../client/baton-client.ts'
import { sendMemberAction } from '../../client/member-action.ts'
import { refusalBehind } from '../../client/tries.ts'
import {
  type ChangeFile,
  hashOf,
  type Proposal,
  proposalAfter,
  readCopies,
} from '../../operator/network/changes/change-file.ts'
import { type SequelWords, sequelLines, signaturesLine } from '../../operator/network/changes/describe.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption, urlOption } from '../next-step.ts'
import type { Options } from './commands.ts'
import { type Asked, askMembers, withNodes } from './nodes.ts'
import { requireHarmless, showChange } from './show-change.ts'
import { tryChange } from './try-change.ts'

const WHICH_KEY =
  '`baton member list` shows the key that signs for each member. After `baton owner rotate-key`, that is the old key until the file of --minter-out is submitted'

/**
 * Can be repeated: it sends only the signatures that the chain lacks.
 * @throws BatonError as `memberShow`; BAD_REQUEST, also when the change would stop the chain; TRANSACTION_REJECTED, UNREACHABLE
 */
export async function memberSubmit(files: readonly string[], options: Options['submit']): Promise<void> {
  const genesis = loadGenesis(options.genesis)
  const file = await readCopies(files)
  await withNodes(options, genesis, async (client) => {
    const before = await askMembers(client, genesis)
    if (isMade(before, file)) return tell(before, file, files[0]!, options)
    const proposal = proposalAfter(before.trust, file, Date.now())
    const signatures = lacking(before, proposal)
    const tried = await tryChange(proposal, options)
    if (options.dryRun === true) showChange(proposal, { dryRun: tried, next: 'dry run: nothing was sent' }, options)
    requireHarmless(tried)
    if (options.dryRun === true) return
    if (file.signatures.length === 0) {
      throw new BatonError('BAD_REQUEST', 'nobody has signed this change', {
        remedy: 'name the files that `baton member sign` has written',
      })
    }
    tell(
      signatures.length === 0 ? before : await send(client, genesis, { ...file, signatures }),
      file,
      files[0]!,
      options,
    )
  })
}

function isMade({ trust }: Asked, file: ChangeFile): boolean {
  return trust.members.sets[file.change.number]?.hash === hashOf(file)
}

function signersOnChain({ answer }: Asked, file: ChangeFile): readonly ClusterId[] {
  return answer.open.find(({ hash }) => hash === hashOf(file))?.signers ?? []
}

/**
 * Leaves out a key that the ledger does not count, so that one owner cannot spoil a file that is passed around.
 * @throws BatonError BAD_REQUEST when no signature counts
 */
function lacking(asked: Asked, proposal: Proposal): ChangeFile['signatures'] {
  const { keys } = asked.answer
  const counting = proposal.signatures.filter(({ key }) => keys[key] !== undefined)
  const idle = proposal.signatures.flatMap(({ key }) => (keys[key] === undefined ? key : []))
  if (idle.length > 0) {
    const why = `the ledger does not count the signature of ${idle.join(', ')}`
    if (counting.length === 0) throw new BatonError('BAD_REQUEST', why, { remedy: WHICH_KEY })
    process.stderr.write(`warning: ${why}: ${WHICH_KEY}\n`)
  }
  return notOnChain(asked, { ...proposal, signatures: counting })
}

function notOnChain(asked: Asked, file: ChangeFile): ChangeFile['signatures'] {
  return file.signatures.filter(({ key }) => !signersOnChain(asked, file).includes(asked.answer.keys[key]!))
}

/** The members afterwards. A refusal is no error if another sender was faster, with the same signatures or with enough others. */
async function send(client: BatonClient, genesis: Genesis, file: ChangeFile): Promise<Asked> {
  const { change, signatures } = file
  try {
    // The owners' signatures are the authority, so any key can carry them.
    const action = { kind: 'sign-change', change, signatures } as const
    const { receipt } = await sendMemberAction(client, await generateKeyPair(), action)
    if (!receipt.ok) throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`)
    const { executed } = receipt.data as { readonly executed: boolean }
    return await askMembers(client, genesis, executed ? change.number : 0)
  } catch (error) {
    if (!(error instanceof BatonError) || refusalBehind(error).code !== 'TRANSACTION_REJECTED') throw error
    const after = await askMembers(client, genesis)
    if (!isMade(after, file) && notOnChain(after, file).length > 0) throw error
    return after
  }
}

function tell(asked: Asked, file: ChangeFile, name: string, options: Options['submit']): void {
  const said = {
    file: shellWord(name),
    fileName: shellWord(basename(name)),
    network: `${genesisOption(options)} ${urlOption(options)}`,
  }
  const { facts, lines } = isMade(asked, file) ? ofMade(asked, file, said) : ofOpen(asked, file)
  if (options.json) printJson({ number: file.change.number, hash: hashOf(file), ...facts })
  else print(lines.join('\n'))
}

function ofOpen(asked: Asked, file: ChangeFile) {
  const { number, what } = file.change
  const [needed, signers] = [neededFor(asked.trust.members.sets[number - 1]!, what), signersOnChain(asked, file)]
  const lines = [`Change ${number} is open: ${describeEffect(what)}.`, signaturesLine(needed, signers)]
  return { facts: { made: false, signers, needed }, lines }
}

function ofMade({ trust: { members } }: Asked, { change: { number, what } }: ChangeFile, said: SequelWords) {
  const [{ height, signers }, set] = [members.changes[number - 1]!, members.sets[number]!]
  const lines = [
    `Change ${number} is made: ${describeEffect(what)}.`,
    `Signed by ${signers.join(', ')}, executed in block ${height}, in force from height ${set.from}.`,
    ...sequelLines(what, set, said),
  ]
  return { facts: { made: true, signers, height, from: set.from }, lines }
}
