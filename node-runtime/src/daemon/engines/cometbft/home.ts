/** Reads the home folder of a CometBFT node: its configuration, sign state, genesis and node key. */

import { existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { parseJson } from '@baton/shared/base/json-text'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import { parse } from 'smol-toml'
import * as z from 'zod'
import { reasonOf } from '../../../platform/files/file-error.ts'
import { parseAddress } from '../../../platform/sockets/address.ts'
import { readText } from '../../../platform/text/read-text.ts'
import { validatorKeyOf } from './key.ts'
import type { CometbftConfig } from './kind.ts'
import { chainSignedIn } from './sign-bytes.ts'

/** The settings of CometBFT's `config.toml` that Baton needs, with absolute paths. */
export interface Home {
  readonly folder: string
  readonly configFile: string
  readonly keyFile: string
  readonly stateFile: string
  readonly genesisFile: string
  readonly nodeKeyFile: string
  readonly databases: string
  /** `proxy_app`: an address, or the name of a built-in application. The Cosmos SDK ignores this setting. */
  readonly application: string
  readonly indexer: string
  readonly p2p: { readonly laddr: string; readonly peers: string; readonly privatePeers: string }
  /** The RPC as `http://host:port`; null if `config.toml` is missing, or the RPC does not use plain TCP. */
  readonly rpc: string | null
  /** The address at which CometBFT listens for a remote signer; empty if it signs with its own key file. */
  readonly signer: string
  /**
   * Whether `double_sign_check_height` is set: CometBFT then refuses to start if recent blocks have its validator's
   * votes.
   */
  readonly checksDoubleSign: boolean
  /** `blocksync.adaptive_sync` and `p2p.libp2p.enabled`, since CometBFT 0.39. */
  readonly syncsAdaptively: boolean
  readonly usesLibp2p: boolean
}

export const DEFAULT_FILES = {
  priv_validator_key_file: 'config/priv_validator_key.json',
  priv_validator_state_file: 'data/priv_validator_state.json',
  node_key_file: 'config/node_key.json',
  genesis_file: 'config/genesis.json',
  db_dir: 'data',
} as const

const count = z.coerce.number().pipe(z.int().min(0))
/** CometBFT also reads a flag from a text or a number. */
const isOn = z
  .unknown()
  .optional()
  .transform((value) => /^(?:1|t|true)$/i.test(String(value)))
/** The part of `config.toml` that Baton reads, with CometBFT's defaults. */
const configSchema = z.object({
  priv_validator_key_file: z.string().default(DEFAULT_FILES.priv_validator_key_file),
  priv_validator_state_file: z.string().default(DEFAULT_FILES.priv_validator_state_file),
  node_key_file: z.string().default(DEFAULT_FILES.node_key_file),
  genesis_file: z.string().default(DEFAULT_FILES.genesis_file),
  db_dir: z.string().default(DEFAULT_FILES.db_dir),
  priv_validator_laddr: z.string().default(''),
  proxy_app: z.string().default('tcp://127.0.0.1:26658'),
  p2p: z
    .object({
      laddr: z.string().default('tcp://0.0.0.0:26656'),
      persistent_peers: z.string().default(''),
      private_peer_ids: z.string().default(''),
      libp2p: z.object({ enabled: isOn }).prefault({}),
    })
    .prefault({}),
  blocksync: z.object({ adaptive_sync: isOn }).prefault({}),
  tx_index: z.object({ indexer: z.string().default('kv') }).prefault({}),
  rpc: z
    .object({
      laddr: z.string().default('tcp://127.0.0.1:26657'),
      tls_cert_file: z.string().default(''),
      tls_key_file: z.string().default(''),
    })
    .prefault({}),
  consensus: z.object({ double_sign_check_height: count.default(0) }).prefault({}),
})
/**
 * A number in a sign state file. `z.coerce` would turn `null` or an empty string into 0, which means "nothing signed".
 */
const storedCount = z.union([
  z.int().min(0),
  z
    .string()
    .regex(/^\d{1,15}$/)
    .transform(Number),
])
const stateSchema = z.object({
  height: storedCount,
  round: storedCount.default(0),
  step: storedCount.default(0),
  signature: z.string().nullish(),
  signbytes: z.string().nullish(),
})
const genesisSchema = z.object({ chain_id: z.string() })
/** The largest genesis that is parsed. One with a chain's exported state can exceed the size limit of a string. */
const GENESIS_BYTES_MAX = 256 * 2 ** 20

/**
 * Reads the settings of a CometBFT folder. Without `config.toml`, the defaults apply.
 * @throws BatonError CONFIG_INVALID
 */
export function homeAt(folder: string): Home {
  const configFile = join(folder, 'config', 'config.toml')
  const exists = existsSync(configFile)
  const read = configSchema.safeParse(exists ? readAs(configFile, parse) : {})
  if (!read.success) {
    throw new BatonError('CONFIG_INVALID', `${configFile} has a wrong ${read.error.issues[0]!.path.join('.')}`)
  }
  const { rpc, p2p, consensus, blocksync, tx_index, ...files } = read.data
  const isPlain = rpc.tls_cert_file === '' || rpc.tls_key_file === ''
  return {
    folder,
    configFile,
    keyFile: resolve(folder, files.priv_validator_key_file),
    stateFile: resolve(folder, files.priv_validator_state_file),
    genesisFile: resolve(folder, files.genesis_file),
    databases: resolve(folder, files.db_dir),
    nodeKeyFile: resolve(folder, files.node_key_file),
    application: files.proxy_app,
    indexer: tx_index.indexer,
    p2p: { laddr: p2p.laddr, peers: p2p.persistent_peers, privatePeers: p2p.private_peer_ids },
    rpc: exists && isPlain ? urlOf(rpc.laddr) : null,
    signer: files.priv_validator_laddr,
    checksDoubleSign: consensus.double_sign_check_height > 0,
    syncsAdaptively: blocksync.adaptive_sync,
    usesLibp2p: p2p.libp2p.enabled,
  }
}

/**
 * The address of the engine's RPC, as `http://host:port`.
 * @throws BatonError CONFIG_INVALID
 */
export function rpcOf({ home, remote, program }: CometbftConfig): string {
  if (remote !== null) return remote.rpc
  const { rpc, configFile } = homeAt(home)
  if (rpc !== null) return rpc
  if (!existsSync(configFile)) {
    throw new BatonError('CONFIG_INVALID', `there is no ${configFile}, or this user cannot reach it`, {
      remedy: `set engine.home to the folder that \`${program} init\` has made`,
    })
  }
  throw new BatonError('CONFIG_INVALID', `${configFile} has no RPC at which Baton can watch the node`, {
    remedy: 'give rpc.laddr a tcp:// address on 127.0.0.1, without rpc.tls_cert_file',
  })
}

/**
 * The last height, round and step in the folder's `priv_validator_state.json`; null if the file is missing or has no
 * vote.
 * @throws BatonError CONFIG_INVALID
 */
export function signedInFile(home: Home): SignPlace | null {
  const state = stateOf(home)
  if (state === null || state.height === 0) return null
  const { height, round, step } = state
  return { height, round, step: SIGN_STEPS[step - 1] ?? 'precommit' }
}

/**
 * The last signature in the folder's `priv_validator_state.json`, and the signed bytes; null if there are none.
 * @throws BatonError CONFIG_INVALID
 */
export function signatureInFile(home: Home): { readonly bytes: Buffer; readonly signature: Buffer } | null {
  const { signbytes, signature } = stateOf(home) ?? {}
  if (!signbytes || !signature) return null
  return { bytes: Buffer.from(signbytes, 'hex'), signature: Buffer.from(signature, 'base64') }
}

/**
 * The chain id of the last signature in the folder's `priv_validator_state.json`; null if the file does not show it.
 * @throws BatonError CONFIG_INVALID
 */
export function chainInFile(home: Home): string | null {
  const signed = signatureInFile(home)
  return signed && chainSignedIn(signed.bytes)
}

/**
 * The node's id in the P2P network; null if it has no `node_key.json`.
 * @throws BatonError CONFIG_INVALID
 */
export function nodeIdOf({ nodeKeyFile }: Home): string | null {
  if (!existsSync(nodeKeyFile)) return null
  const { priv_key } = readAs(nodeKeyFile, JSON.parse)
  const pub_key = { type: '', value: Buffer.from(String(priv_key?.value), 'base64').subarray(32).toString('base64') }
  return validatorKeyOf(JSON.stringify({ priv_key, pub_key }), nodeKeyFile).address.toLowerCase()
}

/**
 * The chain id in the folder's genesis; null if the genesis is missing or too large.
 * @throws BatonError CONFIG_INVALID
 */
export function chainOf({ genesisFile }: Home): string | null {
  if (!existsSync(genesisFile) || statSync(genesisFile).size > GENESIS_BYTES_MAX) return null
  return genesisSchema.safeParse(readAs(genesisFile, JSON.parse)).data?.chain_id ?? null
}

function stateOf({ stateFile }: Home): z.infer<typeof stateSchema> | null {
  return existsSync(stateFile) ? stateIn(stateFile) : null
}

/**
 * Reads a sign state of CometBFT, Horcrux or tmkms.
 * @throws BatonError CONFIG_INVALID
 */
export function stateIn(stateFile: string): z.infer<typeof stateSchema> {
  const read = readAs(stateFile, (text) => parseJson(stateSchema, text, 'CONFIG_INVALID', stateFile))
  if (read.ok) return read.value
  throw new BatonError('CONFIG_INVALID', `${stateFile} is damaged, so the last vote of the validator is unknown`, {
    why: 'a validator that does not know its last vote could sign twice',
    remedy: 'put back the file as the validator last wrote it: see docs/validator/cometbft.md',
  })
}

export function peerPortOf({ p2p }: Home): number | null {
  return parseAddress(p2p.laddr.replace(/^tcp:\/\//, ''))?.port ?? null
}

/** The URL of the first TCP address in `laddr`, which is a comma-separated list. */
function urlOf(laddr: string): string | null {
  const [, host, port] = /(?:^|,) *tcp:\/\/([^,]*):(\d+) *(?:,|$)/.exec(laddr) ?? []
  if (host === undefined) return null
  return `http://${['', '0.0.0.0', '[::]', 'localhost'].includes(host) ? '127.0.0.1' : host}:${port}`
}

/** @throws BatonError CONFIG_INVALID */
export function readAs<Value>(file: string, read: (text: string) => Value): Value {
  try {
    return read(readText(file))
  } catch (error) {
    if (error instanceof BatonError) throw error
    // Do not pass on the message of a syntax error: it quotes the file, which may hold a key.
    const why = error instanceof SyntaxError ? 'it is no JSON' : reasonOf(error).split('\n')[0]
    throw new BatonError('CONFIG_INVALID', `${file} cannot be read: ${why}`)
  }
}
