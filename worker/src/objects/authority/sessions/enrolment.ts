/** ID3: records which node has joined with which token. Check and count happen in one transaction. Repeats by the same key are idempotent. */

import type { Clock } from '@baton/shared/base/clock'
import type { NodeId, PublicKey, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { CertificateChain } from '@baton/shared/trust/certificate-chain'
import type { Revocations } from '@baton/shared/trust/notices'
import type { EventLog } from '../../../adapters/event-log.ts'
import type { Sql } from '../../../adapters/sql.ts'
import type { IdentityEvent } from './identity-events.ts'

export const TOKEN_TABLE = [
  `CREATE TABLE token_uses (
    token TEXT NOT NULL, node TEXT NOT NULL, key TEXT NOT NULL, at INTEGER NOT NULL, PRIMARY KEY (token, node, key)
  ) WITHOUT ROWID`,
  `CREATE TRIGGER token_uses_stay BEFORE DELETE ON token_uses BEGIN SELECT RAISE(ABORT, 'ID3: never deleted'); END`,
]

export interface Enrolled {
  /** Null when the owner has signed the certificate directly. */
  readonly usesLeft: number | null
}

/** A type and not an interface, because only types fit the rows of `Sql`. */
export type TokenUse = {
  readonly token: string
  readonly node: NodeId
  readonly key: PublicKey
  readonly at: UnixMs
}

export class Enrolment {
  readonly #sql: Sql
  readonly #clock: Clock
  readonly #events: EventLog
  readonly #revocations: Pick<Revocations, 'of'>

  constructor(sql: Sql, clock: Clock, events: EventLog, revocations: Pick<Revocations, 'of'>) {
    this.#revocations = revocations
    this.#sql = sql
    this.#clock = clock
    this.#events = events
  }

  /** Whether this node has used its join token. Always true for a certificate that the owner signed directly. */
  has({ token, certificate }: CertificateChain): boolean {
    return token === null || this.#used(token.id, certificate.node, certificate.key)
  }

  /** Uses the join token if there is one. Fails with `TOKEN_EXPIRED`, `TOKEN_USED_UP` or `NODE_EXISTS`. */
  enrol({ token, certificate }: CertificateChain, registry: Registry): Result<Enrolled> {
    if (token === null) return success({ usesLeft: null })
    const at = this.#clock.wallNow()
    const { node, key, site } = certificate
    return this.#sql.transaction(() => {
      const uses = this.#sql.all('SELECT node FROM token_uses WHERE token = ?', token.id).length
      if (this.#used(token.id, node, key)) return success({ usesLeft: token.uses - uses })
      if (at >= token.expiresAt) {
        return failure('TOKEN_EXPIRED', `the join token expired at ${isoDate(token.expiresAt)}`)
      }
      const allowed = Math.min(token.uses, LIMITS.tokenUses)
      if (uses >= allowed) return failure('TOKEN_USED_UP', `all ${allowed} uses of the join token are spent`)
      const registered = registry.status === 'absent' ? undefined : registry.nodes.get(node)
      const isRevoked = (other: PublicKey) =>
        (registered?.key === other && registered.revoked === true) ||
        this.#revocations.of({ cluster: token.cluster, key: other }) !== null
      const others = this.#otherKeysOf(node, key, registered?.key)
      // Only the owner gives a name to another host: by a revocation, and by a join token for that name, which no earlier host has had.
      const isReplaced = (other: PublicKey) =>
        token.node === node && isRevoked(other) && !this.#used(token.id, node, other)
      if (!others.every(isReplaced)) {
        return failure('NODE_EXISTS', `the cluster already has a node ${node} with another key`)
      }
      if (registry.status !== 'absent' && registry.nodes.size >= LIMITS.nodesPerCluster && !registry.nodes.has(node)) {
        return failure(
          'NODE_EXISTS',
          `the cluster already has ${LIMITS.nodesPerCluster} nodes, which is the maximum, and revoked ones count: let the owner give this host the name of an earlier node (baton node replace)`,
        )
      }
      this.#sql.run('INSERT INTO token_uses (token, node, key, at) VALUES (?, ?, ?, ?)', token.id, node, key, at)
      const why = `use ${uses + 1} of ${allowed} of join token ${token.id}`
      const event: IdentityEvent = {
        event: 'joined',
        who: node,
        why,
        code: null,
        evidence: { token: token.id, key, site },
      }
      this.#events.append(at, event)
      return success({ usesLeft: allowed - uses - 1 })
    })
  }

  /** RG13: the node has used its join token at a registry that is lost. */
  recall({ token, certificate: { node, key } }: CertificateChain): void {
    const query = 'INSERT OR IGNORE INTO token_uses (token, node, key, at) VALUES (?, ?, ?, ?)'
    if (token !== null) this.#sql.run(query, token.id, node, key, this.#clock.wallNow())
  }

  /** The nodes that have joined with a join token, the last one first. */
  uses(): readonly TokenUse[] {
    return this.#sql.all('SELECT token, node, key, at FROM token_uses ORDER BY at DESC, node')
  }

  #used(token: string, node: NodeId, key: PublicKey): boolean {
    const query = 'SELECT at FROM token_uses WHERE token = ? AND node = ? AND key = ?'
    return this.#sql.all(query, token, node, key).length > 0
  }

  /** The registered key of this name, and the last one that has joined under it, which may not have started yet. */
  #otherKeysOf(node: NodeId, key: PublicKey, registered: PublicKey | undefined): readonly PublicKey[] {
    if (registered === key) return []
    const query = 'SELECT key FROM token_uses WHERE node = ? AND key <> ? ORDER BY at DESC LIMIT 1'
    const joined = this.#sql.all<{ key: PublicKey }>(query, node, key).map((row) => row.key)
    return registered === undefined ? joined : [registered, ...joined]
  }
}
