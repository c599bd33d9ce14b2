/** RC1, RC2: how clusters acknowledge the recovering epoch of another cluster, and that a recovering master signs nothing. */

import { type ClusterId, compareTokens, formatToken, sameToken, type Token } from '@baton/shared/base/ids'
import type { RegistryInput } from '@baton/shared/core/mastership/registry/messages'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { EpochAck } from '@baton/shared/formats/peer-messages'
import { contentOf } from '../decoded.ts'
import type { Host } from '../host.ts'
import { openCredential } from '../statements.ts'
import { electableWith, isFrozen, isVoid, type Scene } from './scene.ts'

export class Recoveries {
  readonly #scene: Scene

  /** The recoveries whose end the registry has recorded, by cluster and token. A restored registry may have forgotten it (RG8). */
  readonly #ended = new Set<string>()
  /** cluster and token → the clusters whose masters have acknowledged it. */
  readonly #acks = new Map<string, Set<ClusterId>>()
  /** cluster → the horizon that its recovery has determined. */
  readonly #horizons = new Map<ClusterId, { readonly token: Token; readonly height: number }>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** RC1: a horizon needs acknowledgements from a quorum of the voters of the next height, not counting the recovering one. */
  stepped(host: Host, { events, send }: NodeStep): void {
    for (const one of send)
      if (one.kind === 'recovered' && one.by.kind === 'height') this.#endsByHeight(host, one.token)
    for (const event of events) {
      if (event.kind !== 'recovery-horizon' || host.traitor) continue
      const { token, height } = event
      const acked = this.#acks.get(`${host.cluster} ${formatToken(token)}`) ?? new Set()
      // A process that died before it learned that its recovery had ended starts another one. That one has no effect,
      // because the end is recorded (RC3).
      const { registry } = this.#scene.authorities.get(host.cluster)!.state
      const isRecorded = registry.status === 'founded' && registry.recovery === null
      if (!isRecorded) this.#horizons.set(host.cluster, { token, height })
      if (this.#scene.voters.areQuorum(acked, height + 1)) continue
      const what = `${host.node} uses ${height} as horizon with acknowledgements of ${[...acked]}, where ${this.#scene.voters.at(height + 1)} vote`
      this.#scene.breach('RC1 a recovery horizon needs a quorum', what)
    }
  }

  #endsByHeight({ node, cluster, state }: Host, token: Token): void {
    const named = state.chain.tokens.masterships.get(cluster)
    if (named !== undefined && compareTokens(named, token) >= 0) return
    const what = `${node} ends the recovery of ${formatToken(token)} at ${state.chain.tip.height}`
    this.#scene.breach('MB23 a recovery by height ends after a block that names its token', what)
  }

  /** RC2: if recovery ended by height, the cluster never signs anything up to the height after the horizon. */
  signedAt(host: Host, token: Token, height: number): void {
    const horizon = this.#horizons.get(host.cluster)
    if (horizon === undefined || compareTokens(token, horizon.token) < 0) return
    if (height > horizon.height + 1) return
    const what = `${host.node} signs at ${height}, the horizon was ${horizon.height}`
    this.#scene.breach('RC2 a recovering cluster signs nothing', what)
  }

  registryStepped(cluster: ClusterId, before: Registry, input: RegistryInput, after: Registry): void {
    if (before.status !== 'founded' || after.status !== 'founded' || !sameToken(before, after)) return
    if (before.recovery === null || after.recovery !== null) return
    this.#ended.add(`${cluster} ${formatToken(after)}`)
    // RC3: a master that has its predecessor's log, or the word of an operator, may continue from where it is.
    if (input.kind !== 'recovered' || input.by.kind === 'log') this.#horizons.delete(cluster)
  }

  /**
   * RC1: an acknowledged token is known, also after a restart, to every node that could get the next epoch. In a
   * recovering cluster, only the old master itself must know it. The recovering grant says that the log is lost,
   * including acknowledgements sent just before that grant (RG6), and the cluster counts as faulty meanwhile (RC4).
   */
  acknowledges(host: Host, { cluster, token }: EpochAck): void {
    const { registry } = this.#scene.authorities.get(host.cluster)!.state
    const { role, token: own } = host.state.guard
    const isRecorded = registry.status === 'founded' && registry.recovery !== null && compareTokens(own, registry) === 0
    // RG8: a registry from a backup may have forgotten the end of the recovery.
    const recovers = isRecorded && (!isFrozen(registry) || host.state.recovery !== null)
    // A master that has stepped down meanwhile sent this under its earlier token.
    if (recovers && role.kind === 'leading') {
      const what = `${host.node} acknowledges ${formatToken(token)} of ${cluster} while it is recovering itself`
      this.#scene.breach('RC1 a recovering cluster acknowledges nothing', what)
    }
    this.acknowledged(host, { cluster, token })
    // A master's log ends in an entry of its own token, even if it has stepped down meanwhile.
    const spokeUnder = host.disk.entries.at(-1)?.token ?? own
    const known = isVoid(this.#scene, host.cluster, spokeUnder) ? [host] : electableWith(this.#scene, host)
    const missing = known.filter((other) => !remembers(other, cluster, token))
    if (missing.length === 0) return
    const where = `not on the disk of ${missing.map(({ node }) => node).join(', ')}`
    const what = `${host.node} acknowledges ${formatToken(token)} of ${cluster}, ${where}`
    this.#scene.breach('RC1 acknowledges a recovering epoch only when it is held', what)
  }

  /** Counts acknowledgements of lying clusters too, because the recovering master cannot recognize them. */
  acknowledged(host: Host, { cluster, token }: Pick<EpochAck, 'cluster' | 'token'>): void {
    const key = `${cluster} ${formatToken(token)}`
    this.#acks.set(key, (this.#acks.get(key) ?? new Set()).add(host.cluster))
  }

  /** RC2: until the registry has recorded the end of a recovery, its master signs no vote and no proposal. */
  signed(host: Host, token: Token): void {
    const { registry } = this.#scene.authorities.get(host.cluster)!.state
    if (registry.status !== 'founded' || registry.recovery === null) return
    if (!sameToken(token, registry) || this.#ended.has(`${host.cluster} ${formatToken(token)}`)) return
    this.#scene.breach('RC2 a recovering cluster signs nothing', `${host.node} signs under ${formatToken(token)}`)
  }
}

/** True when the token is in an entry of the log or, after compaction, among the stored masterships. */
function remembers(host: Host, cluster: ClusterId, token: Token): boolean {
  const kept = host.disk.masterships.get(cluster)
  if (kept !== undefined && compareTokens(kept, token) >= 0) return true
  return host.disk.entries.some((entry) => {
    if (entry.kind !== 'token' || !host.hasDurably(entry.index, entry.hash)) return false
    const content = contentOf(entry)
    if (content.kind !== 'token') return false
    const grant = openCredential(content.credential)?.grant
    return grant?.cluster === cluster && compareTokens(grant, token) >= 0
  })
}
