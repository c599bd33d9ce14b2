/** The file that commands need as `--owner-changes` after an owner key was replaced (ID1). */

import { existsSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { peekNotice } from '@baton/shared/trust/notices'
import { endOfOwnerKey } from '@baton/shared/trust/owner-keys'
import { reasonOf } from '../../platform/files/file-error.ts'
import { replaceFile } from './durable-file.ts'
import type { IdentityClient } from './identity-client.ts'
import { askNotices } from './known-notices.ts'

/** Adds all rotations of the cluster that the authority has recorded, one per line. @throws BatonError STORAGE_FAILED, UNREACHABLE */
export async function keepRecorded(
  out: string,
  genesis: Genesis,
  client: IdentityClient,
  cluster: ClusterId,
): Promise<string> {
  const file = resolve(out)
  const { trust, statements } = await askNotices(client, genesis)
  const lines = statements.filter((statement) => {
    const read = peekNotice(statement)
    return (
      read.ok && read.value.kind === 'ownerRotation' && endOfOwnerKey(trust, cluster, read.value.payload.from) !== null
    )
  })
  try {
    const known = existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []
    const fresh = lines.filter((line) => !known.includes(line))
    if (fresh.length > 0) replaceFile(file, `${[...known, ...fresh].join('\n')}\n`)
  } catch (error) {
    throw new BatonError('STORAGE_FAILED', `${file} cannot be written: ${reasonOf((error as Error).cause ?? error)}`, {
      remedy: 'the rotation is recorded: run the same command again with another --out',
      cause: error,
    })
  }
  return file
}
