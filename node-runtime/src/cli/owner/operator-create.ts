/** `baton operator create`: signs a token for a person or a program, offline, with the owner key (ID7). */

import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { operatorName } from '@baton/shared/base/id-schemas'
import { isoDate } from '@baton/shared/base/iso-date'
import { OPERATOR_ROLES, type OperatorRole } from '@baton/shared/formats/statements/types'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { signOperatorToken } from '../../setup/identity/operator-token.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { parseTime, printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import { genesisOption } from '../next-step.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, IDENTITY_INVALID, GENESIS_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED, CONFIG_INVALID when the file exists */
export async function operatorCreate(options: Options['operator']['create']): Promise<void> {
  const { cluster, role, name, out, json } = options
  const now = Date.now()
  const expiresAt = parseTime('--expires', options.expires, now)
  if (expiresAt <= now) throw new BatonError('BAD_REQUEST', `--expires ${options.expires} is in the past`)
  if (!(OPERATOR_ROLES as readonly string[]).includes(role)) {
    throw new BatonError('BAD_REQUEST', `--role ${role} is not one of ${OPERATOR_ROLES.join(', ')}`)
  }
  const named = operatorName.safeParse(name)
  if (!named.success) throw new BatonError('BAD_REQUEST', `--name "${name}": ${named.error.issues[0]!.message}`)
  const genesis = loadGenesis(options.genesis)
  const asked = { cluster, name, role: role as OperatorRole, issuedAt: now, expiresAt }
  const { token, payload } = await signOperatorToken(genesis, asked, await ownerSigner(options), options.ownerChanges)
  const file = resolve(out)
  writeNewFile(file, `${token}\n`, true)
  printTime('--expires', 'the token is valid until', expiresAt, options)
  if (json === true) printJson({ file, ...payload })
  else {
    const until = isoDate(expiresAt)
    print(
      `${file} written (mode 0600): ${name}, ${role} of ${cluster}, until ${until}\nto revoke it: baton operator revoke ${payload.id} --cluster ${cluster} --reason TEXT ${genesisOption(options)} --owner-key FILE --authority-url URL`,
    )
  }
}
