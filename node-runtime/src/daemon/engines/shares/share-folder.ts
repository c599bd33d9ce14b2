/**
 * Opens and deletes the key shares in a node's data folder. With a passphrase, they are encrypted like the whole key.
 */
import { rmSync } from 'node:fs'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import type { Share } from '@baton/shared/core/mastership/signer/shares/ports'
import { KeyFile } from '../cometbft/key-file.ts'
import { publicKeyOf, shareOf } from './frost.ts'
import { damagedShare, readShareFile } from './share-file.ts'

export interface StoredShare {
  readonly path: string
  readonly createdAt: string
  readonly publicKey: Uint8Array
  readonly share: Share
}

/** @throws BatonError CONFIG_INVALID */
export function openShare(path: string, node: NodeId, passphraseFile: string | null): StoredShare {
  const file = readShareFile(new KeyFile({ keyFile: path, passphraseFile }).read(), path)
  if (file.node !== node) {
    throw new BatonError('CONFIG_INVALID', `${path} is the share of ${file.node}, and this node is ${node}`, {
      why: 'a host with two shares could sign alone',
      remedy: `delete it from this host, and use the share of ${node}`,
    })
  }
  try {
    return { path, createdAt: file.createdAt, publicKey: publicKeyOf(file), share: shareOf(file) }
  } catch {
    throw damagedShare(path)
  }
}

export function deleteShare({ path }: StoredShare): void {
  rmSync(path, { force: true })
}
