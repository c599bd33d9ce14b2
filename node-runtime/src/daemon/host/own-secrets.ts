/** HO5: the secrets that Baton has written into a data folder. With `fsGroup`, Kubernetes opens all files of a volume to the group at each start of a pod. */
import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { canTighten, modeOpenToOthers } from '../../platform/files/open-to-others.ts'
import { filesInData } from '../../setup/identity/identity-files.ts'
import { ENGINE_FILES } from '../engines/cometbft/kind.ts'
import { sharePaths } from '../engines/shares/share-paths.ts'

export interface OpenSecret {
  readonly file: string
  readonly warning: string
}

/** Those that others can read, and that this user can close. */
export function openSecrets(dataFolder: string): readonly OpenSecret[] {
  const { keyFile } = filesInData(dataFolder)
  const keys = [keyFile, `${keyFile}.next`, `${keyFile}.old`, join(dataFolder, ENGINE_FILES.key)]
  return [...keys, ...sharePaths(dataFolder)].flatMap((file) => {
    const mode = existsSync(file) && canTighten(file) ? modeOpenToOthers(file) : null
    if (mode === null) return []
    const warning = `${file} was found with mode ${mode}, which the node changes to 0600. If others could read it, replace the key`
    return [{ file, warning }]
  })
}

export function closeSecrets(dataFolder: string): readonly OpenSecret[] {
  const open = openSecrets(dataFolder)
  for (const { file } of open) chmodSync(file, 0o600)
  return open
}
