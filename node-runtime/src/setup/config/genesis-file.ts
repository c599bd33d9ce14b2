import { BatonError } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { reasonOf } from '../../platform/files/file-error.ts'
import { readText } from '../../platform/text/read-text.ts'
import type { ConfigResult } from './problems.ts'

/** Reads and checks a genesis document. @returns GENESIS_INVALID with the first reasons */
export function readGenesis(file: string): ConfigResult<Genesis> {
  const fail = (message: string, cause?: unknown): ConfigResult<Genesis> => ({
    ok: false,
    error: new BatonError('GENESIS_INVALID', `genesis ${file} ${message}`, {
      remedy:
        'copy genesis.json from the folder that `baton network init` or `assemble` wrote; every node has the same file',
      cause,
    }),
  })
  let text: string
  try {
    text = readText(file)
  } catch (error) {
    return fail(`cannot be read: ${reasonOf(error)}`, error)
  }
  const parsed = parseGenesis(text)
  return parsed.ok ? parsed : fail(`is not valid: ${parsed.why}`)
}
