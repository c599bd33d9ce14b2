/**
 * Stores, opens and deletes the key shares in a node's data folder. With a passphrase, they are encrypted like the whole key.
 */
import { rmSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import type { Share } from '@baton/shared/core/mastership/signer/shares/ports'
import { giveToOwnerOfFolder } from '../../../platform/files/file-owner.ts'
import { makeFolder } from '../../../platform/files/make-folder.ts'
import { KeyFile } from '../cometbft/key-file.ts'
import { publicKeyOf, shareOf } from './frost.ts'
import type { PublicShard } from './horcrux-shard.ts'
import { damagedShare, readShareFile } from './share-file.ts'
import { isOfSplit, nextSharePath, positionOf, sharePaths, sharesFolder } from './share-paths.ts'

export interface StoredShare {
  readonly path: string
  readonly createdAt: string
  readonly publicKey: Uint8Array
  readonly share: Share
  readonly publicShards: ReadonlyMap<NodeId, PublicShard>
}

/** @throws BatonError CONFIG_INVALID */
export function openShare(path: string, node: NodeId, passphraseFile: string | null): StoredShare {
  return parseShare(new KeyFile({ keyFile: path, passphraseFile }).read(), path, node)
}

/** @throws BatonError CONFIG_INVALID */
export function parseShare(text: string, path: string, node: NodeId): StoredShare {
  const file = readShareFile(text, path)
  if (file.node !== node) {
    throw new BatonError('CONFIG_INVALID', `${path} is the share of ${file.node}, and this node is ${node}`, {
      why: 'a host with two shares could sign alone',
      remedy: `delete it from this host, and use the share of ${node}`,
    })
  }
  const publicShards = new Map(file.holders.map(({ node, ...values }, at) => [node, { index: at + 1, ...values }]))
  try {
    return { path, createdAt: file.createdAt, publicKey: publicKeyOf(file), share: shareOf(file), publicShards }
  } catch {
    throw damagedShare(path)
  }
}

/**
 * Sorts shares by the order in which they were added to this node. The date of a split comes from the clock of an
 * offline machine, and orders only the shares of version 0.4.0, which refused to add one with an earlier date.
 */
export function newestFirst(a: StoredShare, b: StoredShare): number {
  return positionOf(b.path) - positionOf(a.path) || b.createdAt.localeCompare(a.createdAt)
}

/**
 * Makes this share the newest of the node, also if the node has it already.
 * @throws BatonError CONFIG_INVALID, STORAGE_FAILED
 */
export function storeShare(dataFolder: string, split: string, text: string, passphraseFile: string | null): void {
  const same = sharePaths(dataFolder).filter((path) => isOfSplit(path, split))
  storeSecret(dataFolder, nextSharePath(dataFolder, split), text, passphraseFile)
  for (const path of same) rmSync(path, { force: true })
}

/** @throws BatonError CONFIG_INVALID, STORAGE_FAILED */
export function storeSecret(dataFolder: string, path: string, text: string, passphraseFile: string | null): void {
  for (const folder of [dataFolder, sharesFolder(dataFolder)])
    if (makeFolder(folder, 0o700)) giveToOwnerOfFolder(folder)
  new KeyFile({ keyFile: path, passphraseFile }).write(text)
  giveToOwnerOfFolder(path)
}

export function deleteShare({ path }: StoredShare): void {
  rmSync(path, { force: true })
}
