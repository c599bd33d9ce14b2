/**
 * DR5: makes the network whole again, from whatever state it is in. It goes by what the network shows, so it can be repeated, and nothing but its bound
 * ends it.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import type { ClusterFacts, Overview } from '@baton/shared/insight/overview'
import type { Access } from './access.ts'
import { type Part, stepOfKind } from './format.ts'
import { runHostCommand } from './host-commands.ts'
import type { Journal } from './journal.ts'
import { isOfDrill, masterOf, mayStayAway } from './plan.ts'
import { isSpread, lacksOf } from './redundancy.ts'
import { Arrival, factsOf, lookUntil, missingNow } from './watch.ts'

const START_ATTEMPTS = 3
const START_PAUSE_MS = 2_000
const LOOK_MS = 1_000
/** A node that was stopped a moment ago still counts as heard, so one good look is not enough. */
const WHOLE_LOOKS = 3
/** A master keeps the standby that its grant has announced (EL7), so the master of before may run and never come back into the sync set. */
const PASSED_OVER_MS = 15_000

export class WayBack {
  readonly #access: Access
  readonly #journal: Journal
  readonly #tell: (missing: readonly string[]) => void
  readonly #until: number
  /** Since when the master of before runs outside the sync set. */
  readonly #passedOver = new Map<Part, number>()
  /** The masters that the last look has shown at another site than before the drill. */
  #away: NodeId[] = []

  /** @param tell gets what the return waits for, after each look */
  constructor(access: Access, journal: Journal, tell: (missing: readonly string[]) => void) {
    this.#access = access
    this.#journal = journal
    this.#tell = tell
    this.#until = performance.now() + journal.plan.bounds.returnMs
  }

  /** Ends with the step `whole` or `not-whole`. */
  async go(): Promise<void> {
    const journal = this.#journal
    journal.note({ kind: 'returning' })
    if (stepOfKind(journal.steps, 'stopping') !== undefined) await this.#startHosts()
    for (let good = 0; ; await sleep(LOOK_MS)) {
      const missing = await missingNow(this.#access, (overview) => this.#advance(overview))
      good = missing.length === 0 ? good + 1 : 0
      if (good === WHOLE_LOOKS)
        return journal.note({ kind: 'whole', ...(this.#away.length > 0 && { nodes: this.#away }) })
      if (good > 0) continue
      if (performance.now() > this.#until) return journal.note({ kind: 'not-whole', detail: missing.join(' ') })
      this.#tell(missing)
    }
  }

  /** If the command fails, somebody can still start the hosts while the return waits. */
  async #startHosts(): Promise<void> {
    for (let attempt = 1; attempt <= START_ATTEMPTS && performance.now() < this.#until; attempt++) {
      const telling = setInterval(this.#tell, LOOK_MS, ['The start command has not ended yet.'])
      const { ok, said } = await runHostCommand('start', this.#journal, { forMs: this.#until - performance.now() })
      clearInterval(telling)
      if (ok) return this.#journal.note({ kind: 'started' })
      this.#journal.note({ kind: 'start-failed', detail: said })
      await sleep(START_PAUSE_MS)
    }
  }

  /** Returns the masters that can return, one after the other, and says what is missing. */
  async #advance(overview: Overview): Promise<readonly string[]> {
    const { plan } = this.#journal
    const missing = [...lacksOf(overview, plan)]
    this.#away = plan.parts.flatMap((part) => {
      const master = masterOf(factsOf(overview, part))
      return master === undefined || master.site === part.home.site ? [] : master.node
    })
    for (const part of plan.parts) {
      const ofPart = await this.#advancePart(part, factsOf(overview, part)).catch(
        (error: unknown) => `${part.cluster} cannot return yet: ${messageOf(error)}.`,
      )
      if (ofPart !== null) missing.push(ofPart)
    }
    return missing
  }

  /** Null: the cluster is as it was. @throws BatonError of the arbiter */
  async #advancePart(part: Part, facts: ClusterFacts): Promise<string | null> {
    const { plan } = this.#journal
    const { cluster, switchover, version } = facts
    const isOurs = isOfDrill(facts, plan)
    if (switchover?.due) return `A switchover of ${cluster} is under way.`
    const [master, target] = [masterOf(facts)?.node, this.#targetOf(part, facts)]
    if (master === undefined || target === undefined) return `${part.home.node} is not in the sync set yet.`
    if (master !== target) {
      if (switchover !== null && !isOurs) return `Another operator has planned a switchover of ${cluster}.`
      return this.#switchBack(part, master, target)
    }
    if (isOurs && version !== null) await this.#access.cancelSwitchover(plan, part, version)
    return part.isSpread && !isSpread(facts) ? `${cluster} has no standby at another site yet.` : null
  }

  /** The master of before. If another node has taken its place in the sync set: one of its site, or else the present master, if that may stay. */
  #targetOf(part: Part, { nodes }: ClusterFacts): NodeId | undefined {
    const { home } = part
    const syncSet = nodes.filter(({ role }) => role === 'master' || role === 'standby')
    if (syncSet.some(({ node }) => node === home.node)) return home.node
    if (!nodes.some(({ node, up }) => node === home.node && up)) this.#passedOver.delete(part)
    else if (!this.#passedOver.has(part)) this.#passedOver.set(part, performance.now())
    const waitedMs = performance.now() - (this.#passedOver.get(part) ?? Number.POSITIVE_INFINITY)
    if (waitedMs < PASSED_OVER_MS) return undefined
    const there = syncSet.filter(({ site }) => site === home.site)
    // A node at a third site that is no standby keeps nobody out of the sync set.
    const placed = this.#journal.plan.nodes.filter(({ node }) => syncSet.some((one) => one.node === node))
    const staying = syncSet.filter(({ node, role }) => role === 'master' && mayStayAway(placed, part, node))
    return (there.find(({ role }) => role === 'master') ?? there[0] ?? staying[0])?.node
  }

  async #switchBack(part: Part, from: NodeId, to: NodeId): Promise<string | null> {
    const { plan } = this.#journal
    // A refusal is an event, and the settle time would cause one at each look.
    await this.#access.switchover(plan, part, to, { dryRun: true })
    const began = performance.now()
    await this.#access.switchover(plan, part, to)
    const arrival = new Arrival(part, from, (node) => this.#access.statusOf(node, this.#journal.beginning.addresses))
    const missing = await lookUntil(this.#access, (seen) => arrival.missing(seen), { forMs: plan.bounds.switchMs })
    if (missing.length > 0) return missing.join(' ')
    const ms = Math.round(performance.now() - began)
    this.#journal.note({ kind: 'returned', cluster: part.cluster, nodes: [arrival.master!.node], ms })
    return null
  }
}
