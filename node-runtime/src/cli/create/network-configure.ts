import { type Configured, configureHost } from '../../operator/network/founding/configure-host.ts'
import { requireFingerprint } from '../../operator/network/founding/fingerprint.ts'
import { readFounding } from '../../operator/network/founding/founding.ts'
import { type OutputOptions, print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import type { Options } from './commands.ts'

export type ConfigureOptions = Options['network']['configure']

/** @throws BatonError as `readFounding`, `requireFingerprint` and `configureHost` do */
export async function networkConfigure(folder: string, options: ConfigureOptions): Promise<void> {
  const founding = await readFounding(folder)
  requireFingerprint(founding, options.fingerprint)
  showConfigured(await configureHost(founding, options.data), options)
}

export function showConfigured(configured: Configured, { json }: OutputOptions): void {
  if (json) {
    printJson(configured)
    return
  }
  const { node, cluster, site, address, configFile } = configured
  print(`This host is ${node} of ${cluster}, at site ${site}. The other nodes reach it at ${address}.`)
  print(`Next: baton run --config ${shellWord(configFile)}`)
  print('`baton.service` in the same folder is a systemd unit.')
}
