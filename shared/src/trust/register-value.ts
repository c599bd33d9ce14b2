/**
 * MJ1: verifies a registry that an arbiter node sends, before it is used. It must record exactly the grant that comes
 * with it, which a majority has signed.
 */

import type { Credential } from '../base/ids.ts'
import { type Jws, type NetworkId, sameToken } from '../base/ids.ts'
import { type Failure, failure, type Result, success } from '../base/result.ts'
import type { RegisterValue } from '../core/mastership/arbiter/types.ts'
import type { FoundedRegistry } from '../core/mastership/registry/types.ts'
import { grantOf } from '../core/mastership/registry/view.ts'
import type { GenesisCluster } from '../formats/genesis/genesis.ts'
import { peekGrant } from './credential.ts'

export interface ProvenValue {
  readonly registry: FoundedRegistry
  readonly proof: Jws
}

/**
 * Only the grant is proven. Sync set, bars and orders are as that arbiter node reports them.
 * @param verify verifies a credential against genesis and later owner notices
 */
export async function verifyRegisterValue(
  { network, cluster, founder }: Pick<GenesisCluster, 'cluster' | 'founder'> & { readonly network: NetworkId },
  { registry, proof }: RegisterValue,
  verify: (credential: Credential) => Promise<Result<unknown>>,
): Promise<Result<ProvenValue>> {
  if (registry.status !== 'founded' || proof === null) return invalid('it contains no grant')
  if (registry.network !== network || registry.cluster !== cluster) return invalid('it belongs to another cluster')
  if (registry.founder !== founder) return invalid('its founder is not the one in genesis')
  const { lastGrant } = registry
  if (!sameToken(registry, lastGrant) || registry.master !== lastGrant.node) {
    return invalid('its master does not match its last grant')
  }
  const holder = await verify({ grant: proof, certificate: lastGrant.certificate })
  if (!holder.ok) return holder
  const granted = peekGrant(proof)
  if (!granted.ok) return granted
  const recorded = JSON.stringify(sorted(grantOf(registry, { ...lastGrant, lastClean: undefined })))
  if (JSON.stringify(sorted(granted.value)) !== recorded) {
    return invalid('the arbiter nodes have signed a different grant than it records')
  }
  return success({ registry, proof })
}

function invalid(why: string): Failure {
  return failure('STATEMENT_INVALID', `the registry of this arbiter node is refused: ${why}`)
}

function sorted(grant: object): readonly (readonly [string, unknown])[] {
  return Object.entries(grant)
    .filter(([, value]) => value !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
}
