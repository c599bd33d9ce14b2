/** The address statements that a node knows, kept for its next start. Peers send them again, so a file that is lost or damaged costs only time. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as id from '@baton/shared/base/id-schemas'
import type { Jws } from '@baton/shared/base/ids'
import { z } from 'zod'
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

export function readAddresses(dataFolder: string): StoredAddresses {
  try {
    return storedSchema.parse(JSON.parse(readFileSync(join(dataFolder, ADDRESS_FILE), 'utf8')))
  } catch {
    return { statements: [], routes: [] }
  }
}

/** @throws BatonError STORAGE_FAILED */
export function writeAddresses(dataFolder: string, stored: StoredAddresses): void {
  replaceFile(join(dataFolder, ADDRESS_FILE), JSON.stringify(stored))
}
