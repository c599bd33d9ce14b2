import { BatonError } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { readJoinToken } from '@baton/shared/trust/join-token-text'
import { type OutputOptions, printJson, printLines } from '../../platform/program/command-io.ts'
import { type JoinTokenOptions, joinTokenFrom } from '../join-token-input.ts'

/** Does not verify the token, because that needs genesis. @throws BatonError TOKEN_INVALID, and as `joinTokenFrom` does */
export async function tokenShow(
  argument: string | undefined,
  options: OutputOptions & JoinTokenOptions,
): Promise<void> {
  const read = await readJoinToken(await joinTokenFrom(argument, options))
  if (!read.ok) throw new BatonError(read.code, read.why)
  const { token, authority, genesis } = read.value
  const { network, cluster, id, uses, site = null, node = null } = token
  const expiresAt = isoDate(token.expiresAt)
  const shown = { network, cluster, site, node, id, uses, expiresAt, authority, genesis }
  if (options.json) return printJson(shown)
  for (const [name, value] of Object.entries(shown)) printLines(`${name.padEnd(10)} ${value ?? 'any'}`)
}
