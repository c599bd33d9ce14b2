/** Confirmation of a dangerous command: a person types a word, or the command has --yes. */
import { BatonError } from '@baton/shared/base/errors'
import { askLine } from './ask-line.ts'

/** @param remedy of the error when there is no terminal @throws BatonError BAD_REQUEST when not confirmed, or without a terminal */
export async function confirm(
  word: string,
  yes: boolean | undefined,
  remedy = 'check with --dry-run what would happen, then repeat the command with --yes',
): Promise<void> {
  if (yes === true) return
  if (!process.stdin.isTTY) {
    throw new BatonError('BAD_REQUEST', 'this command needs a confirmation, and there is no terminal to ask on', {
      remedy,
    })
  }
  const answer = await askLine(`Type ${word} to continue: `, { output: process.stderr })
  if (answer?.trim() === word) return
  throw new BatonError('BAD_REQUEST', 'not confirmed: nothing was changed', {
    why: `the answer was not ${word}`,
    remedy: 'repeat the command, if you want it',
  })
}
