/** A CometBFT node whose validator this cluster is. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import * as z from 'zod'
import { placeOf } from '../../../platform/files/writable.ts'
import { type Address, formatAddress, isLoopback, parseAddress } from '../../../platform/sockets/address.ts'
import { shellWord } from '../../../platform/text/shell-word.ts'
import { checkSecret } from '../../../setup/config/check-files.ts'
import { type EngineConfig, engineProblem, resolveProgram } from '../../../setup/config/engine-table.ts'
import type { Problem } from '../../../setup/config/problems.ts'
import { address, command, flag, pathText, url, withoutEndSlash } from '../../../setup/config/values.ts'
import { type EngineKind, NODE_FOLDER, type PortablePaths, replaceFolder } from '../engine-kind.ts'
import { formatKeyUri, type HsmObject, isKeyUri, parseKeyUri } from '../hsm/key-uri.ts'

/** Where `baton cometbft init` and `baton join` put the folder and the key, in the folder of a node. */
export const ENGINE_FILES = { home: 'engine', key: 'validator.key.json' } as const
const LOOPBACK = '127.0.0.1'
const PUBLIC_KEY = "must be the validator's Ed25519 key in base64, as the daemon's show-validator prints it"

const schema = z.object({
  home: pathText,
  key: pathText,
  publicKey: z
    .string(PUBLIC_KEY)
    .regex(/^[A-Za-z0-9+/]{43}=$/, PUBLIC_KEY)
    .optional(),
  passphrase: pathText.optional(),
  program: z
    .union([pathText, command], 'must be a program in quotes, or a list: the program and its arguments')
    .optional(),
  signer: address.optional(),
  rpc: url.optional(),
  chain: z.string('must be the id of the chain in quotes').min(1, 'must not be empty').optional(),
  trustNetwork: flag.optional(),
  /** Without effect, because every validator waits (SG3). Existing files have it. */
  awaitAdoption: flag.optional(),
})
type Table = z.output<typeof schema>

export interface CometbftConfig {
  readonly kind: 'cometbft'
  /** Its folder, with `config` and `data`. */
  readonly home: string
  /** File with the validator's key. */
  readonly keyFile: string
  /** SG14: the key is in this HSM, and only `release` uses `keyFile`. */
  readonly hsm?: HsmObject
  /** Set for a node that signs with a share or an HSM, and never asks for the whole key. */
  readonly publicKey?: Uint8Array
  /** Null: the key is not encrypted. */
  readonly passphraseFile: string | null
  readonly program: string
  /** Before those that Baton adds. */
  readonly args?: readonly string[]
  /** Of a process that something else runs; null when Baton starts it. */
  readonly remote: { readonly signer: Address; readonly rpc: string; readonly chain: string } | null
}

export const cometbft: EngineKind<Table, CometbftConfig> = {
  name: 'cometbft',
  schema,
  check,
  checkFiles,
  resolve(table, { folder, dataFolder }) {
    const { home, key, publicKey, passphrase, program: written = 'cometbft', signer, rpc, chain } = table
    const [program, ...args] = [written].flat()
    const hsm = isKeyUri(key) ? (parseKeyUri(key) as HsmObject) : null
    return {
      kind: 'cometbft',
      home: resolve(folder, home),
      keyFile: placeOf(resolve(folder, hsm === null ? key : ENGINE_FILES.key), resolve(dataFolder, ENGINE_FILES.key)),
      ...(hsm !== null && { hsm: { ...hsm, pinFile: resolve(folder, hsm.pinFile) } }),
      ...(publicKey !== undefined && { publicKey: Buffer.from(publicKey, 'base64') }),
      passphraseFile: passphrase === undefined ? null : resolve(folder, passphrase),
      program: resolveProgram(folder, program!),
      ...(args.length === 0 ? {} : { args }),
      remote:
        signer === undefined ? null : { signer: parseAddress(signer)!, rpc: withoutEndSlash(rpc!), chain: chain! },
    }
  },
  guards: 'signatures',
  load: () => import('./open.ts'),
  checkHost: async (engine, node) => (await import('./check-setup.ts')).checkHost({ ...node, engine }),
  async peerPort({ home, remote }) {
    const { homeAt, peerPortOf } = await import('./home.ts')
    const found = remote === null ? homeAt(home) : null
    return found !== null && existsSync(found.configFile) ? peerPortOf(found) : null
  },
  tableForJoiner,
  stepsForJoiner,
}

export function isCometbft(engine: EngineConfig | null): engine is CometbftConfig {
  return engine?.kind === cometbft.name
}

