/** Where a CometBFT process that Baton starts listens for its signer. Whoever can listen there can ask for signatures. */
import { createHash } from 'node:crypto'
import { lstatSync, mkdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BatonError } from '@baton/shared/errors'

/** Longer paths do not fit into the address of a socket. */
const SOCKET_PATH_BYTES = 100

/** Creates the folder of the socket if necessary. @throws BatonError CONFIG_INVALID when other users can reach it */
export function socketPath(dataFolder: string, temporary = tmpdir()): string {
  const path = join(dataFolder, 'signer.sock')
  if (Buffer.byteLength(path) <= SOCKET_PATH_BYTES) return path
  const folder = join(temporary, `baton-${createHash('sha256').update(dataFolder).digest('hex').slice(0, 24)}`)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const { uid, mode } = lstatSync(folder)
  if (uid === process.getuid?.() && (mode & 0o077) === 0) return join(folder, 'signer.sock')
  throw new BatonError('CONFIG_INVALID', `other users can reach ${folder}, which is for the socket of the signer`, {
    remedy: 'delete it, or give the node a data folder with a shorter path',
  })
}
