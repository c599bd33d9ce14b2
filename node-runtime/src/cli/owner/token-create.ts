import { fchmodSync, fstatSync, type Stats } from 'node:fs'
import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { isName } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import { checkMayJoin } from '../../operator/network/fixed-arbiter-nodes.ts'
import { makeJoinToken } from '../../operator/network/join-token.ts'
import { writeNewFile } from '../../platform/files/write-files.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { ownersOf } from '../../setup/identity/known-notices.ts'
import { ownerSigner } from '../../setup/identity/owner-signer.ts'
import { printTime } from '../duration.ts'
import { loadGenesis } from '../genesis-option.ts'
import type { Options } from './commands.ts'

/** @throws BatonError BAD_REQUEST, GENESIS_INVALID, IDENTITY_INVALID, PASSPHRASE_WRONG, SIGNER_FAILED */
export async function tokenCreate(options: Options['token']['create']): Promise<void> {
  const { cluster, site, node, uses, expires, renewFor, authorityUrl, out, json } = options
  check(options)
  const genesis = loadGenesis(options.genesis)
  checkMayJoin(await ownersOf(genesis, options.ownerChanges), cluster)
  const now = Date.now()
  const until = { issuedAt: now, expiresAt: now + expires, renewUntil: now + renewFor }
  const asked = { cluster, authorityUrl, site, node, uses, ...until }
  const { text, token } = await makeJoinToken(genesis, asked, await ownerSigner(options), options.ownerChanges)
  const expiresAt = isoDate(token.expiresAt)
  printTime('--expires', 'the token is valid until', token.expiresAt, options)
  printTime('--renew-for', 'its nodes may renew their certificates until', until.renewUntil, options)
  if (out !== undefined) writeNewFile(out, `${text}\n`, true)
  const where = out === undefined ? { token: text } : { file: resolve(out) }
  // A shell makes the file of `> FILE` readable by all users.
  if (out === undefined && isOwnFile(fstatSync(1))) fchmodSync(1, 0o600)
  if (json) return printJson({ ...where, id: token.id, cluster, site, node, uses, expiresAt })
  print(out === undefined ? text : `${resolve(out)} written (mode 0600)`)
  process.stderr.write(
    `join token ${token.id} for ${uses} new node(s) of ${cluster}, valid until ${expiresAt}. Keep it secret.\n${ON_THE_NEW_HOST}\n`,
  )
}

function isOwnFile(stats: Stats): boolean {
  return stats.isFile() && stats.uid === process.getuid?.()
}

/** Not as an argument, which all users of the host can see. */
const ON_THE_NEW_HOST =
  'On the new host, store it in a file that only you can read: baton join --token-file FILE --data FOLDER --host NAME'

function check({ authorityUrl, uses, expires, site, node }: Options['token']['create']): void {
  authorityUrlOf(authorityUrl)
  if (uses > LIMITS.tokenUses) throw new BatonError('BAD_REQUEST', `--uses ${uses} is more than ${LIMITS.tokenUses}`)
  if (expires > LIMITS.tokenMs) {
    throw new BatonError('BAD_REQUEST', `--expires is longer than ${LIMITS.tokenMs / 86_400_000}d`)
  }
  for (const name of [site, node]) {
    if (name !== undefined && !isName(name)) {
      throw new BatonError(
        'BAD_REQUEST',
        `"${name}" is not a name: 1 to 63 lower-case letters, digits and inner hyphens`,
      )
    }
  }
}
