import { hashOf, readChangeFile } from '../../operator/network/changes/change-file.ts'
import { configureNewcomer } from '../../operator/network/changes/configure-newcomer.ts'
import { requireFingerprintOf } from '../../operator/network/founding/fingerprint.ts'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { showConfigured } from '../create/network-configure.ts'
import type { Options } from './commands.ts'

/** @throws BatonError as `readChangeFile`, `requireFingerprintOf` and `configureNewcomer` do */
export async function memberConfigure(file: string, options: Options['configure']): Promise<void> {
  const admission = await readChangeFile(file)
  requireFingerprintOf(hashOf(admission), options.fingerprint, file)
  showConfigured(await configureNewcomer(admission, authorityUrlOf(options.authorityUrl), options.data), options)
}
