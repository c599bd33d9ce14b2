/** DG2, DG4, EL4: compares the diagnosis with the true faults of a seed, and follows its advice. */

import type { ClusterId, NodeId, UnixMs } from '@baton/shared/base/ids'
import { explain } from '@baton/shared/core/mastership/registry/operators/explain'
import type { Step } from '@baton/shared/formats/remedy'
import { withoutMaster } from '@baton/shared/insight/cluster-outcome'
import { summaryOf } from '@baton/shared/insight/describe-diagnosis'
import { type Diagnosis, diagnose, isWell } from '@baton/shared/insight/diagnosis'
import type { Problem } from '@baton/shared/insight/find-problems'
import { nodesOf } from '@baton/shared/insight/node-state'
import { settle } from '@baton/shared/insight/steps'
import { possibleSuccessors } from '@baton/shared/insight/successors'
import { describeWorld, unsettled } from '../../support/world/checks.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import { Wreck } from '../staying/faults.ts'
import { contradictionIn, lostWarningIn, selfRepairsIn } from './advice.ts'
import { CUTS, drawLayout, FAULTS, intervene, start, strike } from './faults.ts'
import { type View, Views } from './views.ts'

export type Check = 'true' | 'complete' | 'effective' | 'predictive' | 'consistent' | 'warned' | 'self-repairing'

export interface Verdict {
  readonly failure: { readonly check: Check; readonly why: string } | null
  /** The codes of the problems that any view had. */
  readonly reached: ReadonlySet<string>
}

const POLL_MS = 500
/** Until then, the diagnosis excuses missing links, which would hide a false split. */
const STARTED_MS = 5_000
/** By then, silent links have closed, and a missing block counts as a stall. */
const SETTLED_MS = 12_000
/** A node that has been in reach for this long must be heard. */
const HEARD_MS = 2_000
const TAKEOVER_MS = 10_000
/** One for each fault, and one for what a repair has uncovered. */
const ROUNDS_MAX = 4
const OF_SILENT_NODES = ['nobody-heard', 'site-down', 'control-site-down', 'side-lost', 'member-down', 'node-down']

type Diagnosed = View & Diagnosis

export async function judgeSeed(seed: number): Promise<Verdict> {
  const judge = new Judge(seed)
  await judge.run().catch((error) => {
    if (judge.failure === null) throw new Error(`seed ${seed}`, { cause: error })
  })
  return judge
}

class Judge implements Verdict {
  failure: Verdict['failure'] = null
  readonly reached = new Set<string>()
  readonly #random: Random
  /** Apart from `#random`, so that a seed has the same faults with and without an operator. */
  readonly #ofOperator: Random
  readonly #views: Views
  readonly #world: World
  readonly #wreck: Wreck
  readonly #story: string[] = []
  /** Since when the sources of a view reach a process. */
  #inReach = new Map<string, number>()
  #seen: readonly Diagnosed[] = []
  #hadCut = false
  #block = { height: 0, at: 0, afterMs: 0 }

