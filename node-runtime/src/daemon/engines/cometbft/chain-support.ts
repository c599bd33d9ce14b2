/** Finds what Baton cannot sign for in a chain's daemon, and the settings that put a validator at risk. */
import { createReadStream, existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { BatonError } from '@baton/shared/base/errors'
import type { Home } from './home.ts'

/** A daemon whose program contains one of these texts sends its signer a request that Baton does not serve. */
const UNSERVED = {
  'COMET::RAW_BYTES::SIGN': 'raw bytes (SignRawBytes, as Celestia does), without which its proposals do not spread',
  'json:"non_rp_extension_signature': 'a second vote extension (CometBFT 2), without which it panics',
} as const

/**
 * Searches the daemon's program, because no answer of a daemon lists its requests. A wrapper script hides them.
 * @throws BatonError CONFIG_INVALID
 */
export async function checkRequests(program: string): Promise<void> {
  const inPath = (process.env.PATH ?? '').split(delimiter).map((folder) => join(folder, program))
  const file = (program.includes('/') ? [program] : inPath).find(existsSync)
  let text = ''
  try {
    for await (const piece of createReadStream(file!, { encoding: 'latin1', highWaterMark: 2 ** 20 })) {
      text = text.slice(-100) + piece
      const found = Object.entries(UNSERVED).find(([mark]) => text.includes(mark))
      if (found === undefined) continue
      throw new BatonError('CONFIG_INVALID', `${program} asks its signer to sign ${found[1]}`, {
        why: 'Baton signs only proposals, votes and their extension',
        remedy: 'keep this validator with its present signer',
      })
    }
  } catch (error) {
    // A program may be executable and not readable.
    if (error instanceof BatonError) throw error
  }
}

export const ADAPTIVE_SYNC = 'CometBFT warns that a validator with it can sign twice'
export const LIBP2P =
  'the daemon then ignores persistent_peers and private_peer_ids. List the sentries and the other daemons of the cluster in p2p.libp2p.bootstrap_peers yourself. Baton is not tested with libp2p'

/** @returns a warning for each such setting of the daemon's folder */
export function riskySettings({ configFile, syncsAdaptively, usesLibp2p }: Home): readonly string[] {
  return [
    ...(syncsAdaptively ? [`set blocksync.adaptive_sync = false in ${configFile}: ${ADAPTIVE_SYNC}`] : []),
    ...(usesLibp2p ? [`${configFile} enables p2p.libp2p: ${LIBP2P}`] : []),
  ]
}
