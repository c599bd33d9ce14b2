/** SG3: takes over from a signer that Baton cannot stop: Horcrux, tmkms, or a validator on another host. An operator brings its sign state. */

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
import { whenInStep } from './running-validator.ts'
import { chainSignedIn } from './sign-bytes.ts'

const LOOK_MS = 100
/** The commit of the last block may still lack a vote, so one block does not show that a signer is off. */
const BLOCKS_WITHOUT_VOTE = 2
/** A height takes a second round when it is the turn of the stopped validator to propose. */
const STALLED_AFTER = { rounds: 2, msMin: 10_000 } as const
const COPY_AGAIN = 'stop the old signer on all its hosts, and only then copy its sign state'

/** Of the validator for which a node has the key, or a share of it. @throws BatonError CONFIG_INVALID */
export function ownAddress({ node, dataFolder, engine }: NodeConfig & { readonly engine: CometbftConfig }): string {
  const [share] = sharePaths(dataFolder)
  if (share === undefined) return readValidatorKey(new KeyFile(engine)).address
  return addressOf(openShare(share, node, engine.passphraseFile).publicKey)
}

/** The highest place in these files: each cosigner of Horcrux has two. @throws BatonError BAD_REQUEST, CONFIG_INVALID */
export function signedInFiles(files: readonly string[], chain: string | null = null): SignPlace {
  const last = files
    .map((file) => placeIn(file, chain))
    .toSorted(comparePlaces)
    .at(-1)!
  if (last.height > 0) return last
  throw refusal(`${files.join(', ')}: the sign state names no vote`, 'name the file that the old signer has written')
}

/**
 * CometBFT and Horcrux count the steps from 1, and store the signed bytes. tmkms counts from 0. A file without the bytes is read as that of tmkms, which
 * errs to the later step.
 */
function placeIn(file: string, chain: string | null): SignPlace {
  const { height, round, step, signbytes } = stateIn(file)
  const signedIn = signbytes ? chainSignedIn(Buffer.from(signbytes, 'hex')) : null
  if (chain !== null && signedIn !== null && signedIn !== chain)
    throw refusal(`${file} has a vote in the chain ${signedIn}`, `name the sign state for ${chain}`)
  return { height, round, step: SIGN_STEPS[signbytes ? step - 1 : step] ?? 'precommit' }
}

/**
 * A copy of a sign state may lack the last signatures. They do not matter once the chain has decided their heights, so this waits for that. Only in a
 * chain that has stalled does the cluster rely on the copy alone.
 * @throws BatonError BAD_REQUEST when the chain contradicts the copy
 */
export async function outwaitSigner(engine: CometbftConfig, address: string, place: SignPlace): Promise<void> {
  const url = rpcOf(engine)
  const stalledMs = Math.max(STALLED_AFTER.msMin, STALLED_AFTER.rounds * roundTimeIn(engine.home).firstMs)
  // The copy may be old, and the last votes of its signer may be missing in the blocks.
  let first: number | undefined
  for (let seen = { height: -1, at: 0 }; ; await sleep(LOOK_MS)) {
    const inChain = await whenInStep(url, address, () => place.height)
    if (inChain === null) {
      const remedy = 'wait until baton status shows no engine-behind, and check that the sign state is for this chain'
      throw refusal(`the daemon at ${url} does not show the height ${place.height} of the sign state`, remedy)
    }
    const { height, signed } = inChain
    if (signed > place.height)
      throw refusal(`the validator has signed height ${signed}, and the sign state ends at ${place.height}`, COPY_AGAIN)
    first ??= Math.max(place.height, height)
    if (height >= first + BLOCKS_WITHOUT_VOTE) return
    if (height > seen.height) seen = { height, at: performance.now() }
    else if (performance.now() - seen.at >= stalledMs) return
  }
}
