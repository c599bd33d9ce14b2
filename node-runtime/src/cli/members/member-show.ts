import { proposalIn, readCopies } from '../../operator/network/changes/change-file.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'
import { showChange } from './show-change.ts'

/** Needs no network. @throws BatonError CONFIG_UNREADABLE, STATEMENT_INVALID, GENESIS_INVALID, BAD_REQUEST */
export async function memberShow(files: readonly string[], options: Options['show']): Promise<void> {
  const proposal = await proposalIn(loadGenesis(options.genesis), await readCopies(files), Date.now())
  const { what } = proposal.change
  const sign = `baton member sign ${shellWord(files[0]!)} --fingerprint FINGERPRINT ${genesisOption(options)} --owner-key FILE --out SIGNED`
  const next = [
    ...(what.kind === 'admit'
      ? [`Compare the whole fingerprint with ${what.member.cluster}, by a way on which you know who answers.`]
      : []),
    `If you agree to all of the above: ${sign}`,
  ]
  showChange(proposal, { next: next.join('\n') }, options)
}
