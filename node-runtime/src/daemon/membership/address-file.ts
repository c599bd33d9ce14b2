/** The address statements that a node knows, kept for its next start. Peers send them again, so a file that is lost or damaged costs only time. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as id from '@baton/shared/base/id-schemas'
import type { Jws } from '@baton/shared/base/ids'
import * as z from 'zod'
import { reasonOf } from '../../platform/files/file-error.ts'
import { jsonIn } from '../../platform/text/json-in.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import type { Route } from './address-book.ts'

const ADDRESS_FILE = 'addresses.json'

export interface StoredAddresses {
  readonly statements: readonly Jws[]
  readonly routes: readonly Route[]
}

const storedSchema = z.object({
  statements: z.array(id.jws),
  routes: z.array(
    z.object({
      node: id.nodeId,
      configured: id.address,
      signed: id.address,
      use: z.enum(['configured', 'signed']),
      state: z.enum(['new', 'trying', 'works']),
    }),
  ),
})

/** `warning` names a file that exists and cannot be used. */
export function readAddresses(dataFolder: string): StoredAddresses & { readonly warning: string | null } {
  const file = join(dataFolder, ADDRESS_FILE)
  const none = (warning: string | null) => ({ statements: [], routes: [], warning })
  const without = 'so the addresses that nodes have signed are unknown here, and only the configured ones count'
  try {
    const stored = storedSchema.safeParse(jsonIn(readFileSync(file, 'utf8'))).data
    return stored === undefined ? none(`${file} is damaged, ${without}`) : { ...stored, warning: null }
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    return none(isMissing ? null : `${file} cannot be read (${reasonOf(error)}), ${without}`)
  }
}

/** @throws BatonError STORAGE_FAILED */
export function writeAddresses(dataFolder: string, stored: StoredAddresses): void {
  replaceFile(join(dataFolder, ADDRESS_FILE), JSON.stringify(stored))
}
