/**
 * Limits what a process can get signed that Baton knows only by its address. A vote for another chain could count there, and one for a far height would
 * silence the validator until that height (SG1).
 */
import { HEIGHTS_AHEAD } from '@baton/shared/core/mastership/signer/sign-gate'
import type { SignAsk } from '../privval.ts'

export interface ScreenPorts {
  readonly chain: string
  readonly knownHeight: () => number
  readonly readHeight: () => Promise<number>
}

/** Why the request is not signed; null when the cluster may decide it. */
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
