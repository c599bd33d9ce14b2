/**
 * Records which node a database belongs to: one row, written when the folder is created. A flipped bit would name another node, so the row has its
 * SHA-256. A program that does not know this table ignores it.
 */
import type { DatabaseSync } from 'node:sqlite'
import { toUtf8 } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { ClusterId, Hash, NetworkId, NodeId } from '@baton/shared/base/ids'

export interface FolderOwner {
  readonly network: NetworkId
  /** Hash of the whole genesis document, because two networks may have the same name. */
  readonly genesis: Hash
  readonly cluster: ClusterId
  readonly node: NodeId
}

export interface OwnedDatabase {
  /** Null: not bound to a node yet. @throws BatonError STORAGE_DAMAGED */
  owner(): FolderOwner | null
  /** On stable storage when it returns. @throws BatonError STORAGE_FULL, STORAGE_FAILED */
  bind(owner: FolderOwner): void
}

const TABLE = `CREATE TABLE IF NOT EXISTS owner (
  only INTEGER PRIMARY KEY CHECK (only = 1), network TEXT NOT NULL, genesis TEXT NOT NULL, cluster TEXT NOT NULL, node TEXT NOT NULL, sum TEXT NOT NULL
) STRICT`

/**
 * @param write runs its work in a transaction that is on stable storage when it returns
 * @param damaged the error for a row that differs from what was written
 */
export function ownerTable(
  database: DatabaseSync,
  write: (work: () => void) => void,
  damaged: (why: string) => Error,
): OwnedDatabase {
  database.exec(TABLE)
  const insert = database.prepare(
    'INSERT INTO owner (only, network, genesis, cluster, node, sum) VALUES (1, ?, ?, ?, ?, ?)',
  )
  return {
    owner: () => readOwner(database, damaged),
    bind: (owner) =>
      write(() => void insert.run(owner.network, owner.genesis, owner.cluster, owner.node, sumOf(owner))),
  }
}

/** Null: not bound to a node yet. @param damaged as for `ownerTable` */
export function readOwner(database: DatabaseSync, damaged: (why: string) => Error): FolderOwner | null {
  if (database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'owner'").get() === undefined) return null
  const select = database.prepare('SELECT network, genesis, cluster, node, sum FROM owner')
  const row = select.get() as (FolderOwner & { readonly sum: string }) | undefined
  if (row === undefined) return null
  const { network, genesis, cluster, node, sum } = row
  const owner = { network, genesis, cluster, node }
  if (sumOf(owner) === sum) return owner
  throw damaged('the row that names its node does not match its checksum')
}

function sumOf({ network, genesis, cluster, node }: FolderOwner): string {
  return sha256(toUtf8([network, genesis, cluster, node].join('\n')))
}
