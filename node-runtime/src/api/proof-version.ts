/** LE52: a reader gets no proof that it cannot verify. It would take that proof for a lie. */
import { BatonError } from '@baton/shared/base/errors'
import type { QueryAnswer } from '@baton/shared/core/chain/proofs/queries'
import { versionOf } from '@baton/shared/core/chain/proofs/state-proof'

/** The newest version of proofs that a reader knows. `unnamed`: it has named none, and need not want a proof. */
export type KnownProofs = number | 'unnamed'

/** @throws BatonError PROTOCOL_VERSION, which no client retries */
export function answerFor(known: KnownProofs, answer: QueryAnswer): QueryAnswer & { readonly unproven?: string } {
  const { proof, reads, ...rest } = answer
  const needed = versionOf([...(proof ? [proof] : []), ...(reads?.entries ?? [])])
  if (needed <= (known === 'unnamed' ? 1 : known)) return answer
  const why = `the proof of this answer has version ${needed}, because the state has grown`
  if (known === 'unnamed') {
    return { ...rest, proof: null, unproven: `${why}: upgrade your verifier, and ask with proofVersion=${needed}` }
  }
  throw new BatonError('PROTOCOL_VERSION', `upgrade this client: ${why}, and the client knows only version ${known}`, {
    remedy: `upgrade the client library or the command; over HTTP, ask with proofVersion=${needed}`,
    details: { proofVersion: needed },
  })
}
