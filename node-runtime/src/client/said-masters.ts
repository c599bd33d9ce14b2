/** Parses the masters reported by nodes (`/v1/masters`) and the control plane (`/v1/networks/…/masters`), and verifies the master table. */

import { BatonError } from '@baton/shared/base/errors'
import * as id from '@baton/shared/base/id-schemas'
import { type Jws, sameToken } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { credential } from '@baton/shared/formats/statements/schemas'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { continuationsSchema } from '@baton/shared/trust/continuation-notice'
import { peekGrant } from '@baton/shared/trust/credential'
import { verifyStatement } from '@baton/shared/trust/statements'
import * as z from 'zod'
import { askChanges } from './ask-changes.ts'
import type { KnownNetwork, SaidMaster } from './known-network.ts'
import { listed, parsed } from './named-nodes.ts'

export interface Said {
  readonly masters: readonly SaidMaster[]
  /** `host:port` of more nodes. */
  readonly addresses: readonly string[]
  /** Notices of owners about keys since genesis (ID1). */
  readonly notices: readonly Jws[]
  /** How many changes of the members the source knows. */
  readonly changes?: number
}

const ofNode = z.object({
  masters: z.array(listed.extend({ credential })).max(LIMITS.clusters),
  nodes: z.array(z.object({ apiAddress: id.address })).max(LIMITS.clusters * LIMITS.nodesPerCluster),
  notices: z.array(id.jws).max(LIMITS.notices).default([]),
  changes: id.count.default(0),
  continuations: continuationsSchema,
})
const noticesOfEdge = z.object({ notices: z.array(id.jws).max(LIMITS.notices) })
const ofEdge = z.object({ table: id.masterTableJws, masters: z.array(listed).max(LIMITS.clusters) })

/** What a node says about the masters. Its notices include its continuations, and the proofs of the changes that `known` lacks. @throws BatonError */
export async function askNode(
  get: (path: string) => Promise<unknown>,
  known: Pick<KnownNetwork, 'changesBeside'>,
): Promise<Said> {
  const { masters, nodes, notices, changes, continuations } = parsed(ofNode, await get('/v1/masters'))
  const after = known.changesBeside(continuations)
  const proofs = changes <= after ? [] : await askChanges(get, after)
  return {
    masters,
    addresses: nodes.map(({ apiAddress }) => apiAddress),
    notices: [...notices, ...proofs, ...continuations],
    changes,
  }
}

/**
 * The authority signs the table as a whole. The addresses of the masters are outside of it, unsigned. Without genesis nothing is verified.
 * @throws BatonError PEER_MALFORMED, STATEMENT_INVALID for a table that no known authority key has signed
 */
export async function saidByEdge(answer: unknown, genesis: Trust | null): Promise<Said> {
  const { table, masters } = parsed(ofEdge, answer)
  if (genesis === null)
    return { masters: masters.map((one) => ({ ...one, credential: null })), addresses: [], notices: [] }
  const verified = await verifyStatement('masterTable', table, genesis.authorityKeys)
  if (!verified.ok)
    throw new BatonError(verified.code, `the master table of the control plane is not valid: ${verified.why}`)
  if (verified.payload.network !== genesis.network) {
    throw new BatonError('STATEMENT_INVALID', `the master table is for network ${verified.payload.network}`)
  }
  const said = verified.payload.masters.flatMap((proof): SaidMaster[] => {
    const grant = peekGrant(proof.grant)
    if (!grant.ok) return []
    const { cluster, generation, epoch, node } = grant.value
    const beside = masters.find((one) => one.cluster === cluster && sameToken(one, grant.value))
    return [{ cluster, generation, epoch, node, apiAddress: beside?.apiAddress ?? null, credential: proof }]
  })
  return { masters: said, addresses: [], notices: [] }
}

/** @throws BatonError PEER_MALFORMED */
export function noticesOf(answer: unknown): readonly Jws[] {
  return parsed(noticesOfEdge, answer).notices
}
