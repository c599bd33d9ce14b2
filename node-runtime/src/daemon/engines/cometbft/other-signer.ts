/**
 * SG3: takes over from a signer that Baton cannot stop itself: Horcrux, tmkms, or a validator on another host. The
 * operator supplies a copy of that signer's sign state.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { comparePlaces } from '@baton/shared/core/mastership/signer/sign-rules'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { openShare } from '../shares/share-folder.ts'
import { sharePaths } from '../shares/share-paths.ts'
import { rpcOf, stateIn } from './home.ts'
import { addressOf, readValidatorKey } from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'
import { refusal } from './refusal.ts'
import { roundTimeIn } from './round-time.ts'
import { waitUntilCaughtUp } from './running-validator.ts'
import { chainSignedIn } from './sign-bytes.ts'

const POLL_MS = 100
/**
 * How many blocks must lack the old signer's vote. One is not enough, because the last block's commit may still get
 * more votes.
 */
const BLOCKS_WITHOUT_VOTE = 2
/**
 * How long the chain must be without a new block to count as stalled. A height needs a second round when the stopped
 * validator is the proposer.
 */
const STALLED_AFTER = { rounds: 2, msMin: 10_000 } as const
const COPY_AGAIN = 'stop the old signer on all its hosts, and only then copy its sign state'

/**
 * The address of the validator whose key or share this node has.
 * @throws BatonError CONFIG_INVALID
 */
export function ownAddress({ node, dataFolder, engine }: NodeConfig & { readonly engine: CometbftConfig }): string {
  const [share] = sharePaths(dataFolder)
  if (share === undefined) return readValidatorKey(new KeyFile(engine)).address
  return addressOf(openShare(share, node, engine.passphraseFile).publicKey)
}

/**
 * The highest height, round and step in these sign state files. There may be several: each Horcrux cosigner has two.
 * @throws BatonError BAD_REQUEST, CONFIG_INVALID
 */
export function signedInFiles(files: readonly string[], chain: string | null = null): SignPlace {
  const last = files
    .map((file) => placeIn(file, chain))
    .toSorted(comparePlaces)
    .at(-1)!
  if (last.height > 0) return last
  throw refusal(`${files.join(', ')}: the sign state names no vote`, 'name the file that the old signer has written')
}

/**
 * Reads the last height, round and step from one sign state file. CometBFT and Horcrux count steps from 1 and store the
 * signed bytes; tmkms counts from 0. A file without signed bytes is read as that of tmkms: if that is wrong, the result
 * is a later step, which is safe.
 */
function placeIn(file: string, chain: string | null): SignPlace {
  const { height, round, step, signbytes } = stateIn(file)
  const signedIn = signbytes ? chainSignedIn(Buffer.from(signbytes, 'hex')) : null
  if (chain !== null && signedIn !== null && signedIn !== chain)
    throw refusal(`${file} has a vote in the chain ${signedIn}`, `name the sign state for ${chain}`)
  return { height, round, step: SIGN_STEPS[signbytes ? step - 1 : step] ?? 'precommit' }
}

/**
 * Waits until the chain has decided every height that the old signer may have signed, because the copy of its sign
 * state may lack the last signatures. Only if the chain has stalled does the cluster rely on the copy alone.
 * @throws BatonError BAD_REQUEST if the chain contradicts the copy
 */
export async function waitOutOldSigner(engine: CometbftConfig, address: string, place: SignPlace): Promise<void> {
  const url = rpcOf(engine)
  const stalledMs = Math.max(STALLED_AFTER.msMin, STALLED_AFTER.rounds * roundTimeIn(engine.home).firstMs)
  // Count from the higher of two heights: the copy may be outdated, and the chain may lack the signer's last votes.
  let startHeight: number | undefined
  for (let seen = { height: -1, at: 0 }; ; await sleep(POLL_MS)) {
    const inChain = await waitUntilCaughtUp(url, address, () => place.height)
    if (inChain === null) {
      const remedy = 'wait until baton status shows no engine-behind, and check that the sign state is for this chain'
      throw refusal(`the daemon at ${url} does not show the height ${place.height} of the sign state`, remedy)
    }
    const { height, signed } = inChain
    if (signed > place.height)
      throw refusal(`the validator has signed height ${signed}, and the sign state ends at ${place.height}`, COPY_AGAIN)
    startHeight ??= Math.max(place.height, height)
    if (height >= startHeight + BLOCKS_WITHOUT_VOTE) return
    if (height > seen.height) seen = { height, at: performance.now() }
    else if (performance.now() - seen.at >= stalledMs) return
  }
}
