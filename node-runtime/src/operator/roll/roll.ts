/** Restarts the nodes of a cluster one at a time, the master last. It keeps no state, so it can be run again at any point. */

import { BatonError } from '@baton/shared/base/errors'
import { comesWithSetup, isFault } from '@baton/shared/insight/well'
import type { Fleet, Running, Seen } from './fleet.ts'

export interface RollPlan {
  /** For each wait. */
  readonly waitMs: number
  /** How long all nodes must be well after a restart. */
  readonly holdMs: number
  /** The version that every node must have afterwards. Nodes that have it are left alone. */
  readonly to: string | null
  /** Nodes that have started after this time are left alone. */
  readonly since: number | null
  /** A node that is down or not well, and gets its restart before all others. */
  readonly first: string | null
  /** Nodes that are gone. */
  readonly without: readonly string[]
}

export type RollStep =
  | { readonly step: 'skips' | 'restarts' | 'back'; readonly node: string; readonly version?: string }
  | { readonly step: 'switches' | 'switched'; readonly node: string }
  | { readonly step: 'waits'; readonly why: string }

export interface RollPorts {
  readonly fleet: Fleet
  /** Asks the arbiter for a planned switchover; returns why none is possible now. Null: the master hands over when it stops. */
  readonly switchOver: (() => Promise<string | null>) | null
  readonly tell: (step: RollStep) => void
  readonly now: () => number
  readonly sleep: (ms: number) => Promise<void>
}

const LOOK_MS = 500
/** A shorter wait is not worth a line. */
const TELL_MS = 3_000
/** The standby comes after the other followers, so that whichever node replaces it has been restarted. */
const ORDER = ['ordinary', 'standby', 'master']

export class Roll {
  readonly #plan: RollPlan
  readonly #ports: RollPorts
  #seen: ReadonlyMap<string, Seen> = new Map()
  /** Of each node but the one that is being restarted. */
  readonly #processes = new Map<string, string>()
  /** Null while it may change. */
  #master: string | null = null
  /** The alerts that a restarted node may have. */
  #tolerated: readonly string[] = []
  /** The alerts of each node that has not had its restart. Undefined: its version does not tell them. */
  readonly #before = new Map<string, readonly string[] | undefined>()
  readonly restarted: string[] = []

  constructor(plan: RollPlan, ports: RollPorts) {
    this.#plan = plan
    this.#ports = ports
  }

