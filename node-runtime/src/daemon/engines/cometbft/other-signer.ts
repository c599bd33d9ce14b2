/**
 * SG3: takes over from a signer that Baton cannot stop itself: Horcrux, tmkms, or a validator on another host. The
 * operator supplies a copy of that signer's sign state.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { BLOCKS_WITHOUT_VOTE, hasRecentVote } from '@baton/shared/core/mastership/signer/sign-gate'
import { comparePlaces, nameOfPlace } from '@baton/shared/core/mastership/signer/sign-rules'
import { SIGN_STEPS, type SignPlace } from '@baton/shared/formats/log/sign-state'
import type { NodeConfig } from '../../../setup/config/types.ts'
import { openShare } from '../shares/share-folder.ts'
import { sharePaths } from '../shares/share-paths.ts'
import { runningChain } from './engine-chain.ts'
import { rpcOf, stateIn } from './home.ts'
import { addressOf, readValidatorKey } from './key.ts'
import { KeyFile } from './key-file.ts'
import type { CometbftConfig } from './kind.ts'
import { refusal } from './refusal.ts'
import { roundTimeIn, stalledAfterMs } from './round-time.ts'
import { signedBy, undecidedVotesOf } from './rpc.ts'
import { waitUntilCaughtUp } from './running-validator.ts'
import { chainSignedIn } from './sign-bytes.ts'

const POLL_MS = 100
const COPY_AGAIN = 'stop the old signer on all its hosts, and only then copy its sign state'

/**
 * The address of the validator whose key or share this node has.
 * @throws BatonError CONFIG_INVALID
 */
export function ownAddress({ node, dataFolder, engine }: NodeConfig & { readonly engine: CometbftConfig }): string {
  if (engine.publicKey !== undefined) return addressOf(engine.publicKey)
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
  const stalledMs = stalledAfterMs(roundTimeIn(engine.home).firstMs)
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
    else if (performance.now() - seen.at >= stalledMs) return checkUndecidedVote(url, address, place, COPY_AGAIN)
  }
}

/**
 * SG12: compares an operator's confirmation with the chain, and waits while that cannot show yet whether another signer
 * runs. It checks nothing if the daemon of this node cannot tell: the master checks again before it signs.
 * @param declared the last signature according to the operator; null for the height that the chain is deciding
 * @param logged returns the last signature in the log of this node
 * @throws BatonError BAD_REQUEST if the chain contradicts the operator
 */
export async function checkNoOtherSigner(
  engine: CometbftConfig,
  declared: SignPlace | null,
  logged: () => SignPlace | null,
): Promise<void> {
  const status = await runningChain(engine)
  if (status === null || status.catchingUp) return
  const [url, stalledMs] = [rpcOf(engine), stalledAfterMs(roundTimeIn(engine.home).firstMs)]
  const remedy = 'find the other signer of this validator, and stop it for good'
  // A signer that has just been stopped may have voted for the next block.
  const limit = declared?.height ?? status.height + 1
  for (let seen = { height: status.height, at: status.date }; ; await sleep(POLL_MS)) {
    const inChain = await signedBy(url, status.validator, status.earliest).catch(() => null)
    if (inChain === null || inChain.signed <= (logged()?.height ?? 0)) break
    if (inChain.signed > limit) {
      const orCorrect = declared === null ? '' : ', or correct --signed-up-to'
      throw refusal(`the validator has signed height ${inChain.signed} without this cluster`, remedy + orCorrect)
    }
    if (inChain.height > seen.height) seen = { height: inChain.height, at: Date.now() }
    if (!hasRecentVote(inChain) || Date.now() - seen.at >= stalledMs) break
  }
  if (declared === null) return
  const known = [declared, logged() ?? declared].toSorted(comparePlaces)[1]!
  await checkUndecidedVote(
    url,
    status.validator,
    known,
    'start the host that has signed it, if you can. Otherwise name at least that round in --signed-up-to. That cannot be undone, and a chain that needs the precommit of that round then stalls for good',
  )
}

/** A stalled chain has no block with the validator's last votes, but the daemon may have received them. */
async function checkUndecidedVote(url: string, address: string, known: SignPlace, remedy: string): Promise<void> {
  const vote = (await undecidedVotesOf(url, address).catch(() => null))?.own ?? null
  if (vote !== null && comparePlaces(vote, known) > 0)
    throw refusal(`the daemon has received ${nameOfPlace(vote)} from this validator`, remedy)
}
