/**
 * ID4: a clean grant that contradicts the masters' signed sync set stops the node that gets it, if the node was shown
 * that sync set. The node reports it.
 */

import { compareTokens, formatToken, sameToken } from '@baton/shared/base/ids'
import type { NodeStep } from '@baton/shared/core/node/current-step'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { NodeState } from '@baton/shared/core/node/state'
import type { RecordedReshape } from '@baton/shared/formats/statements/recorded-sync-set'
import type { Mastership, Reshape } from '@baton/shared/formats/statements/types'
import type { Host } from '../host.ts'
import type { Scene } from './scene.ts'

export class StolenGrants {
  readonly #scene: Scene
  /** The newest sync set statement that each node was shown by its authority. */
  readonly #shown = new Map<Host, Reshape>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** A statement that was not on disk when the previous process ended counts as not shown: the node is told again. */
  began(host: Host): void {
    this.#shown.delete(host)
    const { reshape } = host.disk
    if (reshape !== null) this.#shown.set(host, reshape.reshape)
  }

  stepped(host: Host, before: NodeState, input: NodeInput, { state, events }: NodeStep): void {
    const statement = statementIn(input)
    if (statement !== undefined) this.#isShown(host, statement.reshape)
    if (input.kind !== 'granted') return
    for (const { mastership, grant } of input.grants) {
      const { asked } = before.election
      // A node becomes master only by the answer to its own claim (EL5).
      if (mastership.node !== host.node || asked?.nonce !== grant.nonce || !sameToken(asked.token, mastership)) continue
      if (this.#isGranted(host, mastership) || !this.#contradicts(host, before, mastership)) continue
      const about = `${host.node}, outside the signed sync set, was granted ${formatToken(mastership)}`
      if (state.election.role.kind !== 'frozen') {
        this.#scene.breach('ID4 a doubtful grant stops its node', `${about} and is ${state.election.role.kind}`)
      }
      if (!events.some((event) => event.kind === 'grantDoubted')) {
        this.#scene.breach('ID4 a doubtful grant is reported', `${about} and does not report it`)
      }
    }
  }

  /** Arbiter nodes have no authority key that could be stolen (MJ1). */
  #isGranted({ cluster }: Host, { node, ...token }: Mastership): boolean {
    const { arbiter, grants } = this.#scene.authorities.get(cluster)!
    return arbiter !== 'edge' || grants.some((grant) => grant.node === node && sameToken(grant, token))
  }

  /**
   * True when the node's previous token has a sync set statement that excludes it. Recovering grants and grants of
   * another generation (RG8) are not judged.
   */
  #contradicts(host: Host, { election: { own, role } }: NodeState, granted: Mastership): boolean {
    const shown = this.#shown.get(host)
    if (granted.recovering || own === null || shown === undefined || own.node === host.node) return false
    if (role.kind === 'frozen' || role.kind === 'stopped') return false
    if (granted.generation !== own.token.generation || compareTokens(granted, own.token) <= 0) return false
    return sameToken(shown, own.token) && !shown.syncSet.includes(host.node)
  }

  #isShown(host: Host, reshape: Reshape): void {
    const before = this.#shown.get(host)
    if (before !== undefined && (compareTokens(before, reshape) || before.version - reshape.version) >= 0) return
    this.#shown.set(host, reshape)
  }
}

function statementIn(input: NodeInput): RecordedReshape | undefined {
  if (input.kind === 'view' || input.kind === 'claimReply') return input.reshape
  return undefined
}
