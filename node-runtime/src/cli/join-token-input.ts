/** Reads a join token. Any user of a host can see the arguments of its processes, so the token should come from a file or from standard input. */

import { buffer } from 'node:stream/consumers'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../platform/files/file-error.ts'
import { askLine } from '../platform/program/ask-line.ts'
import { readText, textOf } from '../platform/text/read-text.ts'

export interface JoinTokenOptions {
  readonly tokenFile?: string
}

/**
 * @param argument the token itself, or `-` for standard input; empty with `--token-file`
 * @throws BatonError CONFIG_UNREADABLE
 */
export async function joinTokenFrom(argument = '', { tokenFile }: JoinTokenOptions = {}): Promise<string> {
  if (tokenFile === undefined && argument !== '-') return argument
  try {
    if (tokenFile !== undefined) return readText(tokenFile)
    return process.stdin.isTTY === true ? await ask() : textOf(await buffer(process.stdin))
  } catch (error) {
    const source = tokenFile === undefined ? 'standard input' : `--token-file ${tokenFile}`
    throw new BatonError('CONFIG_UNREADABLE', `${source} cannot be read: ${reasonOf(error)}`, { cause: error })
  }
}

async function ask(): Promise<string> {
  return (await askLine('Join token: ', { output: process.stderr })) ?? ''
}
