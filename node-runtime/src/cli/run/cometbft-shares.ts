/** `baton cometbft split` and `add-share`: split a validator's key into shares, and install one share on a host. */

import { rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { SPLITS_MOST } from '@baton/shared/formats/share-messages'
import { giveToOwnerOfFolder } from '../../daemon/engines/cometbft/file-owner.ts'
import { addressOf, readValidatorKey } from '../../daemon/engines/cometbft/key.ts'
import { KeyFile } from '../../daemon/engines/cometbft/key-file.ts'
import { wholeKeyIn } from '../../daemon/engines/cometbft/key-formats.ts'
import { publicKeyOf, splitKey, splitOf } from '../../daemon/engines/shares/frost.ts'
import { HOLDERS_LEAST } from '../../daemon/engines/shares/share-file.ts'
import { openShare } from '../../daemon/engines/shares/share-folder.ts'
import { sharePath, sharePaths, sharesFolder } from '../../daemon/engines/shares/share-paths.ts'
import { makeFolder } from '../../platform/files/make-folder.ts'
import { canReplace } from '../../platform/files/writable.ts'
import { writeNewFiles } from '../../platform/files/write-files.ts'
import { print, printJson } from '../../platform/program/command-io.ts'
import { readText } from '../../platform/text/read-text.ts'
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
  const added = openShare(file, node, null)
  const { split: name, holders } = added.share
  const refuse = (why: string, remedy: string) =>
    new BatonError('BAD_REQUEST', `${why}: nothing was changed`, { remedy })
  const arbiter = config.genesis.clusters.find(({ cluster }) => cluster === config.cluster)?.arbiter
  const withoutShare = arbiter?.kind === 'majority' ? arbiter.members.filter((one) => !holders.includes(one.node)) : []
  if (withoutShare.length > 0)
    throw refuse(
      `the split ${name} has no share for ${withoutShare[0]!.node}`,
      'split the key again, for every node of the cluster',
    )
  const path = sharePath(dataFolder, name)
  const others = sharePaths(dataFolder).filter((other) => other !== path)
  if (others.length >= SPLITS_MOST)
    throw refuse(`${node} has ${others.length} shares already`, 'give every other node its share of the last split')
  // The passphrase may be visible only to the node's service. In that case these checks are skipped, and the node
  // checks the key when it loads the share.
  const wholeKeyFile = new KeyFile(engine)
  const stored = wholeKeyFile.canOpen() ? others.map((other) => openShare(other, node, engine.passphraseFile)) : []
  const known = wholeKeyFile.canOpen() && wholeKeyFile.exists() ? readValidatorKey(wholeKeyFile) : stored[0]
  if (known !== undefined && Buffer.compare(known.publicKey, added.publicKey) !== 0)
    throw refuse(`${named} is a share of another key than this node's`, 'split the key of this validator')
  if (stored.some(({ createdAt }) => createdAt > added.createdAt))
    throw refuse(`${node} has a share of a later split than ${name}`, 'delete the file, or split the key again')

  for (const folder of [dataFolder, sharesFolder(dataFolder)])
    if (makeFolder(folder, 0o700)) giveToOwnerOfFolder(folder)
  new KeyFile({ keyFile: path, passphraseFile: wholeKeyFile.canOpen() ? engine.passphraseFile : null }).write(
    readText(file),
  )
  giveToOwnerOfFolder(path)
  const isDeleted = file !== path && canReplace(file)
  if (isDeleted) rmSync(file)
  if (options.json === true) return printJson({ node, split: name, holders, deleted: isDeleted })
  print(`${node} has its share of ${name}.${isDeleted ? ` ${named} is deleted.` : ''}`)
  print(`When ${holders.join(', ')} all run with theirs, each node deletes the whole key and its older shares.`)
  print('Until then, baton status shows the alert key-shares.')
}
