/** Verifies every statement in a view of the cluster's registry before the node uses it. */

import type { Log } from '@baton/shared/base/log'
import { verifyReshape, verifySyncSet } from '@baton/shared/core/node/inbox/sync-set'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import type { KnownSyncSet, RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Trust } from '@baton/shared/trust/authority-keys'
import type { Credentials } from '../../chain/verification/credentials.ts'
import { runStatementChecks } from '../../chain/verification/statement-checks.ts'

export interface RegistryViewsPorts {
  readonly genesis: Trust
  readonly credentials: Credentials
  readonly enqueue: (input: NodeInput) => void
  /** Called with the nodes of the cluster, at every change. */
  readonly onClusterNodes: (nodes: RegistryView['members']) => Promise<void>
  readonly log: Log
  /** Where the views come from, for the log. */
  readonly shownBy: string
}

export class RegistryViews {
  readonly #ports: RegistryViewsPorts
  /** The last view whose grant did not verify: the notices that announce another key may come after it (ID1). */
  #unverified: RegistryView | null = null
  /** The verified statement of the last view. Most views repeat it. */
  #recorded: RecordedReshape | null = null
  #syncSet: KnownSyncSet | null = null

  constructor(ports: RegistryViewsPorts) {
    this.#ports = ports
  }

  async learn(view: RegistryView): Promise<void> {
    await this.learnGrant(view)
    const reshape = await this.recordedIn(view)
    const syncSet = await this.#syncSetIn(view)
    const verified = { ...(reshape === null ? {} : { reshape }), ...(syncSet === null ? {} : { syncSet }) }
    this.#ports.enqueue({ kind: 'view', view, ...verified })
    await this.#ports.onClusterNodes(view.members)
  }

  async learnGrant(view: RegistryView): Promise<void> {
    const { credentials, enqueue, log, shownBy } = this.#ports
    const verified = await credentials.verify(view.credential)
    this.#unverified = verified.ok ? null : view
    if (verified.ok) enqueue({ kind: 'granted', from: null, grants: [verified.value] })
    else {
      const why = `a grant from ${shownBy} does not verify: ${verified.why}`
      log.error({ event: 'grant-refused', why: verified.why }, why)
    }
  }

  /** The keys that statements are checked against have changed. */
  async learnAgain(): Promise<void> {
    const view = this.#unverified
    this.#unverified = null
    if (view !== null) await this.learn(view)
  }

  async recordedIn({ reshape, syncSet, credential }: RegistryView): Promise<RecordedReshape | null> {
    if (!reshape) return null
    if (this.#recorded?.statement === reshape) return this.#recorded
    const { credentials, genesis, log, shownBy } = this.#ports
    const master = await credentials.verify(credential)
    const recorded = master.ok
      ? await runStatementChecks(genesis, verifyReshape(genesis, master.value.mastership, reshape, syncSet))
      : master
    if (recorded.ok) {
      this.#recorded = recorded.value
      return recorded.value
    }
    const why = `a sync set from ${shownBy} does not verify: ${recorded.why}`
    log.error({ event: 'reshape-refused', why: recorded.why }, why)
    return null
  }

  /** RG4: the sync set as it is shown to peers that do not hear the authority. */
  async #syncSetIn({ recorded, credential }: RegistryView): Promise<KnownSyncSet | null> {
    if (!recorded) return null
    if (this.#syncSet?.statement === recorded) return this.#syncSet
    const { credentials, genesis, log, shownBy } = this.#ports
    const master = await credentials.verify(credential)
    const known = master.ok
      ? await runStatementChecks(genesis, verifySyncSet(genesis, master.value.mastership, recorded))
      : master
    if (known.ok) {
      this.#syncSet = known.value
      return known.value
    }
    const why = `a statement about the sync set from ${shownBy} does not verify: ${known.why}`
    log.error({ event: 'sync-set-refused', why: known.why }, why)
    return null
  }
}
