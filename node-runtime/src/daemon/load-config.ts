import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { reasonOf } from '../platform/files/file-error.ts'
import { giveBackAtExit } from '../platform/files/give-back.ts'
import { decodeWhole } from '../platform/text/read-text.ts'
import type { IdentityFiles } from '../setup/config/check-files.ts'
import { type Changes, parseConfig } from '../setup/config/parse.ts'
import type { ConfigResult } from '../setup/config/problems.ts'
import type { NodeConfig } from '../setup/config/types.ts'
import { ENGINE_KINDS } from './engines/kinds.ts'

/**
 * Reads a node's TOML file and its genesis document, and checks its key and certificate files. Relative paths start at the folder of the file. All
 * problems are found at once: `error.details.problems` is a `LocatedProblem[]`.
 * @param changes of the members: whether the data folder has all that the file depends on (MB46). A restored or emptied folder gets them only when the node
 *   starts, so a command that prepares the start must not need them.
 * @returns CONFIG_UNREADABLE or CONFIG_INVALID
 */
export function loadConfig(
  path: string,
  identity: IdentityFiles = 'there',
  changes: Changes = 'there',
): ConfigResult<NodeConfig> {
  const file = resolve(path)
  let text: string
  try {
    text = decodeWhole(readFileSync(file)).text
  } catch (error) {
    return {
      ok: false,
      error: new BatonError('CONFIG_UNREADABLE', `the configuration ${file} cannot be read: ${reasonOf(error)}`, {
        remedy: 'name the baton.toml of a node as --help shows, or write one with `baton network init`',
        cause: error,
      }),
    }
  }
  const loaded = parseConfig(text, file, ENGINE_KINDS, identity, changes)
  if (!loaded.ok) return loaded
  const { dataFolder, keyFile, certificateFile } = loaded.value
  giveBackAtExit(dataFolder, [file, keyFile, certificateFile])
  return loaded
}

/** For a command that prepares the start of a node. @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID */
export function configBeforeStart(path: string, identity: IdentityFiles = 'there'): NodeConfig {
  const loaded = loadConfig(path, identity, 'to-come')
  if (!loaded.ok) throw loaded.error
  return loaded.value
}
