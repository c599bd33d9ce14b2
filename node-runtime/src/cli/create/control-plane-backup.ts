import { backUpControlPlane } from '../../operator/control-plane/backup.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { exitOnSignal } from '../stop-signal.ts'
import type { Options } from './commands.ts'

/** @throws BatonError CONFIG_UNREADABLE, CONFIG_INVALID, STORAGE_FAILED */
export async function backup(data: string, { out, json }: Options['controlPlane']['backup']): Promise<void> {
  exitOnSignal()
  const databases = await backUpControlPlane(data, out)
  if (json) printJson({ out, databases })
  else
    print(
      `${databases} databases copied to ${out}. Not in it: the authority's key, which a restore needs. The copy grants nothing until it is restored: docs/operate/recovery.md#the-control-plane`,
    )
}
