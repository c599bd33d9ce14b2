/** The folder of a CometBFT node: what Baton reads there. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { SignPlace, SignStep } from '@baton/shared/core/signer/sign-rules'
import { BatonError } from '@baton/shared/errors'
import { parseJson } from '@baton/shared/json-text'
import { parse } from 'smol-toml'
import { z } from 'zod'
import type { CometbftConfig } from '../../config/types.ts'
import { readText } from '../../text/read-text.ts'

const RPC_DEFAULT = 'tcp://127.0.0.1:26657'
const configSchema = z.object({ rpc: z.object({ laddr: z.string().optional() }).optional() })
const count = z.coerce.number().pipe(z.int().min(0))
const stateSchema = z.object({ height: count, round: count.default(0), step: count.default(0) })
/** As numbered in `priv_validator_state.json`. */
const STEPS: readonly SignStep[] = ['proposal', 'prevote', 'precommit']

/** `http://host:port` of the RPC. @throws BatonError CONFIG_INVALID */
export function rpcOf({ home, remote }: CometbftConfig): string {
  if (remote !== null) return remote.rpc
  const file = join(home, 'config', 'config.toml')
  const refuse = (why: string) => new BatonError('CONFIG_INVALID', `${file}: ${why}`)
  if (!existsSync(file)) throw refuse('it does not exist. Is this the folder of a CometBFT node?')
  const read = configSchema.safeParse(tomlOf(readText(file)))
  if (!read.success) throw refuse('it cannot be read')
  const address = /^tcp:\/\/(.*):(\d+)$/.exec(read.data.rpc?.laddr || RPC_DEFAULT)
  if (address === null) throw refuse('rpc.laddr must be a tcp:// address')
  const [, host, port] = address
  return `http://${host === '' || host === '0.0.0.0' || host === '[::]' ? '127.0.0.1' : host}:${port}`
}

/** What this folder's own signer has signed last; null when it has signed nothing. @throws BatonError CONFIG_INVALID */
export function signedInFile(home: string): SignPlace | null {
  const file = join(home, 'data', 'priv_validator_state.json')
  if (!existsSync(file)) return null
  const read = parseJson(stateSchema, readText(file), 'CONFIG_INVALID', file)
  if (!read.ok) throw new BatonError('CONFIG_INVALID', `${file} cannot be read: it says what was signed last`)
  const { height, round, step } = read.value
  if (height === 0) return null
  return { height, round, step: STEPS[step - 1] ?? 'precommit' }
}

function tomlOf(text: string): unknown {
  try {
    return parse(text)
  } catch {
    return null
  }
}