function checkFiles({ key }: Partial<Table>, folder: string): readonly Problem[] {
  const absolute = (path: string) => resolve(folder, path)
  const hsm = key !== undefined && isKeyUri(key) ? parseKeyUri(key) : null
  if (typeof hsm === 'string') return []
  // The file may exist only for the node's service.
  if (hsm !== null)
    return existsSync(absolute(hsm.pinFile)) ? checkSecret(['engine', 'key'], hsm.pinFile, 'a PIN', absolute) : []
  // The file is missing until `baton cometbft adopt` writes it.
  if (key === undefined || !existsSync(absolute(key))) return []
  return checkSecret(['engine', 'key'], key, 'the key of a validator', absolute)
}

function check(table: Partial<Table>): readonly Problem[] {
  const lacksProgram = [table.program].flat()[0] === ''
  return [
    ...checkHsm(table),
    ...checkSigner(table),
    ...(lacksProgram ? [engineProblem('program', 'must begin with a program')] : []),
  ]
}

function checkHsm({ key, publicKey }: Partial<Table>): readonly Problem[] {
  if (key === undefined || !isKeyUri(key)) return []
  const hsm = parseKeyUri(key)
  if (typeof hsm === 'string') return [engineProblem('key', hsm)]
  return publicKey === undefined ? [engineProblem('key', 'names an HSM, and so needs engine.publicKey')] : []
}

function checkSigner(table: Partial<Table>): readonly Problem[] {
  if (table.signer === undefined) {
    const needless = (['rpc', 'chain', 'trustNetwork'] as const).filter((key) => table[key] !== undefined)
    return needless.map((key) => engineProblem(key, 'needs engine.signer'))
  }
  const missing = (['rpc', 'chain'] as const).filter((key) => table[key] === undefined)
  const problems = missing.map((key) => engineProblem('signer', `needs engine.${key}`))
  if (table.program !== undefined) {
    problems.push(engineProblem('program', 'is not started with engine.signer: leave one out'))
  }
  const host = parseAddress(table.signer)?.host
  if (host !== undefined && !isLoopback(host) && table.trustNetwork !== true) {
    const why =
      'is on another host, and whoever answers there gets votes signed: protect the way, then set engine.trustNetwork = true'
    problems.push(engineProblem('signer', why))
  }
  return problems
}

function tableForJoiner(config: CometbftConfig, portable: PortablePaths): Table {
  const { home, passphraseFile, program, args = [], remote, hsm, publicKey } = config
  const withNewHome = args.map((argument) => replaceFolder(argument, home, `${NODE_FOLDER}/${ENGINE_FILES.home}`))
  return {
    ...ENGINE_FILES,
    ...(hsm && { key: formatKeyUri({ ...hsm, pinFile: portable.file(hsm.pinFile) }) }),
    ...(publicKey && { publicKey: Buffer.from(publicKey).toString('base64') }),
    ...(passphraseFile === null ? {} : { passphrase: portable.file(passphraseFile) }),
    ...(remote === null ? { program: portable.command([program, ...withNewHome]) } : onOwnHost(remote)),
  }
}

/** Each node needs a process of its own, so the address of one on another host must not be copied. */
function onOwnHost({ signer, rpc, chain }: NonNullable<CometbftConfig['remote']>) {
  const url = new URL(rpc)
  if (!isLoopback(url.hostname)) url.hostname = LOOPBACK
  const host = isLoopback(signer.host) ? signer.host : LOOPBACK
  return { signer: formatAddress({ ...signer, host }), rpc: url.href.replace(/\/$/, ''), chain }
}

function stepsForJoiner({ home, key, publicKey, passphrase, program = [], signer, rpc }: Table): readonly string[] {
  const words = [program].flat().map((word) => shellWord(word))
  return [
    signer === undefined
      ? `Install the daemon of the chain, so that this runs: ${words.join(' ')}`
      : `Run a CometBFT process for this node alone, with priv_validator_laddr = "tcp://${signer}", its RPC at ${rpc}, and double_sign_check_height = 0.`,
    `Make ${home}/ the folder of a new node of the chain: with its genesis, its peers and a node key of its own. On a long chain, unpack a snapshot there.`,
    ...(passphrase === undefined
      ? []
      : [`Write a passphrase of at least 16 characters to ${passphrase}, with mode 0600.`]),
    keyStep(key, publicKey),
  ]
}

function keyStep(key: string, publicKey: string | undefined): string {
  if (isKeyUri(key)) return 'Give this host the HSM and the file with the PIN that engine.key names, with mode 0600.'
  return publicKey === undefined
    ? 'Do not copy the key of the validator: the node gets it from its cluster.'
    : 'Split the key again for all nodes, and add the new share on every host: baton cometbft split. That needs the backup of the key, also after a move with the shards of Horcrux.'
}
