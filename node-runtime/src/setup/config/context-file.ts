/** ID13: finds and reads the files of contexts. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'
import { type Context, mergeContexts, parseContext } from './context.ts'

/** In the data folder of a node whose API is protected. */
export const NODE_CONTEXT_FILE = 'context.json'

/** The files of `BATON_CONTEXT`, or else the one in the user's home, if it exists. */
export function contextFiles(environment: NodeJS.ProcessEnv = process.env): readonly string[] {
  const { BATON_CONTEXT = '', XDG_CONFIG_HOME, HOME } = environment
  if (BATON_CONTEXT !== '') return BATON_CONTEXT.split(delimiter).filter((file) => file !== '')
  const folder = XDG_CONFIG_HOME || (HOME && join(HOME, '.config'))
  return folder ? [join(folder, 'baton/context.json')].filter((file) => existsSync(file)) : []
}

/** Null without a file. @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID */
export function readContextFiles(files: readonly string[]): Context | null {
  const [first, ...others] = files.map((file) => parseContext(textOf(file), file))
  return first === undefined ? null : mergeContexts([first, ...others])
}

function textOf(file: string): string {
  try {
    return readText(file)
  } catch (cause) {
    throw new BatonError('CONFIG_UNREADABLE', `the context ${file} cannot be read: ${reasonOf(cause)}`, {
      remedy: 'check BATON_CONTEXT, and the owner and mode of the file',
      cause,
    })
  }
}
