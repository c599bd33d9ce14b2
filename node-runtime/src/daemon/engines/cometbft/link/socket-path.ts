/** Where a CometBFT process that Baton starts listens for its signer. Whoever can listen there can ask for signatures. */
import { createHash } from 'node:crypto'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { makeFolder } from '../../../../platform/files/make-folder.ts'

/** Longer paths do not fit into the address of a socket. */
const SOCKET_PATH_BYTES = 100
const FILE = 'signer.sock'

/** The same for the node and for a command, also if only one of them reaches the folder by a symbolic link. */
export function socketPath(dataFolder: string, temporary = tmpdir()): string {
  const real = realFolder(dataFolder)
  const path = join(real, FILE)
  if (Buffer.byteLength(path) <= SOCKET_PATH_BYTES) return path
  return join(temporary, `baton-${createHash('sha256').update(real).digest('hex').slice(0, 24)}`, FILE)
}

/** Creates the folder of the socket if necessary. @throws BatonError CONFIG_INVALID when other users can reach it */
export function preparedSocketPath(dataFolder: string, temporary = tmpdir()): string {
  const path = socketPath(dataFolder, temporary)
  const folder = dirname(path)
  if (folder === realFolder(dataFolder)) return path
  makeFolder(folder, 0o700)
  const { uid, mode } = lstatSync(folder)
  if (uid === process.getuid?.() && (mode & 0o077) === 0) return path
  throw new BatonError('CONFIG_INVALID', `other users can reach ${folder}, which is for the socket of the signer`, {
    remedy: 'delete it, or give the node a data folder with a shorter path',
  })
}

function realFolder(folder: string): string {
  return existsSync(folder) ? realpathSync(folder) : folder
}