  constructor(seed: number) {
    this.#random = new Random(seed * 16 + 12)
    this.#ofOperator = new Random(seed * 16 + 13)
    const layout = drawLayout(seed, this.#random)
    this.#views = new Views(layout, this.#random.pick(['x', 'outside']))
    this.#world = this.#views.world
    this.#wreck = new Wreck(this.#world)
    const { clusters, nodes, syncReplicas } = layout
    this.#note(`${clusters}x${nodes}, ${syncReplicas} standbys, control plane at ${this.#views.controlPlaneSite}`)
  }

  async run(): Promise<void> {
    const [world, random] = [this.#world, this.#random]
    if (random.chance(0.1)) await this.#checkLateFounder()
    world.run(STARTED_MS)
    world.run(30_000, () => world.watch.voters.tip > 0 && unsettled(world).length === 0)
    if (!(await this.#poll(SETTLED_MS, () => this.#seen.every(isWell))))
      this.#fail(
        'true',
        'a network without faults is not well',
        this.#seen.find((view) => !isWell(view)),
      )
    if (random.chance(0.1)) await this.#checkUnknown()
    const authority = random.pick([...world.authorities.values()])
    const backup = authority.backup()
    if (this.#ofOperator.chance(0.3)) {
      this.#note(intervene(world, this.#ofOperator))
      await this.#poll(3_000)
    }
    const faults = 1 + random.integer(3)
    for (let left = faults; left > 0; left--) {
      const kind = random.pick(FAULTS)
      this.#hadCut ||= CUTS.includes(kind)
      if (kind === 'restoredRegistry') authority.restore(backup)
      const hit =
        kind === 'restoredRegistry'
          ? authority.cluster
          : strike(kind, this.#wreck, random, this.#views.controlPlaneSite)
      this.#note(`${kind} ${hit}`)
      await this.#poll(left === 1 ? SETTLED_MS : random.pick([0, 0, 500, 3_000]))
    }
    if (faults < 3 && random.chance(0.3) && (await this.#checkPredictive())) await this.#poll(SETTLED_MS)
    if (this.#seen.length === 0) {
      // There is no diagnosis until something answers.
      this.#follow({ kind: 'act', act: 'start', on: [random.pick(this.#wreck.hosts).node] })
      await this.#poll(SETTLED_MS)
    }
    for (const view of this.#seen) this.#checkSettled(view)
    await this.#checkSelfRepairs()
    await this.#checkEffective(random.pick(['all nodes', 'everything']))
    await this.#checkPredictive()
  }

  /** A founder starts later than all other nodes. */
  async #checkLateFounder(): Promise<void> {
    const { cluster, founder } = this.#random.pick(this.#world.clusters)
    this.#note(`lateFounder ${founder}`)
    this.#world.kill(founder)
    await this.#poll(SETTLED_MS)
    const lacksMaster = (one: Problem) => one.cluster === cluster && ['no-master', 'master-unknown'].includes(one.code)
    const blind = this.#seen.find(({ problems }) => !problems.some(lacksMaster))
    if (blind !== undefined) this.#fail('complete', `${cluster} has no master, and is not named`, blind)
    await this.#checkEffective('everything')
  }

  /** One authority does not answer for the overview. Unknown is not well, and the nodes make up for it. */
  async #checkUnknown(): Promise<void> {
    const { cluster } = this.#random.pick(this.#world.clusters)
    const { error } = console
    this.#views.unanswering = cluster
    // The Worker logs that.
    console.error = () => {}
    await this.#poll(POLL_MS).finally(() => Object.assign(console, { error }))
    this.#views.unanswering = null
    for (const view of this.#seen) {
      const said = view.problems.map(({ code, subject }) => `${code} ${subject}`).join()
      if (said !== (view.asked.length === 0 ? `cluster-unknown ${cluster}` : ''))
        this.#fail('true', `only the control plane knows nothing of ${cluster}`, view)
    }
  }

  /** Runs the world until `done` holds, and checks every view meanwhile. */
  async #poll(ms: number, done = () => false): Promise<boolean> {
    const world = this.#world
    for (let left = ms; left > 0; left -= POLL_MS) {
      world.run(POLL_MS)
      if (world.watch.breaches.length > 0) throw new Error(world.watch.breaches[0])
      const { tip: height } = world.watch.voters
      if (height > this.#block.height) this.#block = { height, at: world.now, afterMs: world.now - this.#block.at }
      this.#seen = (await this.#views.poll()).map((view) => Object.assign(view, diagnose(view.overview)))
      for (const { problems } of this.#seen) for (const { code } of problems) this.reached.add(code)
      this.#checkTrue()
      for (const view of this.#seen) this.#checkAdvice(view)
      if (done()) return true
    }
    return false
  }

  #checkTrue(): void {
    const [world, before] = [this.#world, this.#inReach]
    this.#inReach = new Map()
    if (this.#views.hasChosenSide && !this.#hadCut) this.#fail('true', 'a side is chosen without a broken link')
    for (const view of this.#seen) {
      const split = view.problems.find(({ code }) => code.startsWith('split'))
      if (split !== undefined && !this.#hadCut) this.#fail('true', `${split.code} without a broken link`, view)
      for (const node of new Set(calledSilent(view))) {
        const host = world.host(node)
        const isLinked = view.asked.some((one) => one === host || world.flows(one, host))
        if (!isLinked && !(view.asksControlPlane && host.session !== null)) continue
        const key = `${view.name} ${node} ${host.life}`
        const since = before.get(key) ?? world.now
        this.#inReach.set(key, since)
        if (world.now - since >= HEARD_MS) this.#fail('true', `${node} runs in reach, and is called silent`, view)
      }
    }
  }

  #checkAdvice(view: Diagnosed): void {
    const [contradiction, lost] = [contradictionIn(view), lostWarningIn(view)]
    if (contradiction !== null) this.#fail('consistent', contradiction, view)
    if (lost !== null) this.#fail('warned', lost, view)
  }

  /** Nobody acts, and each problem that the widest view leaves to Baton must end in its time. */
  async #checkSelfRepairs(): Promise<void> {
    const [{ now }, widest] = [this.#world, () => this.#seen.at(-1)!]
    let open = selfRepairsIn(widest())
    const haveEnded = () => {
      const left = selfRepairsIn(widest())
      open = open.filter(({ name }) => left.some((one) => one.name === name))
      const late = open.find(({ withinMs }) => this.#world.now - now >= withinMs)
      if (late !== undefined) this.#fail('self-repairing', `${late.name} does not end by itself`, widest())
      return open.length === 0
    }
    if (open.length > 0 && (await this.#poll(Number.POSITIVE_INFINITY, haveEnded))) await this.#poll(SETTLED_MS)
  }

  #checkSettled(view: Diagnosed): void {
    const { now, edgeUp } = this.#world
    const { overview, problems, chain, isMerged } = view
    for (const { node } of this.#wreck.hosts.filter(({ alive }) => !alive)) {
      if (nodesOf(overview.clusters).some((one) => one.node === node && one.up))
        this.#fail('complete', `${node} is dead, and is said to run`, view)
      // An evicted node may be switched off.
      const isEvicted = overview.clusters.some(({ nodes }) =>
        nodes.some((one) => one.node === node && one.bar?.evicted),
      )
      if ((isMerged || view.asksControlPlane) && !isEvicted && !calledSilent(view).includes(node))
        this.#fail('complete', `${node} is dead, and is not named`, view)
    }
    for (const { cluster, master, frozen } of isMerged ? overview.clusters : []) {
      const leader = this.#world.masterOf(cluster)?.node
      if (leader !== undefined && leader !== master?.node && !this.#hadCut)
        this.#fail('true', `${leader} leads, and ${master?.node} is called master`, view)
      const isHeard = edgeUp && this.#world.nodesOf(cluster).some(({ alive }) => alive)
      if (isHeard && frozen === null && this.#frozen().some((one) => one.cluster === cluster))
        this.#fail('complete', `the frozen registry of ${cluster} is not named`, view)
    }
    if (!edgeUp && !problems.some(({ code }) => code.startsWith('control-')))
      this.#fail('complete', 'the lost control plane is not named', view)
    const { at, afterMs } = this.#block
    if (chain === 'moves' && now - at >= SETTLED_MS) this.#fail('true', 'a stalled chain is said to move', view)
    if (chain === 'stands' && isMerged && now - at + afterMs < 5_000)
      this.#fail('true', 'a moving chain is said to have stalled', view)
  }

  #frozen() {
    return [...this.#world.authorities.values()].filter((one) => (one.view()?.frozen ?? null) !== null)
  }

  /** @param name of the view that the operator reads, if it answers */
  async #checkEffective(name: string): Promise<void> {
    const read = () => this.#seen.find((view) => view.name === name) ?? this.#seen.at(-1)!
    const toDo = () => summaryOf(read()).toDo ?? []
    const { withinMs: settleMs } = settle(read().overview.clusters) as Extract<Step, { kind: 'wait' }>
    for (let round = 0; !isWell(read()); round++) {
      if (round === ROUNDS_MAX) this.#fail('effective', 'the advice does not make the network well', read())
      const [steps, { height }] = [toDo(), this.#block]
      this.#note(`${read().name}: ${summaryOf(read()).text}`)
      const { hosts } = this.#wreck
      const dead = hosts.filter(({ alive }) => !alive)
      for (const step of steps) this.#follow(step)
      // No view can show a broken link of a dead node, so that fault belongs to the next diagnosis.
      if (dead.some((a) => a.alive && hosts.some((b) => this.#wreck.isBroken(a.node, b.node)))) {
        await this.#poll(SETTLED_MS)
        continue
      }
      const waits = steps.flatMap((step) => (step.kind === 'wait' ? step.withinMs : []))
      const until = this.#world.now + Math.min(settleMs, ...waits)
      if (!(await this.#poll(until - this.#world.now, () => this.#block.height > height)))
        this.#fail('effective', 'the chain does not move after the advice', read())
      const isOver = () => toDo().every(({ kind }) => kind !== 'wait')
      if (waits.length > 0 && !isOver() && !(await this.#poll(until - this.#world.now, isOver)))
        this.#fail('effective', 'a wait does not end in time', read())
      await this.#poll(SETTLED_MS, () => isWell(read()))
    }
  }

  /** Every fault here can be undone, so advice of any other kind is wrong. */
  #follow(step: Step): void {
    if (step.kind === 'wait') return
    const { act, on } = step.kind === 'act' ? step : { act: null, on: [] }
    const all = this.#wreck.hosts.map(({ node }) => node)
    const evicted = this.#wreck.hosts.find(
      ({ alive, cluster, node }) => !alive && this.#world.authorities.get(cluster)!.view()?.bars.includes(node),
    )
    const [, operation, node] = step.kind === 'run' ? step.command.split(' ') : []
    if (step.kind === 'run' && (operation === 'resume' || operation === 'clear')) {
      // An operation needs the control plane.
      if (this.#world.edgeUp)
        this.#world.authorities.get(step.cluster as ClusterId)!.operate({ act: operation, node: node as NodeId })
    } else if (act === 'start')
      for (const node of on.length > 0 ? on : all) start(this.#wreck, this.#world.host(node), this.#random)
    else if (act === 'start-control-plane') this.#world.mendEdge()
    else if (act === 'fix-network') this.#wreck.mendLinks(on.length === 0 ? undefined : on)
    // An evicted node that is off counts as given up, so a new one is advised. This world can only start the old one.
    else if (step.kind === 'act' && step.what?.endsWith('#join-a-new-node') && evicted !== undefined)
      start(this.#wreck, evicted, this.#random)
    else this.#fail('effective', `the advice fits no fault: ${JSON.stringify(step)}`)
  }

  /** Kills a master. False: no successor is announced, or the logs do not become equal. */
  async #checkPredictive(): Promise<boolean> {
    const world = this.#world
    const authority = this.#random.pick([...world.authorities.values()])
    const { cluster, clock, grants } = authority
    // A candidate knows the logs of its rivals from their heartbeats.
    const hasEqualLogs = () => {
      const { syncSet, master } = authority.view()!
      const standbys = syncSet.filter((node) => node !== master && world.host(node).alive)
      const lengths = standbys.flatMap((node) => {
        const { log, peers } = world.host(node).state.election
        return [log.durableIndex, ...standbys.flatMap((rival) => peers.get(rival)?.heartbeat?.durableIndex ?? [])]
      })
      // No view shows a change of the sync set that the master is still asking for.
      const { role } = world.host(master).state.guard
      const isChanging = world.host(master).alive && role.kind === 'leading' && role.reshaping !== null
      return new Set(lengths).size <= 1 && !isChanging
    }
    if (!(await this.#poll(SETTLED_MS, hasEqualLogs))) return false
    const announced = this.#seen.flatMap(({ name, overview, asked, asksControlPlane }) => {
      const facts = overview.clusters.find((one) => one.cluster === cluster)!
      const next = withoutMaster(overview, facts)
      const to: readonly string[] = possibleSuccessors(facts, next)
      const sees = (node: string) => asksControlPlane || asked.some((host) => host.node === node)
      return next.outcome === 'fails-over' ? { name, to, sees } : []
    })
    const { to, rivals = [] } = explain(authority.state, { now: clock.now(), wallClock: clock.wall() as UnixMs })
    if (to !== null && world.edgeUp) announced.push({ name: 'explain', to: [to, ...rivals], sees: () => true })
    if (announced.length === 0) {
      if (this.#seen.length > 0 && this.#seen.every(isWell))
        this.#fail('predictive', `${cluster} is well without a successor`)
      return false
    }
    const [{ master, syncSet }, { length }] = [authority.view()!, grants]
    this.#note(`deadMaster ${master}`)
    world.kill(master)
    await this.#poll(TAKEOVER_MS, () => grants.length > length)
    const heir = grants[length]?.node ?? 'no node'
    // A third node knows nothing of the link between two standbys.
    const isHidden = ({ to: [to], sees }: (typeof announced)[number]) =>
      syncSet.some((node) => node === heir) && this.#wreck.isBroken(to!, heir) && !sees(to!) && !sees(heir)
    const wrong = announced
      .filter((one) => !one.to.includes(heir) && !isHidden(one))
      .map((one) => `${one.name} announced ${one.to.join(' or ')}`)
    if (wrong.length > 0) this.#fail('predictive', `${heir} took over, but ${wrong.join(', ')}`)
    return true
  }

  #note(what: string): void {
    this.#story.push(`${Math.round(this.#world.now)} ms: ${what}`)
  }

  #fail(check: Check, why: string, view?: Diagnosed): never {
    const problems = view?.problems.map(({ code, alert, subject }) => `${alert ?? code} ${subject}`).join(', ')
    this.#note(view === undefined ? why : `${view.name}: ${summaryOf(view).text}\n(${problems})`)
    const title = view === undefined ? why : `${why}, seen from ${view.name}`
    this.failure = { check, why: [title, ...this.#story, describeWorld(this.#world)].join('\n') }
    throw new Error(why)
  }
}

function calledSilent({ problems, overview }: Diagnosis): readonly string[] {
  return problems.flatMap(({ code, cluster, nodes, unheard = [] }) => {
    if (code === 'master-down') return overview.clusters.find((facts) => facts.cluster === cluster)!.master!.node
    return OF_SILENT_NODES.includes(code) ? nodes : unheard
  })
}
