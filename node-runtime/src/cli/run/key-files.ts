/** What `baton key rotate` and `baton key install` both need. */

import { closeSecrets } from '../../daemon/host/own-secrets.ts'
import { configBeforeStart } from '../../daemon/load-config.ts'
import { placeOf } from '../../platform/files/writable.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { filesInData } from '../../setup/identity/identity-files.ts'

export function nextKeyFile({ keyFile, dataFolder }: NodeConfig): string {
  return placeOf(`${keyFile}.next`, `${filesInData(dataFolder).keyFile}.next`)
}

/** The key and the certificate need not exist yet. */
export function configOf(file: string): NodeConfig {
  const config = configBeforeStart(file, 'to-come')
  for (const { warning } of closeSecrets(config.dataFolder)) process.stderr.write(`warning: ${warning}\n`)
  return config
}
