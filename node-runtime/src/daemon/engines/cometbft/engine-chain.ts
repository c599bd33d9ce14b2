/** For commands: which chain a node's CometBFT daemon is set up for, and whether an operator's order fits that chain. */
import { HEIGHTS_AHEAD } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import { chainOf, homeAt, rpcOf } from './home.ts'
import type { CometbftConfig } from './kind.ts'
import { refusal } from './refusal.ts'
import { type ChainStatus, isIndispensable, statusOf } from './rpc.ts'

/**
 * The chain id of the daemon; null if its genesis is missing, or too large to read.
 * @throws BatonError CONFIG_INVALID
 */
export function configuredChain({ remote, home }: CometbftConfig): string | null {
  return remote?.chain ?? chainOf(homeAt(home))
}

/** The status that the daemon reports; null if it does not answer. */
export async function runningChain(engine: CometbftConfig): Promise<ChainStatus | null> {
  try {
    return await statusOf(rpcOf(engine))
  } catch {
    return null
  }
}

/**
 * SG11: refuses a declared height that is far above the chain. The node checks this too, but only when it is master.
 * @throws BatonError BAD_REQUEST
 */
export async function checkReached(engine: CometbftConfig, place: SignPlace | null): Promise<void> {
  const status = place && (await runningChain(engine))
  // A chain without blocks need not begin at 1.
  if (place === null || status === null || status.catchingUp || status.height === 0) return
  if (place.height <= status.height + 1 + HEIGHTS_AHEAD) return
  throw refusal(
    `the chain ${status.chain} is only at height ${status.height}, so the validator cannot have signed ${place.height}`,
    'correct the height. If the daemon of this node lacks blocks, wait until it has them',
  )
}

/**
 * SG3: refuses if the chain needs this validator's vote. After an order without a height, the other validators must
 * decide the next block alone, and the order cannot be taken back.
 * @throws BatonError BAD_REQUEST
 */
export async function checkOthersSuffice(engine: CometbftConfig): Promise<void> {
  const status = await runningChain(engine)
  if (status === null || !(await isIndispensable(rpcOf(engine), status.validator).catch(() => false))) return
  throw refusal(
    `the validator has a third of the power or more, so without its vote the chain would stay at height ${status.height} for good`,
    'start the lost host, or add --signed-up-to: see docs/operate/recovery.md#if-the-chain-needs-the-validator',
  )
}
