/** `baton cometbft split` and `add-share`: split a validator's key into shares, and install one share on a host. */

import { existsSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { SPLITS_MOST } from '@baton/shared/formats/share-messages'
import { needsConfinement, testConfinement, type ValidatorNode } from '../../daemon/engines/cometbft/confinement.ts'
import { engineProcessOf } from '../../daemon/engines/cometbft/engine.ts'
import { readAs } from '../../daemon/engines/cometbft/home.ts'
import { addressOf } from '../../daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../daemon/engines/cometbft/key-file.ts'
import { HORCRUX_SHARD, wholeKeyIn } from '../../daemon/engines/cometbft/key-formats.ts'
import { ownAddress } from '../../daemon/engines/cometbft/other-signer.ts'
import { refusal } from '../../daemon/engines/cometbft/refusal.ts'
import { publicKeyOf, splitKey, splitOf } from '../../daemon/engines/shares/frost.ts'
import { readShard, type Shard } from '../../daemon/engines/shares/horcrux-shard.ts'
import { HOLDERS_LEAST } from '../../daemon/engines/shares/share-file.ts'
import { openShare, parseShare, storeSecret, storeShare } from '../../daemon/engines/shares/share-folder.ts'
import { isOfSplit, shardPath, sharePaths, sharesFolder } from '../../daemon/engines/shares/share-paths.ts'
import { canReplace } from '../../platform/files/writable.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { shellWord } from '../../platform/text/shell-word.ts'
import { withEngine } from './cometbft.ts'
import type { Options } from './commands.ts'

const SEED_BYTES = 32

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function split(keyFile: string, options: Options['cometbft']['split']): Promise<void> {
  const nodes = holdersOf(options.nodes)
  const majority = Math.floor(nodes.length / 2) + 1
  const { threshold = majority, out } = options
  if (threshold < majority || threshold >= nodes.length) {
    throw new BatonError('BAD_REQUEST', `${threshold} of ${nodes.length} holders is no useful threshold`, {
      why: 'less than a majority could sign twice, and all holders could lose no host',
      remedy: `leave out --threshold, or give a number from ${majority} to ${nodes.length - 1}`,
    })
  }
  const key = JSON.parse(wholeKeyIn(resolve(keyFile))) as { priv_key: { value: string } }
  const shares = splitKey(Buffer.from(key.priv_key.value, 'base64').subarray(0, SEED_BYTES), nodes, threshold)
  const files = shares.map((share) => ({
    path: `${share.node}.share.json`,
    content: `${JSON.stringify(share, null, 2)}\n`,
    secret: true,
  }))
  writeNewFiles(resolve(out), files)
  const [name, address] = [splitOf(shares[0]!), addressOf(publicKeyOf(shares[0]!))]
  const paths = files.map(({ path }) => join(out, path))
  if (options.json === true) return printJson({ split: name, address, threshold, files: paths })
  print(`The key of the validator ${address} is split as ${name}. Any ${threshold} of these files can sign:`)
  for (const path of paths) print(`  ${shellWord(path)}`)
  print('Next: move each file to its own host and to no other, and run there:')
  print(`  baton cometbft add-share ${files[0]!.path} --config baton.toml`)
  print('Keep no copy of these files. Keep the backup of the key: shares cannot give it back.')
}

function holdersOf(names: readonly string[]): readonly NodeId[] {
  const read = id.nodeIds.safeParse(names)
  if (read.success && new Set(names).size === names.length && names.length >= HOLDERS_LEAST) return read.data
  throw new BatonError(
    'BAD_REQUEST',
    `--nodes needs ${HOLDERS_LEAST} to ${LIMITS.nodesPerCluster} different names of nodes`,
    {
      remedy: 'name every node of the cluster as baton status does, such as n1,n2,n3',
    },
  )
}

/** @throws BatonError BAD_REQUEST, CONFIG_INVALID, STORAGE_FAILED */
export async function addShare(named: string, options: Options['cometbft']['addShare']): Promise<void> {
  const config = withEngine(options.config)
  const { node, dataFolder, engine } = config
  const file = resolve(named)
  // Read only once: the file may be a pipe, as from `kubectl exec`.
  const text = readAs(file, (read) => read)
  const shard = HORCRUX_SHARD.test(text) ? readShard(text, file) : null
  const added = shard === null ? parseShare(text, file, node) : null
  const { split: name = null, holders = [] } = added?.share ?? {}
  if (engine.hsm !== undefined) throw refusal(`${node} signs with an HSM`, 'set engine.key to the path of a file')
  const arbiter = config.genesis.clusters.find(({ cluster }) => cluster === config.cluster)?.arbiter
  const withoutShare = arbiter?.kind === 'majority' ? arbiter.members.filter((one) => !holders.includes(one.node)) : []
  if (name !== null && withoutShare.length > 0)
    throw refusal(
      `the split ${name} has no share for ${withoutShare[0]!.node}`,
      'split the key again, for every node of the cluster',
    )
  const others = sharePaths(dataFolder).filter((other) => name === null || !isOfSplit(other, name))
  if (others.length >= SPLITS_MOST)
    throw refusal(`${node} has ${others.length} shares already`, 'give every other node its share of the last split')
  // The passphrase may be visible only to the node's service. In that case this check is skipped, and the node
  // checks the key when it loads the share.
  const wholeKeyFile = new KeyFile(engine)
  const isOpen = wholeKeyFile.canOpen()
  const known =
    engine.publicKey !== undefined || (isOpen && (wholeKeyFile.exists() || others.length > 0))
      ? ownAddress(config)
      : null
  if (known !== null && known !== addressOf((shard ?? added!).publicKey))
    throw refusal(`${named} is a share of another key than this node's`, 'split the key of this validator')

  if (shard !== null && isOpen) checkOnlyShard(config, shard)

  const wasConfined = needsConfinement(config)
  const passphraseFile = isOpen ? engine.passphraseFile : null
  if (name === null) storeSecret(dataFolder, shardPath(dataFolder), text, passphraseFile)
  else storeShare(dataFolder, name, text, passphraseFile)
  const isDeleted =
    dirname(file) !== sharesFolder(dataFolder) &&
    !file.startsWith('/dev/') &&
    statSync(file).isFile() &&
    canReplace(file)
  if (isDeleted) rmSync(file)
  const warnings = await daemonWarnings(config, wasConfined)
  if (options.json === true) return printJson({ node, split: name, holders, deleted: isDeleted, warnings })
  print(
    `${node} has ${shard === null ? `its share of ${name}` : `shard ${shard.index} of Horcrux`}.${isDeleted ? ` ${named} is deleted.` : ''}`,
  )
  if (shard !== null) print('When all nodes of the cluster run with their shards, each makes its shard a share.')
  else
    print(
      `When ${holders.join(', ')} all run with theirs, each node deletes the whole key and its older shares, if it has any.`,
    )
  print('Until then, baton status shows the alert key-shares.')
  for (const warning of warnings) print(`warning: ${warning}`)
}

/** Two shards on one host could sign alone. */
function checkOnlyShard(
  { node, dataFolder, engine: { passphraseFile } }: ReturnType<typeof withEngine>,
  shard: Shard,
): void {
  const remedy = 'delete that file from this host, and bring it to its own'
  for (const path of sharePaths(dataFolder)) {
    const [holder = node] =
      [...openShare(path, node, passphraseFile).publicShards].find(
        ([, one]) => one.publicShare === shard.publicShare,
      ) ?? []
    if (holder !== node)
      throw refusal(
        `shard ${shard.index} is the share of ${holder}, and a host with two shares could sign alone`,
        remedy,
      )
  }
  const waiting = new KeyFile({ keyFile: shardPath(dataFolder), passphraseFile })
  const before = waiting.exists() ? readShard(waiting.read(), waiting.path) : shard
  if (before.publicShare !== shard.publicShare)
    throw refusal(
      `${node} has shard ${before.index} already`,
      `${remedy}. If shard ${before.index} was the mistake, remove ${waiting.path} first`,
    )
}

/** SH7: says so if the chain's daemon can read the share. */
async function daemonWarnings(config: ValidatorNode, wasConfined: boolean): Promise<readonly string[]> {
  if (config.engine.remote !== null) return []
  const warning = await testConfinement(config)
  if (warning !== null) return [warning]
  if (wasConfined || !existsSync(engineProcessOf(config.dataFolder).pidFile)) return []
  return [
    "the chain's daemon can read the share until its next start: restart the nodes one at a time, or run the signers apart",
  ]
}
