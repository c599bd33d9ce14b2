/** Binds a database to its genesis. Names are never reused (RG8), so a database of another genesis must not be opened. */
import type { ClusterId, Hash } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import { readMeta, writeMeta } from './meta.ts'
import type { Sql } from './sql.ts'

export function claimForGenesis(sql: Sql, genesis: Hash): Result<null> {
  const owner = readMeta(sql, 'genesis')
  if (owner === null) writeMeta(sql, 'genesis', genesis)
  if (owner === null || owner === genesis) return success(null)
  return failure(
    'CONFIG_INVALID',
    `this database belongs to genesis ${owner}, but the configured genesis is ${genesis}`,
  )
}

/** Whether any version has served a request from this database. */
export function isClaimed(sql: Sql): boolean {
  return readMeta(sql, 'genesis') !== null
}

export function clusterOfDatabase(sql: Sql): ClusterId | null {
  return readMeta(sql, 'cluster') as ClusterId | null
}

export function keepCluster(sql: Sql, cluster: ClusterId): void {
  if (readMeta(sql, 'cluster') === null) writeMeta(sql, 'cluster', cluster)
}
