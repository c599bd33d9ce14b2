/**
 * Reads a passphrase from the file that BATON_PASSPHRASE_FILE names, or from the terminal. Never from an argument: other users of the host can see
 * those.
 */

import { readFileSync } from 'node:fs'
import { Writable } from 'node:stream'
import { BatonError, type ErrorCode } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { askLine } from '../../platform/program/ask-line.ts'
import { textOf } from '../../platform/text/read-text.ts'

/** A key that does not exist yet has no wrong passphrase. */
const NEW = 'CONFIG_INVALID'

/**
 * The passphrase of an existing key. There are two for a file that is not plain UTF-8: version 0.1.0 read other characters from it, and the key may be
 * encrypted with those.
 * @throws BatonError PASSPHRASE_WRONG when there is none, or it is empty; CONFIG_UNREADABLE
 */
export async function readPassphrase(
  prompt: string,
  environment: NodeJS.ProcessEnv = process.env,
): Promise<readonly string[]> {
  const file = environment.BATON_PASSPHRASE_FILE
  if (file === undefined) return [notEmpty(await ask(prompt))]
  const bytes = readFile(file)
  const before = withoutLineEnd(bytes.toString('utf8'))
  try {
    return [...new Set([notEmpty(withoutLineEnd(textOf(bytes))), before])]
  } catch (error) {
    if (error instanceof BatonError) throw error
    return [before]
  }
}

/** For a new key: on a terminal, the passphrase is typed twice. @throws BatonError CONFIG_INVALID, CONFIG_UNREADABLE, PASSPHRASE_WRONG */
export async function readNewPassphrase(environment: NodeJS.ProcessEnv = process.env): Promise<string> {
  const file = environment.BATON_PASSPHRASE_FILE
  if (file !== undefined) {
    const bytes = readFile(file)
    try {
      return notEmpty(withoutLineEnd(textOf(bytes)), NEW)
    } catch (error) {
      throw error instanceof BatonError ? error : unreadable(file, error)
    }
  }
  const passphrase = notEmpty(await ask('Passphrase of the new key: ', NEW), NEW)
  if ((await ask('Repeat the passphrase: ', NEW)) === passphrase) return passphrase
  throw new BatonError('PASSPHRASE_WRONG', 'the two passphrases are not the same', {
    why: 'one of them has a typing error',
    remedy: 'repeat the command',
  })
}

function notEmpty(passphrase: string, code: ErrorCode = 'PASSPHRASE_WRONG'): string {
  if (passphrase === '')
    throw new BatonError(code, 'the passphrase is empty', {
      why: 'an empty passphrase protects nothing',
      remedy: 'give a passphrase',
    })
  return passphrase
}

function withoutLineEnd(text: string): string {
  return text.replace(/\r?\n$/, '')
}

/** Reads it once: the file may be a pipe. */
function readFile(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (error) {
    throw unreadable(file, error)
  }
}

function unreadable(file: string, error: unknown): BatonError {
  return new BatonError('CONFIG_UNREADABLE', `BATON_PASSPHRASE_FILE ${file} cannot be read: ${reasonOf(error)}`, {
    cause: error,
  })
}

async function ask(prompt: string, code: ErrorCode = 'PASSPHRASE_WRONG'): Promise<string> {
  if (process.stdin.isTTY !== true) {
    throw new BatonError(code, 'the key needs a passphrase, but there is no terminal to type it on', {
      remedy: 'name a file with the passphrase in BATON_PASSPHRASE_FILE',
    })
  }
  process.stderr.write(prompt)
  // Do not show what is typed.
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() })
  const typed = await askLine('', { output: silent, terminal: true })
  process.stderr.write('\n')
  if (typed !== null) return typed
  throw new BatonError(code, 'the input has ended before a passphrase was typed')
}