  /** The nodes that a run would restart, in order, and what it would wait for first. Changes nothing. */
  async preview(): Promise<{ readonly order: readonly string[]; readonly obstacle: string | null }> {
    const { fleet } = this.#ports
    const { first } = this.#plan
    await this.#begin()
    if (first !== null) {
      const why = await fleet.whyNotLost(first)
      const obstacle = why !== null && this.#answers(first) ? await fleet.obstacle(first, false) : why
      return { order: [...new Set([first, ...this.#left()])], obstacle }
    }
    const order = this.#left()
    return {
      order,
      obstacle: this.#unwell() ?? (order[0] === undefined ? null : await fleet.obstacle(order[0], false)),
    }
  }

  /** @throws BatonError ROLL_STOPPED, UNKNOWN_NODE, and what the fleet throws */
  async run(): Promise<void> {
    const { fleet, tell } = this.#ports
    const { first } = this.#plan
    await this.#begin()
    if (first !== null) {
      const why = await fleet.whyNotLost(first)
      if (why !== null && !this.#answers(first)) throw stopped(`${first} does not answer, and may not be down: ${why}`)
      await this.#restart(first, why === null)
    }
    this.#refuseSilent()
    await this.#until('the cluster is unhealthy', async () => this.#unwell())
    for (const [node, seen] of this.#seen) {
      if (this.#isDone(node) && node !== first) tell({ step: 'skips', node, version: (seen as Running).version })
    }
    for (let [node] = this.#left(); node !== undefined; [node] = this.#left()) {
      this.#master = this.#masters()[0]!
      if (node === this.#master) await this.#replace(node)
      await this.#restart(node, false)
    }
    await this.#until('the cluster could not lose its master', async () => {
      return this.#unwell() ?? fleet.obstacle(this.#masters()[0]!, false)
    })
  }

  async #begin(): Promise<void> {
    const all = await this.#look()
    const { first, without } = this.#plan
    for (const [node, seen] of this.#seen)
      if (seen.kind === 'running' && !this.#isDone(node)) this.#before.set(node, seen.alerts)
    const alerts = [...this.#seen.values()].flatMap((seen) => (seen.kind === 'running' ? [seen.alerts ?? []] : []))
    // An alert that only some nodes have may come from an earlier run, and this run would carry it to the others.
    const older = [...this.#before.values()].flat()
    const isOlder = (code: string) => !comesWithSetup(code) && older.includes(code)
    this.#tolerated = alerts.flat().filter((code) => isOlder(code) || alerts.every((its) => its.includes(code)))
    if (this.#seen.size < 2) {
      throw new BatonError(
        'ROLL_STOPPED',
        'fewer than two nodes take part, so the cluster would not vote during a restart',
        {
          remedy: 'add a node, or restart this one by hand',
        },
      )
    }
    const unknown = [first ?? [], without].flat().find((node) => !all.has(node))
    if (unknown !== undefined) {
      throw new BatonError('UNKNOWN_NODE', `the cluster has no node ${unknown}`, {
        why: 'an option names a node that is not among those of the cluster',
        remedy: `choose from: ${[...all.keys()].join(', ')}`,
      })
    }
  }

  /** A node that is down may have been stopped on purpose, so only the operator's word starts it. */
  #refuseSilent(): void {
    const silent = [...this.#seen].filter(([, { kind }]) => kind === 'silent')
    if (silent.length === 0) return
    const [node] = silent[0]!
    throw new BatonError('ROLL_STOPPED', silent.map(([name, { problem }]) => `${name}: ${problem}`).join('; '), {
      why: 'a rolling restart begins only when all nodes of the cluster answer',
      remedy: `start ${node}, or make it reachable. If the restart would fix it, add --first ${node}. If it is gone for good, add --without ${node}`,
    })
  }

  async #replace(master: string): Promise<void> {
    const { fleet, switchOver, tell } = this.#ports
    if (switchOver !== null) {
      tell({ step: 'switches', node: master })
      await this.#until('no switchover is possible', async () => {
        return this.#unwell() ?? (await fleet.obstacle(master, false)) ?? switchOver()
      })
    }
    this.#master = null
    if (switchOver === null) return
    await this.#until('the switchover has not ended', async () => {
      return this.#masters().includes(master) ? `${master} is still master` : this.#unwell()
    })
    this.#master = this.#masters()[0]!
    tell({ step: 'switched', node: this.#master })
  }

  async #restart(node: string, isLost: boolean): Promise<void> {
    const { fleet, tell, now } = this.#ports
    const { to, holdMs, first } = this.#plan
    const before = this.#seen.get(node)?.process
    let isTold = false
    await this.#until(`${node} cannot stop`, async () => {
      const unwell = node === first ? null : this.#unwell()
      const obstacle = isLost ? null : (unwell ?? (await fleet.obstacle(node, true)))
      if (obstacle !== null) return obstacle
      if (!isTold) tell({ step: 'restarts', node })
      isTold = true
      return fleet.restart(node, isLost)
    })
    this.#processes.delete(node)
    const isBack = async () => {
      const seen = this.#seen.get(node)!
      if (seen.kind === 'silent') return seen.problem
      return seen.process === before ? 'it still runs the process from before the restart' : seen.problem
    }
    await this.#until(`${node} is not back`, isBack, node)
    const { version, process } = this.#seen.get(node) as Running
    if (to !== null && version !== to) throw stopped(`${node} has come back with ${version}, and not with ${to}`)
    this.#processes.set(node, process)
    this.restarted.push(node)
    let wellSince = now()
    await this.#until(`the cluster is unhealthy after the restart of ${node}`, async () => {
      const unwell = this.#unwell()
      if (unwell !== null) wellSince = now()
      return unwell ?? (now() - wellSince < holdMs ? '' : null)
    })
    tell({ step: 'back', node, version })
  }

