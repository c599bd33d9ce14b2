import { relative } from 'node:path'
import { isoDate } from '@baton/shared/base/iso-date'
import { engineSteps } from '../../daemon/engines/engine-settings.ts'
import { joinAddresses, joinNetwork } from '../../operator/network/join.ts'
import { print, printJson, printLines } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { namesWarning } from '../../setup/identity/names-left.ts'
import { joinTokenFrom } from '../join-token-input.ts'
import type { Options } from './commands.ts'

/** @throws BatonError as `joinTokenFrom` and `joinNetwork` do */
export async function join(argument: string | undefined, options: Options['join']): Promise<void> {
  const { data, host, basePort, json, tokenFile: _, ...rest } = options
  const token = await joinTokenFrom(argument, options)
  const joined = await joinNetwork({ ...rest, token, folder: data, addresses: joinAddresses(host, basePort) })
  const warning = namesWarning(joined.cluster, joined.namesUsed)
  if (warning !== null) process.stderr.write(`warning: ${warning}\n`)
  if (json) return printJson(joined)
  const { node, cluster, site, configFile, expiresAt, engine } = joined
  const config = relative(process.cwd(), configFile) || configFile
  print(
    `${node} has joined ${cluster} at site ${site}. Its certificate renews automatically; it ends ${isoDate(expiresAt)}.`,
  )
  if (engine === undefined)
    print(`No node of ${cluster} has reported whether it has an engine. If it has, copy [engine] from its baton.toml.`)
  if (engine) {
    print(
      `${cluster} has an engine, whose settings are under [engine] in ${config}. Paths there begin at that folder. First:`,
    )
    for (const step of engineSteps(engine)) printLines(`  - ${step}`)
    print(`Then: baton config check ${shellWord(config)}`)
  }
  print(`Next: baton run --config ${shellWord(config)}`)
  print('The node then catches up, and can be elected. `baton.service` in the same folder is a systemd unit.')
}
