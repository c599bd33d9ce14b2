import { rm } from 'node:fs/promises'
import { relative, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { engineSteps } from '../../daemon/engines/engine-settings.ts'
import { hostOption } from '../../operator/network/host-option.ts'
import { type HostTicket, ticketIn, unpackTicket } from '../../operator/network/host-ticket.ts'
import { joinAddresses, joinNetwork } from '../../operator/network/join.ts'
import { print, printJson, printLines, printWarning } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { namesWarning } from '../../setup/identity/names-left.ts'
import { joinTokenFrom } from '../join-token-input.ts'
import type { Options } from './commands.ts'

/** @throws BatonError as `joinTokenFrom` and `joinNetwork` do */
export async function join(argument: string | undefined, options: Options['join']): Promise<void> {
  const { data, host, basePort = 7100, json, tokenFile: _, ...rest } = options
  const token = await joinTokenFrom(argument, options)
  const ticket = ticketIn(token)
  if (ticket !== null && (options.node ?? options.site ?? options.basePort) !== undefined)
    throw new BatonError('BAD_REQUEST', 'a ticket names the node, its site and its ports', {
      remedy: 'leave out --node, --site and --base-port',
    })
  if (ticket !== null) return takePlace(ticket, options)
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

async function takePlace(ticket: HostTicket, { data, host, tokenFile, json }: Options['join']): Promise<void> {
  const { node, cluster, steps } = ticket
  if (hostOption(host) !== ticket.host) {
    throw new BatonError('TOKEN_INVALID', `the owner has made this ticket for the host ${ticket.host}, not ${host}`, {
      remedy: 'give that name as --host, or let the owner repeat baton node replace with the right one',
    })
  }
  await unpackTicket(ticket, data)
  // The ticket has the node's private key.
  if (tokenFile !== undefined)
    await rm(tokenFile).catch(() => printWarning(`delete ${tokenFile}: it has the key of ${node}`, { json }))
  const configFile = resolve(data, 'baton.toml')
  if (json) return printJson({ node, cluster, folder: resolve(data), configFile, steps })
  print(
    `This host has taken the place of ${node} in ${cluster}. Delete every other copy of the ticket: it has the node's key.`,
  )
  for (const step of steps) printLines(`  - ${step}`)
  print(`Next: baton run --config ${shellWord(relative(process.cwd(), configFile))}`)
}
