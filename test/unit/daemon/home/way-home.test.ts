import type { ClusterId, Instant, NodeId, UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { beginMemory, type HomeMemory, type HomeView, wayHome } from '@baton/shared/core/node/moves/way-home'
import { switchesWithin } from '@baton/shared/core/node/peers/fitness'
import { describe, expect, test } from 'vitest'

const CLUSTERS = ['c1', 'c2', 'c3', 'c4', 'c5', 'c6', 'c7', 'c8'] as ClusterId[]
const MINUTE = 60_000
const AT_HOME = 'c1-n1' as NodeId
const LINK = {}

/** The master of one cluster that looks once per second. All is well, and its standby is at home, unless a test says otherwise. */
class Master {
  readonly cluster: ClusterId
  now = 0
  seen: Partial<HomeView> = {}
  masters = new Map(CLUSTERS.map((cluster) => [cluster, 'first' as NodeId]))
  readonly switches: Instant[] = []
  memory: HomeMemory

  constructor(cluster = CLUSTERS[0]!) {
    this.cluster = cluster
    this.memory = beginMemory(this.view())
  }

  view(): HomeView {
    return {
      now: this.now as Instant,
      wallClock: this.now as UnixMs,
      afterMs: LIMITS.homeAfterMs,
      switches: switchesWithin(this, LIMITS.homeForgetMs, this.now as Instant),
      cluster: this.cluster,
      clusters: CLUSTERS,
      masters: new Map(this.masters),
      links: new Map([[AT_HOME, LINK]]),
      heir: AT_HOME,
      obstacle: null,
      ...this.seen,
    }
  }

  look(seconds = 1): NodeId | null {
    for (let left = seconds; left > 0; left--) {
      this.now += 1_000
      const { memory, goes } = wayHome(this.memory, this.view())
      this.memory = memory
      if (goes !== null) return goes
    }
    return null
  }

  /** Minutes until it asks for the switch. */
  asksAfter(): number {
    const from = this.now
    expect(this.look(24 * 3_600)).toBe(AT_HOME)
    return Math.floor((this.now - from) / MINUTE)
  }

  switched(cluster: ClusterId): void {
    this.masters.set(cluster, `${cluster} at ${this.now}` as NodeId)
    if (cluster === this.cluster) this.switches.push(this.now as Instant)
    this.look()
  }
}

describe('a master away from home', () => {
  test('[EL9] goes when there was no obstacle for five minutes, in the next slot of its cluster', () => {
    expect(new Master().asksAfter()).toBe(8)
    expect(new Master('c6' as ClusterId).asksAfter()).toBe(5)
  })

  test.each<[string, Partial<HomeView>]>([
    ['there is an obstacle', { obstacle: 'alert no-standby' }],
    ['no standby is at home', { heir: null }],
    ['its home site has just lost a node', { links: new Map() }],
    ['a node at home has restarted', { links: new Map([[AT_HOME, {}]]) }],
  ])('[EL9] stays while %s, and waits again from then on', (_, seen) => {
    const master = new Master('c6' as ClusterId)
    master.look(299)
    master.seen = seen
    expect(master.look()).toBeNull()
    master.seen = {}
    expect(master.look(299)).toBeNull()
  })

  test('[EL9] asks once, and waits again if nothing comes of it', () => {
    const master = new Master()
    master.asksAfter()
    expect(master.asksAfter()).toBeGreaterThanOrEqual(5)
  })

  test('[EL9] waits longer after each further change of master, until these are forgotten', () => {
    const waits = [1, 2, 3, 4].map((changes) => {
      const master = new Master()
      for (let left = changes; left > 0; left--) master.switched(master.cluster)
      return master.asksAfter()
    })
    expect(waits).toEqual([7, 15, 15, 23])
    const master = new Master()
    for (let left = 20; left > 0; left--) master.switched(master.cluster)
    master.seen = { heir: null }
    master.look(LIMITS.homeForgetMs / 1_000)
    master.seen = {}
    expect(master.asksAfter()).toBeLessThan(5 + CLUSTERS.length)
  })

  test('[EL9] that a planned switch has brought there stays until a node at home was away', () => {
    const master = new Master()
    master.memory = { ...master.memory, sentHere: true }
    expect(master.look(7_200)).toBeNull()
    master.seen = { links: new Map([[AT_HOME, {}]]) }
    expect(master.asksAfter()).toBeGreaterThanOrEqual(5)
  })
})

describe('one cluster at a time', () => {
  test('[EL9] eight masters that fled together go home at least half a minute apart, even with clocks that differ a little', () => {
    const masters = CLUSTERS.map((cluster) => new Master(cluster))
    const went: number[] = []
    for (let second = 0; second < 1_800; second++) {
      for (const [place, master] of masters.entries()) {
        master.seen = { ...master.seen, wallClock: (master.now + 1_000 + place * 500) as UnixMs }
        if (master.look() === null) continue
        went.push(second)
        master.seen = { heir: null }
        for (const other of masters) other.masters.set(master.cluster, 'at home' as NodeId)
      }
    }
    expect(went).toHaveLength(CLUSTERS.length)
    for (const [place, at] of went.entries()) if (place > 0) expect(at - went[place - 1]!).toBeGreaterThanOrEqual(30)
  })

  test('[EL9] waits half a minute after any change of master in the network', () => {
    const master = new Master('c6' as ClusterId)
    master.look(5 * 60 - 1)
    master.switched('c3' as ClusterId)
    expect(master.look(28)).toBeNull()
  })
})
