/**
 * Collects what a pod needs from a node's folder: every file that `baton.toml` names, including the validator's key,
 * and `baton.toml` itself with the pod's paths and addresses.
 */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, extname, isAbsolute, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { parse, stringify, type TomlTable } from 'smol-toml'
import { installedIn, pathOfModule, readInstalled } from '../../daemon/chain/application/module-folder.ts'
import { lacksFirstModule } from '../../daemon/chain/application/node-applications.ts'
import { withoutEnv } from '../../daemon/engines/cometbft/env-prefix.ts'
import { DEFAULT_FILES, homeAt } from '../../daemon/engines/cometbft/home.ts'
import { type CometbftConfig, ENGINE_FILES, isCometbft } from '../../daemon/engines/cometbft/kind.ts'
import { replaceFolder } from '../../daemon/engines/engine-kind.ts'
import { formatKeyUri } from '../../daemon/engines/hsm/key-uri.ts'
import { shardPath, sharePaths, sharesFolder } from '../../daemon/engines/shares/share-paths.ts'
import { reasonOf } from '../../platform/files/file-error.ts'
import { BACKUP_MAX_AGE } from '../../platform/program/systemd-unit.ts'
import { type Address, formatAddress, isLoopback, parseAddress } from '../../platform/sockets/address.ts'
import { readText } from '../../platform/text/read-text.ts'
import { genesisTextIn } from '../../setup/config/genesis-file.ts'
import type { NodeConfig } from '../../setup/config/types.ts'
import { TOKENS_FILE } from '../network/config-text.ts'
import { CERTIFICATE_FILE, CONFIG_FILE, KEY_FILE } from '../network/node-folder.ts'
import { bytesOf, claimFolder, FILES_BYTES_MAX, VOLUME_FOLDER } from './workload.ts'

export interface NodeFiles {
  readonly publicFiles: Readonly<Record<string, string | Buffer>>
  readonly secretFiles: Readonly<Record<string, Buffer>>
  /** The folders that need a volume claim of their own, because they must outlast the node's volume. */
  readonly claims: readonly string[]
  /** The P2P port of the validator's chain daemon; null if the pod runs none. */
  readonly daemonPort: number | null
  readonly warnings: readonly string[]
}

/**
 * The read-only source of the chain daemon's folder. The daemon must write to its folder, so `baton kubernetes prepare`
 * copies this one into the volume.
 */
export const ENGINE_SEED = ENGINE_FILES.home
export const ENGINE_HOME = `${VOLUME_FOLDER}/${ENGINE_FILES.home}`
/** Where an image has the programs for Cosmovisor, which must write beside them. `baton kubernetes prepare` copies them into the volume. */
export const COSMOVISOR_SEED = '/usr/local/share/cosmovisor'
/**
 * Matches the chain daemon's settings, keys and genesis. The address book is left out, because the daemon fills it
 * itself.
 */
const SEEDED = /^(?!addrbook\.json$)[A-Za-z0-9][\w.-]*\.(json|toml)$/

