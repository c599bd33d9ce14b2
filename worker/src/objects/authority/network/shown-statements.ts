/** RG8: collects what the cluster's nodes and the network's directory know. A restored registry may have forgotten it. */

import { type Credential, sameToken } from '@baton/shared/base/ids'
import { failure } from '@baton/shared/base/result'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import type { ToAuthority } from '@baton/shared/core/mastership/registry/node-requests'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { ListedNode } from '@baton/shared/formats/registry-view'
import type { Grant } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyRecord } from '@baton/shared/trust/registry-memory'
import { nodeKeys, verifyListed, verifyMemory, verifyShown } from '../registry/statements.ts'
import type { EntranceParts } from '../sessions/entrance.ts'
import type { Refusals } from '../sessions/refusals.ts'
import type { Attachment } from '../sessions/sockets.ts'
import type { DirectoryLink } from './directory-link.ts'

export interface ShownParts extends Pick<EntranceParts, 'cluster' | 'sockets' | 'enrolment'> {
  /** Nodes were registered, and some may be revoked. */
  readonly onRecalled: () => void
  readonly refusals: Refusals
  readonly trust: Trust
  readonly directory: DirectoryLink
  readonly registry: () => Registry
  readonly decide: (input: RegistryInput) => void
}

type Open = Extract<Attachment, { phase: 'open' }>

export class ShownStatements {
  readonly #parts: ShownParts
  /** The question to the directory in this restore. */
  #asked: Promise<void> | null = null

  constructor(parts: ShownParts) {
    this.#parts = parts
  }

  /** If the statements cannot be verified, the refusal is recorded and a restore keeps waiting for this node. */
  async shown(socket: WebSocket, open: Open, message: Extract<ToAuthority, { t: 'shown' }>): Promise<void> {
    const { refusals, trust, cluster, sockets, registry, decide } = this.#parts
    const { id, node } = open
    if (open.shown && message.memory.isStored !== true) {
      const why = 'a node may send `shown` unasked only once, at the start of its session'
      return refusals.frame(open, failure('PEER_UNEXPECTED', why))
    }
    sockets.keep(socket, { ...open, shown: true })
    const credential = message.memory.hearsay ?? message.credential
    const verified = await verifyShown(trust, cluster.cluster, { ...message, credential })
    const memory = await verifyMemory(trust, cluster.cluster, message.memory)
    const record = await verifyRecord(trust, cluster.cluster, memory.view?.record)
    const unknown = namedBy(
      registry(),
      memory.view?.members ?? [],
      verified.ok ? verified.value.grant : null,
      credential,
    )
    const listed = await verifyListed(trust, cluster.cluster, unknown)
    // The last master may have recovered the cluster without the nodes that show their statements now. The directory knows its grant.
    await this.#heardInRestore(registry())
    if (!verified.ok) return refusals.shown(open, verified)
    decide({
      kind: 'shown',
      node,
      session: id,
      ...verified.value,
      memory,
      record,
      vouched: listed.map((one) => one.registered),
    })
    const recalled = listed.filter(({ registered }) => nodeKeys(registry())(registered.node) === registered.key)
    for (const { chain } of recalled) this.#parts.enrolment.recall(chain)
    if (recalled.length > 0) this.#parts.onRecalled()
  }

  /** Fetches the directory's newest table for the sessions and the registry. */
  async askDirectory(): Promise<void> {
    const { directory, sockets } = this.#parts
    if (await directory.poll()) sockets.broadcast({ t: 'masters', table: directory.newest })
    await this.hearDirectory()
  }

  /** Passes on what the known table says of this cluster. */
  async hearDirectory(): Promise<void> {
    const { trust, cluster, directory, registry, decide } = this.#parts
    const grant = await directory.grantOf(trust, cluster.cluster)
    if (grant !== null && differs(registry(), grant)) decide({ kind: 'directoryKnows', grant })
  }

  /** When a restore has begun, the directory is asked first. */
  settled(registry: Registry): void {
    void this.#heardInRestore(registry)
  }

  #heardInRestore(registry: Registry): Promise<void> | null {
    const restores = registry.status !== 'absent' && registry.restore !== null
    this.#asked = restores ? (this.#asked ?? this.askDirectory()) : null
    return this.#asked
  }
}

/** Never resolves (RFC 6761). The node's first session replaces it. */
const NO_ADDRESS = 'unknown.invalid:1'

/** RG13: the nodes that the registry lacks. It needs the master also from a node that has stored no view: its certificate comes with the grant. */
function namedBy(
  registry: Registry,
  listed: readonly ListedNode[],
  grant: Grant | null,
  credential: Credential | null,
) {
  const unknown = listed.filter(({ node }) => nodeKeys(registry)(node) === undefined)
  if (grant === null || credential === null || nodeKeys(registry)(grant.node) !== undefined) return unknown
  const said = { peerAddress: NO_ADDRESS, apiAddress: NO_ADDRESS, priority: 0, noFailover: false }
  const master = { ...said, node: grant.node, certificate: credential.certificate }
  return unknown.some(({ node }) => node === grant.node) ? unknown : [...unknown, master]
}

/** Without a restore, the directory normally repeats what this registry has sent to it. */
function differs(registry: Registry, grant: Grant): boolean {
  if (registry.status !== 'founded' || registry.restore !== null) return true
  return !sameToken(grant, registry.lastGrant) || grant.node !== registry.master
}
