/** A world that lives for years: it runs for some seconds, and then its clocks leap. */
import { LIMITS } from '@baton/shared/base/limits'
import { decodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { POLICY_DEFAULTS } from '@baton/shared/formats/genesis/genesis'
import { describeWorld, lost, unsettled, violations } from './checks.ts'
import type { WorldOptions } from './network.ts'
import { Random } from './random.ts'
import { World } from './world.ts'

const DAY_MS = 86_400_000
export const YEAR_MS = 365.25 * DAY_MS
/** Node runs a longer timer at once. */
const TIMER_MAX_MS = 2 ** 31 - 1
const SETTLE_MS = 60_000
const WRITES_A_DAY = 12
/** Enough for the writes of one day, and not for those of four. */
const QUOTA_BYTES = 8_000
/** Of any list, map or set in the memory of a machine. Ten years in months have more steps, switches and policies than that. */
const ITEMS_MAX = 64
/** These have an item for each recent height. */
const WINDOWS: Readonly<Record<string, number>> = {
  'audit.reports[]': LIMITS.auditHeights,
  'node.log.executedAt': 2 * LIMITS.logHeightsKept,
  'node.log.reach': 4 * LIMITS.logHeightsKept,
}

export class Years {
  readonly world: World
  /** What has gone wrong, each with its day. */
  readonly #problems: string[] = []
  readonly #random: Random
  readonly #isBusy: boolean
  #steps = 0

  /** @param isBusy clients write, masters fail, policies change and the control plane restarts */
  constructor(options: Partial<WorldOptions> & { readonly seed: number }, isBusy: boolean) {
    const timed = (who: string, timers: readonly { readonly after: number | null }[]) => {
      for (const { after } of timers)
        if (after !== null && !(after <= TIMER_MAX_MS)) this.#note(`${who} sets a timer of ${after} ms`)
    }
    this.#random = new Random(options.seed)
    this.#isBusy = isBusy
    this.world = new World({
      clusters: 4,
      nodes: 3,
      majorities: 1,
      heartbeatBlockMs: 500,
      policy: { settleTimeMs: POLICY_DEFAULTS.settleTimeMs },
      settings: { 'unknown-bytes': QUOTA_BYTES },
      observer: {
        stepped: ({ node }, _before, _input, { timers }) => timed(node, timers),
        registryStepped: ({ cluster }, _before, _input, { timers }) => timed(cluster, timers),
        audited() {},
        stopped: ({ node }, why) => this.#note(`${node} has stopped: ${why}`),
      },
      ...options,
    })
    this.#settle()
  }

  /** Every other step moves only the dates, which must change no master. In the others, each process also finds that it has not run for so long. */
  pass(ms: number): void {
    const { world } = this
    const isOnlyDate = this.#steps++ % 2 === 0
    const grants = this.#grants()
    if (!isOnlyDate) world.leap(ms)
    else for (const { clock } of [...world.hosts.values(), ...world.authorities.values()]) clock.offsetMs += ms
    this.#settle()
    if (isOnlyDate && this.#grants() !== grants) this.#note('a master has changed because of the date')
    if (this.#isBusy) this.#work()
    for (const { state } of world.hosts.values()) this.#measure(state, 'node', new Set())
    for (const { state } of world.authorities.values()) this.#measure(state, 'registry', new Set())
    this.#measure(world.directory.state, 'audit', new Set())
  }

  check(): readonly string[] {
    return [...this.#problems, ...violations(this.world), ...lost(this.world)]
  }

  #work(): void {
    const { world } = this
    const { cluster } = this.#random.pick(world.genesis.clusters)
    const { node } = world.masterOf(cluster)!
    world.kill(node)
    this.#until(`${cluster} has a new master`, () => world.masterOf(cluster) !== null)
    world.start(node)
    world.policies.sign(cluster, { suspectAfterMs: this.#random.pick([500, 600]) })
    world.policies.tellEverybody(cluster)
    if (this.#random.chance(0.25)) {
      world.cutEdge()
      world.run(200)
      world.mendEdge()
    }
    this.#settle()
    const written = Array.from({ length: WRITES_A_DAY }, (_, at) => world.submit('c1-n1', `k${at}`))
    this.#until('the writes of the day are acknowledged', () => written.every(({ id }) => world.acknowledged.has(id)))
    this.#settle()
    for (const { id } of written) {
      const receipt = decodeReceipt(world.host(node).store.transaction(id)!.receipt)
      if (!receipt.ok || !receipt.value.ok) this.#note(`a write is refused: ${JSON.stringify(receipt)}`)
    }
  }

  /** Until all is whole, and two more blocks have the present date. */
  #settle(): void {
    const { world } = this
    const host = world.host('c1-n1')
    const wanted = host.state.chain.tip.height + 2
    const isDated = () => Math.abs(host.state.chain.tip.time - host.clock.wall()) < LIMITS.clockOffMs
    const isMoving = () => host.state.chain.tip.height >= wanted && isDated()
    this.#until('the network is whole, and its blocks have the date', () => isMoving() && unsettled(world).length === 0)
  }

  #until(what: string, holds: () => boolean): void {
    if (!this.world.run(SETTLE_MS, holds))
      throw new Error(`on day ${this.#day()}, it is not so that ${what}\n${describeWorld(this.world)}`)
  }

  #measure(value: unknown, path: string, seen: Set<unknown>): void {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || seen.has(value)) return
    seen.add(value)
    if (!(value instanceof Map || value instanceof Set || Array.isArray(value))) {
      for (const [name, inner] of Object.entries(value)) this.#measure(inner, `${path}.${name}`, seen)
      return
    }
    const items = [...value.values()]
    if (items.length > (WINDOWS[path] ?? ITEMS_MAX)) this.#note(`${path} has grown to ${items.length} items`)
    for (const item of items) this.#measure(item, `${path}[]`, seen)
  }

  #grants(): number {
    return [...this.world.authorities.values()].reduce((sum, { grants }) => sum + grants.length, 0)
  }

  #day(): number {
    return Math.floor(this.world.host('c1-n1').clock.wall() / DAY_MS)
  }

  #note(problem: string): void {
    this.#problems.push(`day ${this.#day()}: ${problem}`)
  }
}