  /**
   * Looks again and again, until `obstacle` returns null. An empty text waits without a reason, and without a limit.
   * @param restarting the one node whose process may change
   */
  async #until(failure: string, obstacle: () => Promise<string | null>, restarting?: string): Promise<void> {
    const { now, sleep, tell } = this.#ports
    const began = now()
    for (let told = ''; ; await sleep(LOOK_MS)) {
      await this.#look(restarting)
      const why = await obstacle()
      if (why === null) return
      if (why === '') continue
      if (now() - began >= this.#plan.waitMs) throw stopped(`${failure}: ${why}`)
      // Heights and times in a reason change with each look.
      const kind = why.replace(/\b\d+\b/g, '')
      if (now() - began < TELL_MS || kind === told) continue
      told = kind
      tell({ step: 'waits', why: `${failure}: ${why}` })
    }
  }

  /** Returns also the nodes that are left out. @throws BatonError ROLL_STOPPED for what no step of this run has caused */
  async #look(restarting?: string): Promise<ReadonlyMap<string, Seen>> {
    const all = await this.#ports.fleet.look()
    const isGone = (node: string, seen: Seen) =>
      this.#plan.without.includes(node) || (seen.kind === 'silent' && seen.isRetired === true && node !== restarting)
    this.#seen = new Map([...all].filter(([node, seen]) => !isGone(node, seen)))
    for (const [node, { process }] of this.#seen) {
      if (node === restarting || process === undefined) continue
      const isMended = node === this.#plan.first && !this.restarted.includes(node)
      if ((this.#processes.get(node) ?? process) !== process && !isMended) {
        throw stopped(`${node} has restarted, and not by this command: read its log`)
      }
      this.#processes.set(node, process)
    }
    const other = this.#masters().find((node) => node !== this.#master)
    if (this.#master !== null && other !== undefined) {
      throw stopped(`${other} has replaced ${this.#master} as master, and not by this command: see baton events`)
    }
    return all
  }

  #unwell(): string | null {
    const [node, seen] = [...this.#seen].find(([, { problem }]) => problem !== null) ?? []
    if (seen !== undefined) return `${node}: ${seen.problem}`
    return this.#masters().length === 1 ? this.#worse() : 'not exactly one of the nodes is master'
  }

  /** DG5: a node that has had its restart must be as well as the cluster was before. */
  #worse(): string | null {
    for (const [node, seen] of this.#seen) {
      if (seen.kind !== 'running' || !this.#isDone(node)) continue
      const had = (code: string) => this.#before.has(node) && (this.#before.get(node)?.includes(code) ?? true)
      const counts = (code: string) => isFault(code, seen.role !== 'master') || (comesWithSetup(code) && !had(code))
      const codes = (seen.alerts ?? []).filter((code) => counts(code) && !this.#tolerated.includes(code))
      if (codes.length > 0)
        return `${node} reports ${codes.join(', ')} after its restart. baton status has the remedy; if another restart fixes it, add --first ${node}`
    }
    return null
  }

  #answers(node: string): boolean {
    return this.#seen.get(node)?.kind === 'running'
  }

  #masters(): readonly string[] {
    return [...this.#seen].flatMap(([node, seen]) => (seen.kind === 'running' && seen.role === 'master' ? node : []))
  }

  #isDone(node: string): boolean {
    const { to, since } = this.#plan
    const seen = this.#seen.get(node)
    if (this.restarted.includes(node)) return true
    if (seen?.kind !== 'running' || (to === null && since === null)) return false
    return (to === null || seen.version === to) && (since === null || seen.startedAt >= since)
  }

  #left(): readonly string[] {
    const place = (seen: Seen) => (seen.kind === 'running' ? ORDER.indexOf(seen.role) : -1)
    const left = [...this.#seen].filter(([node]) => !this.#isDone(node))
    return left.sort(([, a], [, b]) => place(a) - place(b)).map(([node]) => node)
  }
}

export function stopped(message: string): BatonError {
  return new BatonError('ROLL_STOPPED', message)
}
