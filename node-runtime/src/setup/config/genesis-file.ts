import { BatonError } from '@baton/shared/base/errors'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { parseGenesis } from '@baton/shared/formats/genesis/schema'
import { reasonOf } from '../../platform/files/file-error.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { readText } from '../../platform/text/read-text.ts'
import { CONTEXT_FORMAT } from './context.ts'
import type { ConfigResult } from './problems.ts'

const WHERE = 'Every node has it, and so has the folder that `baton network init` or `assemble` wrote'

/** The text of a genesis file, or the genesis in a context without the secrets around it. */
export function genesisTextIn(file: string): string {
  const text = readText(file)
  const context = jsonIn(text) as { readonly format?: unknown; readonly genesis?: unknown } | null
  return context?.format === CONTEXT_FORMAT ? `${JSON.stringify(context.genesis ?? null, null, 2)}\n` : text
}

/** Reads and checks a genesis document, also the one in a context. @returns GENESIS_INVALID with the first reasons */
export function readGenesis(file: string): ConfigResult<Genesis> {
  const fail = (message: string, options: ConstructorParameters<typeof BatonError>[2]): ConfigResult<Genesis> => ({
    ok: false,
    error: new BatonError('GENESIS_INVALID', `genesis ${file} ${message}`, options),
  })
  let text: string
  try {
    text = genesisTextIn(file)
  } catch (error) {
    return fail(`cannot be read: ${reasonOf(error)}`, {
      remedy: `name genesis.json with --genesis, or with the setting genesis of a node. ${WHERE}`,
      cause: error,
    })
  }
  const parsed = parseGenesis(text)
  if (parsed.ok) return parsed
  return fail(`is not valid: ${parsed.why}`, {
    why: 'the file is no genesis document that this version of Baton knows',
    remedy: `check the name of the file, or copy genesis.json again. ${WHERE}`,
  })
}
