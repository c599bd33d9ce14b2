/** RG2: the file with which a new founder need not wait for the other first nodes of its cluster. */

import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Jws } from '@baton/shared/base/ids'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'

/** In the data folder, so that it is lost with the disk. */
export const FIRST_START_FILE = 'first-start'
/** Since the certificate was issued. Later, the file may be from a copy of the new folder that has replaced a lost host. */
const COUNTS_MS = 3_600_000

/** Whether the file counts. It does so once. */
export function takeFirstStart(dataFolder: string, certificate: Jws, wallNow: number): boolean {
  const [file, read] = [join(dataFolder, FIRST_START_FILE), peekCertificate(certificate)]
  if (!existsSync(file)) return false
  rmSync(file)
  return read.ok && wallNow - read.value.issuedAt < COUNTS_MS
}
