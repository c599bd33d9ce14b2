/** Reads the genesis document and checks its shape, keys, duplicates and timings (ID1, ID6). */
import * as z from 'zod'
import { encodeCanonical } from '../../base/codec/cbor.ts'
import * as id from '../../base/id-schemas.ts'
import type { ClusterId, Hash } from '../../base/ids.ts'
import { parseJson } from '../../base/json-text.ts'
import { LIMITS } from '../../base/limits.ts'
import { failure, type Result } from '../../base/result.ts'
import type { HashFunction } from '../../base/step.ts'
import { foundingMembers, type MemberList } from '../members/member-list.ts'
import { repeatedAmong } from '../members/repeated.ts'
import { auditProblem, genesisAuditSchema } from './audit.ts'
import { clusterProblem, genesisClusterSchema, milliseconds } from './cluster.ts'
import type { Genesis, GenesisCluster } from './genesis.ts'
import { SETTINGS } from './setting-names.ts'

/** Strict, because the genesis hash covers the whole document: a field that this version does not know must not be ignored. */
export const genesisSchema = z.strictObject({
  format: z.literal('baton-genesis/1'),
  network: id.networkId,
  createdAt: z.iso.datetime(),
  authorityKeys: z.array(id.publicKey).min(1).max(8),
  application: z.string().min(1).max(64),
  module: id.hash.optional(),
  rules: z.literal([2, 3, 4]).optional(),
  settings: z.partialRecord(z.enum(SETTINGS), z.int().nonnegative()).optional(),
  heartbeatBlockMs: milliseconds,
  clusters: z.array(genesisClusterSchema).min(1).max(LIMITS.clusters),
  preferredSite: id.siteId.optional(),
  audit: genesisAuditSchema.optional(),
})

/** Fails with `GENESIS_INVALID` and the first problems. Never throws. */
export function parseGenesis(text: string): Result<Genesis> {
  const parsed = parseJson(genesisSchema, text, 'GENESIS_INVALID', 'the genesis document')
  if (!parsed.ok) return parsed
  const problem = contradiction(parsed.value)
  return problem === null ? parsed : failure('GENESIS_INVALID', problem)
}

/** Identifies the network: the hash of the document's canonical CBOR. */
export function genesisHash(hash: HashFunction, genesis: Genesis): Hash {
  return hash(encodeCanonical(genesis))
}

/** The list of members before any change (MB1). */
export function membersOfGenesis(hash: HashFunction, genesis: Genesis): MemberList {
  return foundingMembers(genesis, genesisHash(hash, genesis))
}

/** Null when the network has no such cluster. */
export function clusterOf<Cluster extends GenesisCluster>(
  genesis: { readonly clusters: readonly Cluster[] },
  cluster: ClusterId,
): Cluster | null {
  return genesis.clusters.find((candidate) => candidate.cluster === cluster) ?? null
}

function contradiction(genesis: Genesis): string | null {
  const { clusters, authorityKeys } = genesis
  if (genesis.settings !== undefined && genesis.rules === undefined)
    return 'settings of the ledger need "rules": 2 or more'
  if (genesis.settings?.['member-units'] !== undefined && genesis.rules === 2)
    return 'member-units needs "rules": 3 or more'
  if (genesis.module !== undefined && (genesis.rules ?? 1) < 4) return 'a module needs "rules": 4 or more'
  const inCluster = clusters.map(clusterProblem).find((problem) => problem !== null)
  return repeatedAmong(clusters, authorityKeys) ?? inCluster ?? auditProblem(genesis)
}
