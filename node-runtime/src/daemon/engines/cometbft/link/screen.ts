/**
 * Checks the requests of a CometBFT process that Baton reaches over TCP, and so cannot authenticate. A vote for another
 * chain id could be used on that chain, and a vote for a far height would silence the validator until that height
 * (SG1).
 */
import { HEIGHTS_AHEAD } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignAsk } from '../privval.ts'

export interface ScreenPorts {
  readonly chain: string
  readonly knownHeight: () => number
  readonly readHeight: () => Promise<number>
}

/** Why the request must be refused; null if it may go on to the sign gate. */
export async function screen(
  ports: ScreenPorts,
  { chain, request }: Pick<SignAsk, 'chain' | 'request'>,
): Promise<string | null> {
  if (chain !== ports.chain) return `this signer is for the chain ${ports.chain}`
  if (request.height <= ports.knownHeight() + HEIGHTS_AHEAD) return null
  const height = await ports.readHeight().catch(() => null)
  if (height === null) return 'the height of the chain cannot be read'
  return request.height <= height + HEIGHTS_AHEAD ? null : `the chain is only at height ${height}`
}
