/** RG3: an authority replaces a master that was heard within `masterTtl` only after a question that has stayed unanswered. */

import { type ClusterId, type NodeId, sameToken, type Token } from '@baton/shared/base/ids'
import type { RegistryInput, RegistryStep, Report } from '@baton/shared/core/mastership/registry/messages'
import type { FoundedRegistry, RegistryState } from '@baton/shared/core/mastership/registry/types'
import type { Scene } from './scene.ts'

/** Clocks of machines differ by at most 500 ppm. */
const CLOCK_SLACK_MS = 5

/** A report in which a node says that it is master, or that it hears the master. Times are of the authority's clock. */
interface Sign {
  readonly token: Token
  readonly heardAt: number
  /** From then to the report. */
  readonly ageMs: number
  readonly roundTripMs: number
  /** When the node was first asked after this report. */
  askedAt: number | null
}

export class LivingMasters {
  readonly #scene: Scene
  readonly #signs = new Map<NodeId, Sign>()
  readonly #stranded = new Set<NodeId>()
  /** EL14: the nodes that each node has last called dark. */
  readonly #dark = new Map<NodeId, readonly NodeId[]>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  stepped(cluster: ClusterId, { registry, hearing }: RegistryState, input: RegistryInput, step: RegistryStep): void {
    if (registry.status !== 'founded') return
    const now = this.#scene.authorities.get(cluster)!.clock.now()
    if (input.kind === 'report' && step.rejected === undefined) this.#reported(registry, input.node, input.report, now)
    for (const send of step.send) {
      const sign = send.kind === 'wantReport' ? this.#signs.get(send.node) : undefined
      if (sign !== undefined) sign.askedAt ??= now
    }
    if (input.kind !== 'claim' || !step.write.some(({ kind }) => kind === 'grant')) return
    const { kind } = input.claim.evidence
    // A refused reconnect counts only after the master's session is closed. While the session is open, the master must be silent.
    const died = kind === 'refused' && hearing.sessions.get(registry.master)?.state === 'closed'
    if (died || (kind !== 'silence' && kind !== 'refused')) return
    // SP3: the master has said that it cannot do its job, to the arbiter or to the claimant.
    if (this.#stranded.has(registry.master) || input.claim.comparison?.master !== undefined) return
    // The policy at the time of the claim counts, which may be another than at that of a report (PO1).
    const { masterTtlMs, suspectAfterMs } = registry.policy
    const isDark = registry.syncSet.some((node) => this.#dark.get(node)?.includes(registry.master))
    const answerMs = Math.min(suspectAfterMs / 2, isDark ? 50 : Infinity)
    for (const node of registry.nodes.keys()) {
      const sign = this.#signs.get(node)
      if (sign === undefined || !sameToken(sign.token, registry) || sign.ageMs >= suspectAfterMs) continue
      const answerDueAt = (sign.askedAt ?? Infinity) + answerMs + 2 * sign.roundTripMs
      const endsAt = Math.min(sign.heardAt + masterTtlMs, answerDueAt)
      if (now >= endsAt - CLOCK_SLACK_MS) continue
      const what = `${input.claim.node} is granted on ${kind}, but by the report of ${node}, ${registry.master} was heard ${now - sign.heardAt} ms ago`
      this.#scene.breach('RG3 a master that is heard is not replaced', what)
    }
  }

  /** Only the last report of a node counts: a master may have stalled or resigned since the one before. */
  #reported({ master }: FoundedRegistry, node: NodeId, report: Report, now: number): void {
    const { token, role, stalled, heardMasterMs, roundTripMs = Infinity } = report
    this.#dark.set(node, report.dark ?? [])
    if (report.stranded === true) this.#stranded.add(node)
    else this.#stranded.delete(node)
    const ageMs = node !== master ? heardMasterMs : role === 'master' && !stalled ? 0 : null
    if (ageMs === null) this.#signs.delete(node)
    else this.#signs.set(node, { token, heardAt: now - ageMs, ageMs, roundTripMs, askedAt: null })
  }
}