/** Matches a user name and password in a URL, such as that of a proxy. */
const CREDENTIALS = /:\/\/[^\s"/]*@/

/**
 * @param names the host names under which clients reach the API in Kubernetes
 * @throws BatonError BAD_REQUEST, CONFIG_UNREADABLE
 */
export function nodeFiles(config: NodeConfig, names: readonly string[]): NodeFiles {
  const { node, api, engine, listen, advertise, dataFolder, applicationFile } = config
  if (existsSync(join(dataFolder, KEY_FILE))) {
    throw new BatonError(
      'BAD_REQUEST',
      `${node} has installed a newer key in ${dataFolder}, and its pod would get the old one`,
      {
        remedy: `move ${KEY_FILE} and ${CERTIFICATE_FILE} from there to the places that ${CONFIG_FILE} names`,
      },
    )
  }
  if (sharePaths(dataFolder).length > 0 || existsSync(shardPath(dataFolder))) {
    throw new BatonError(
      'BAD_REQUEST',
      `${node} signs with a share in ${sharesFolder(dataFolder)}, which its pod would not get`,
      {
        remedy:
          'write the manifests from folders without shares, and add each share in its pod: see docs/network/kubernetes.md',
      },
    )
  }
  if (engine !== null && !isCometbft(engine)) {
    throw new BatonError(
      'BAD_REQUEST',
      `${node} has an engine of the kind ${engine.kind}, whose commands need a host`,
      {
        remedy: 'run this cluster on hosts',
      },
    )
  }
  const written = parse(readText(config.file))
  const table = (name: string) => (written[name] ?? {}) as TomlTable
  const secretFiles: Record<string, Buffer> = {}
  const take = (name: string, file: string) => {
    secretFiles[name] = bytesIn(file)
    return name
  }
  const anywhere = ({ host, port }: Address) => formatAddress({ host: host.includes(':') ? '::' : '0.0.0.0', port })
  const { certificate, key, ...lists } = api.files
  const ownFiles = api.makesCertificate || certificate === undefined ? lists : { certificate, key: key!, ...lists }
  const apiFiles = Object.entries(ownFiles).map(([key, file]) => [key, take(`api.${key}`, file)])
  // Every pod can reach the API, whatever the node has listened on before.
  const asksNobody = Object.keys(lists).length === 0
  if (asksNobody) secretFiles[TOKENS_FILE.path] = Buffer.from(TOKENS_FILE.content)
  const secret = table('alerts').secret as string | undefined
  const { archive, history } = config
  const source = history.from === undefined ? null : history.from === archive?.folder ? 'archive' : 'history'
  const changed = {
    ...written,
    data: `${VOLUME_FOLDER}/data`,
    genesis: 'genesis.json',
    key: take(KEY_FILE, config.keyFile),
    certificate: take(CERTIFICATE_FILE, config.certificateFile),
    ...(applicationFile !== null && {
      application: `./${take(`application${extname(applicationFile)}`, applicationFile)}`,
    }),
    listen: { peer: anywhere(listen.peer), api: anywhere(listen.api) },
    advertise,
    ...(archive !== null && { archive: { ...table('archive'), folder: claimFolder('archive') } }),
    ...(source !== null && { history: { ...table('history'), from: claimFolder(source) } }),
    // BK10: the CronJob does not even start without its volume claim.
    backup: { maxAge: BACKUP_MAX_AGE, ...table('backup') },
    api: {
      ...table('api'),
      tls: true,
      // `baton roll` asks through the API server, which passes no token on. The network policy keeps strangers away.
      explainProbes: true,
      ...(asksNobody && { tokens: TOKENS_FILE.path }),
      ...Object.fromEntries(apiFiles),
      // The certificate that the node makes has these names.
      ...((api.names || !('certificate' in ownFiles)) && { names: [...new Set([...(api.names ?? []), ...names])] }),
    },
    ...(secret !== undefined && {
      alerts: { ...table('alerts'), secret: take('alerts.secret', beside(config, secret)) },
    }),
    ...(engine !== null && { engine: engineTable(config, engine, table('engine'), take) }),
  }
  const text = `${stringify(changed).trim()}\n`
  // The URL of a webhook often contains its secret, so a configuration with alerts goes into the Secret.
  const isSecret = config.alerts !== null || CREDENTIALS.test(text)
  if (isSecret) secretFiles[CONFIG_FILE] = Buffer.from(text)
  const daemon = engine === null ? null : daemonFiles(node, engine, FILES_BYTES_MAX - bytesOf(secretFiles))
  const settings = { ...(!isSecret && { [CONFIG_FILE]: text }), 'genesis.json': genesisTextIn(config.genesisFile) }
  const modules = moduleFiles(config, FILES_BYTES_MAX - bytesOf(settings))
  return {
    publicFiles: { ...settings, ...modules.files },
    secretFiles: { ...secretFiles, ...daemon?.files },
    claims: [...new Set([archive === null ? [] : 'archive', source ?? []].flat())],
    daemonPort: daemon?.port ?? null,
    warnings: [...modules.warnings, ...programWarnings(node, table('engine')), ...(daemon?.warnings ?? [])],
  }
}

/** The pod installs them when it starts. It cannot start without the module of genesis, so that one is never left out. */
function moduleFiles(config: NodeConfig, roomBytes: number) {
  const { node, dataFolder, genesis } = config
  // As bytes, because YAML does not keep every character, and the hash must stay.
  const files: Record<string, Buffer> = {}
  const warnings = lacksFirstModule(config)
    ? [
        `${node} lacks the module of genesis, so its pod starts only beside a node that has it: run baton application install, and write the manifests again`,
      ]
    : []
  for (const hash of installedIn(dataFolder).toSorted(
    (a, b) => Number(b === genesis.module) - Number(a === genesis.module),
  )) {
    const { bytes } = readInstalled(dataFolder, hash)
    if (hash === genesis.module || bytesOf(files) + bytes.length <= roomBytes)
      files[pathOfModule(hash)] = Buffer.from(bytes)
    else
      warnings.push(
        `the module ${hash} does not fit into the ConfigMap of ${node}: install it in the running pod (docs/ledger/applications.md)`,
      )
  }
  return { files, warnings }
}

function programWarnings(node: string, engine: TomlTable): readonly string[] {
  const [first = '', ...words] = [engine.program ?? []].flat() as string[]
  const { program } = withoutEnv(first, words)
  return [
    isAbsolute(program) &&
      dirname(program) !== '/usr/local/bin' &&
      `${node} starts its daemon as ${program}: copy it to that path in the image, or give engine.program only its name`,
    basename(program) === 'env' &&
      `${node} starts its daemon through env with an option: add env to the image, or give it only variables`,
    basename(program) === 'cosmovisor' &&
      `${node} runs Cosmovisor: put its programs into the image, in ${COSMOVISOR_SEED} (docs/network/kubernetes.md)`,
  ].filter((warning) => warning !== false)
}

function engineTable(
  { node }: NodeConfig,
  { home, keyFile, passphraseFile, remote, hsm }: CometbftConfig,
  written: TomlTable,
  take: (name: string, file: string) => string,
): TomlTable {
  if (remote !== null && isLoopback(remote.signer.host)) {
    throw new BatonError(
      'BAD_REQUEST',
      `${node} expects its daemon at ${formatAddress(remote.signer)}, and its pod has none`,
      {
        remedy: 'let the node start the daemon (engine.program), or give it an address that the pod reaches',
      },
    )
  }
  // A node without the validator's key gets it later from a node that has it.
  if (existsSync(keyFile)) take(ENGINE_FILES.key, keyFile)
  const [program, ...words] = [written.program ?? []].flat() as string[]
  // The folder of the node may have been copied from its host, so Cosmovisor's home need not be `home`.
  const args = words.map((word) =>
    word.startsWith('DAEMON_HOME=') ? `DAEMON_HOME=${ENGINE_HOME}` : replaceFolder(word, home, ENGINE_HOME),
  )
  const inImage = program === undefined || isAbsolute(program) ? program : basename(program)
  return {
    ...written,
    home: ENGINE_HOME,
    key: hsm === undefined ? ENGINE_FILES.key : formatKeyUri({ ...hsm, pinFile: take('engine.pin', hsm.pinFile) }),
    ...(passphraseFile !== null && { passphrase: take('engine.passphrase', passphraseFile) }),
    ...(inImage !== undefined && { program: args.length === 0 ? inImage : [inImage, ...args] }),
  }
}

function daemonFiles(node: string, { home: folder, remote }: CometbftConfig, roomBytes: number) {
  const home = homeAt(folder)
  const settings = join(folder, 'config')
  const listed = existsSync(settings) ? readdirSync(settings).filter((name) => SEEDED.test(name)) : []
  const paths = [...listed.map((name) => `config/${name}`), DEFAULT_FILES.priv_validator_state_file]
  const sizes = new Map(
    paths.flatMap((path) =>
      existsSync(join(folder, path)) ? [[path, statSync(join(folder, path)).size] as const] : [],
    ),
  )
  const isGenesisLeft =
    [...sizes.values()].reduce((sum, size) => sum + size, 0) > roomBytes && sizes.delete(DEFAULT_FILES.genesis_file)
  const application = parseAddress(home.application.replace(/^tcp:\/\//, ''))
  const warnings = [
    isGenesisLeft &&
      `the genesis of the chain is too large for a Secret: put it into the volume of ${node}, as ${ENGINE_FILES.home}/${DEFAULT_FILES.genesis_file}`,
    remote === null &&
      application !== null &&
      isLoopback(application.host) &&
      !listed.includes('app.toml') &&
      `the daemon of ${node} expects its application at ${home.application}: add it to the pod as a second container`,
  ]
  return {
    files: Object.fromEntries([...sizes.keys()].map((path) => [`${ENGINE_SEED}/${path}`, bytesIn(join(folder, path))])),
    port: remote === null ? (parseAddress(home.p2p.laddr.replace(/^tcp:\/\//, ''))?.port ?? null) : null,
    warnings: warnings.filter((warning) => warning !== false),
  }
}

function beside({ file }: NodeConfig, path: string): string {
  return isAbsolute(path) ? path : join(file, '..', path)
}

/** @throws BatonError CONFIG_UNREADABLE */
export function bytesIn(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (error) {
    throw new BatonError('CONFIG_UNREADABLE', `${file} cannot be read: ${reasonOf(error)}`, { cause: error })
  }
}
