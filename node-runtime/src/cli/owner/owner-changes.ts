/** `baton owner changes` (ID1): writes the notices of owners since genesis to a file, for commands on an offline machine. */

import { resolve } from 'node:path'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { IdentityClient } from '../../setup/identity/identity-client.ts'
import { askNotices } from '../../setup/identity/known-notices.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

/** Writes only notices that verify. @throws BatonError UNREACHABLE, CONFIG_INVALID, STORAGE_FAILED */
export async function ownerChanges({
  genesis: genesisFile,
  authorityUrl,
  out,
  json,
}: Options['owner']['changes']): Promise<void> {
  const genesis = loadGenesis(genesisFile)
  const { statements } = await askNotices(new IdentityClient(authorityUrl, genesis.network), genesis)
  const file = resolve(out)
  const content = statements.map((statement) => `${statement}\n`).join('')
  writeNewFile(file, content)
  if (json) printJson({ file, statements: statements.length })
  else
    print(
      `${statements.length} notice(s) of owners since genesis written to ${file}: pass it as --owner-changes to offline commands`,
    )
}
