/** What `baton key rotate` and `baton key install` both need. */

import { closeSecrets } from '../../daemon/host/own-secrets.ts'
import { loadConfig } from '../../daemon/load-config.ts'
import { placeOf } from '../../platform/files/writable.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { filesInData } from '../../setup/identity/identity-files.ts'

export function nextKeyFile({ keyFile, dataFolder }: NodeConfig): string {
  return placeOf(`${keyFile}.next`, `${filesInData(dataFolder).keyFile}.next`)
}

/** The key and the certificate need not exist yet. */
export function configOf(file: string): NodeConfig {
  const loaded = loadConfig(file, 'to-come', 'to-come')
  if (!loaded.ok) throw loaded.error
  for (const { warning } of closeSecrets(loaded.value.dataFolder)) process.stderr.write(`warning: ${warning}\n`)
  return loaded.value
}
