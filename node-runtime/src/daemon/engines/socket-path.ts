/** Where a node and the engine that it starts talk to each other. Whoever can use that socket can ask for signatures, or write the engine's log. */
import { createHash } from 'node:crypto'
import { existsSync, lstatSync, realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import { makeFolder } from '../../platform/files/make-folder.ts'

/** Longer paths do not fit into the address of a socket. */
const SOCKET_PATH_BYTES = 100

type SocketFile = 'signer.sock' | 'engine.sock'

/** The same for the node and for a command, also if only one of them reaches the folder by a symbolic link. */
export function socketPath(dataFolder: string, file: SocketFile, temporary = tmpdir()): string {
  const real = realFolder(dataFolder)
  const path = join(real, file)
  if (Buffer.byteLength(path) <= SOCKET_PATH_BYTES) return path
  return join(temporary, `baton-${createHash('sha256').update(real).digest('hex').slice(0, 24)}`, file)
}

/** Creates the folder of the socket if necessary. @throws BatonError CONFIG_INVALID when other users can reach it */
export function preparedSocketPath(dataFolder: string, file: SocketFile, temporary = tmpdir()): string {
  const path = socketPath(dataFolder, file, temporary)
  const folder = dirname(path)
  if (folder === realFolder(dataFolder)) return path
  makeFolder(folder, 0o700)
  const { uid, mode } = lstatSync(folder)
  if (uid === process.getuid?.() && (mode & 0o077) === 0) return path
  throw new BatonError('CONFIG_INVALID', `other users can reach ${folder}, which is for the socket of the engine`, {
    remedy: 'delete it, or give the node a data folder with a shorter path',
  })
}

function realFolder(folder: string): string {
  return existsSync(folder) ? realpathSync(folder) : folder
}
