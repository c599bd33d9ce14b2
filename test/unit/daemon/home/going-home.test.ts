import type { Instant, Ms, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import { type Home, homeSite } from '@baton/shared/core/mastership/home'
import { unsignedInput } from '@baton/shared/core/mastership/registry/node-requests'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { expect, test } from 'vitest'
import { planMoves } from '../../../../node-runtime/src/daemon/mastership/plan-moves.ts'
import type { Node } from '../../../../node-runtime/src/daemon/node.ts'
import { reasonsOf } from '../../../../node-runtime/src/daemon/status/health.ts'
import { NO_ALERTS } from '../../../support/samples/no-alerts.ts'
import { testNode } from '../../../support/test-node.ts'
import { describeWorld } from '../../../support/world/checks.ts'
import type { Host } from '../../../support/world/host.ts'
import { allIsWell } from '../../../support/world/recovering.ts'
import { clustersOf, epochOf, settledWorld, syncSetOf } from '../../../support/world/settled.ts'
import type { World } from '../../../support/world/world.ts'

const TIMEOUT_MS = 60_000
/** Instead of five minutes. */
const AFTER_MS = 2_000 as Ms
const LOOK_MS = 100
const SUBMIT_EVERY_MS = 300

type Part = Pick<Node, 'emit'> & { readonly look: () => void }

/** The real part of the daemon on every node of a world, and the masters in the order in which they went home. */
class Homing {
  readonly world: World
  readonly went: { readonly cluster: string; readonly at: number }[] = []
  readonly submitted: string[] = []
  /** Alerts that every node has beside its own. */
  readonly raised: object[] = []
  /** The nodes whose disks are full. */
  readonly full = new Set<string>()
  readonly #parts = new Map<Host, { readonly life: number; readonly part: Part; told: number }>()
  readonly #links = new Map<string, LinkedPeer>()

  /** Says where a node believes that its cluster belongs. */
  readonly #homeOf: (host: Host) => Home

  constructor(world: World, homeOf: (host: Host) => Home = ({ cluster }) => ({ founder: `${cluster}-n1` as NodeId })) {
    this.world = world
    this.#homeOf = homeOf
  }

  /** Runs the world while a client sends to the first cluster. */
  run(forMs: number, done: () => boolean): boolean {
    for (const end = this.world.now + forMs; this.world.now < end; this.world.run(LOOK_MS)) {
      if (done()) return true
      for (const host of this.world.hosts.values()) if (host.alive) this.#look(host)
      const master = this.world.masterOf('c4')
      const due = this.world.now >= this.submitted.length * SUBMIT_EVERY_MS
      if (master !== null && due) this.submitted.push(this.world.submit(master.node, `key-${this.submitted.length}`).id)
    }
    return done()
  }

  #look(host: Host): void {
    const known = this.#parts.get(host)
    const entry =
      known?.life === host.life ? known : { life: host.life, part: this.#part(host), told: host.events.length }
    this.#parts.set(host, entry)
    for (const { event } of host.events.slice(entry.told)) entry.part.emit('event', event)
    entry.told = host.events.length
    entry.part.look()
  }

  #part(host: Host): Part {
    const { authorities } = this.world
    const { cluster, site, node } = host
    const home = this.#homeOf(host)
    host.state = { ...host.state, config: { ...host.state.config, home } }
    const now = () => this.world.now
    const plugged = testNode({
      config: { cluster, site, home, homeAfterMs: AFTER_MS },
      state: () => host.state,
      clock: { now, wallNow: () => Math.floor(now()) as UnixMs },
      links: () => ({ open: () => this.#linked(host) }),
      alerts: { reasons: () => [...this.raised, ...alertsOf(host, now())] },
    })
    const look = planMoves(
      plugged,
      {
        request: async (request) => {
          const from = { channel: host.session!, request: 1 }
          authorities.get(cluster)!.input(unsignedInput(node, from, request))
          this.went.push({ cluster, at: now() })
        },
      },
      (name) => this.full.has(name),
    )
    return { look, emit: plugged.emit }
  }

  #linked(host: Host): readonly LinkedPeer[] {
    return [...host.state.peers.links.keys()].map((node) => {
      const name = `${host.node} ${host.life} ${node} ${this.world.host(node).life}`
      const link = this.#links.get(name) ?? ({ node } as LinkedPeer)
      this.#links.set(name, link)
      return link
    })
  }
}

function alertsOf({ state }: Host, now: Instant): ReturnType<typeof reasonsOf> {
  const connected = { authorityConnected: true, authorityRefuses: null, revoked: null }
  return reasonsOf({
    state,
    links: { isHeard: (peer) => state.peers.links.has(peer) },
    majority: null,
    now,
    wallNow: 0 as UnixMs,
    patienceMs: 500,
    ...connected,
    ...NO_ALERTS,
  })
}

const siteOfMaster = (world: World, cluster: string) => world.masterOf(cluster)?.site

test(
  '[EL9] when a lost site is back, its masters go home one after the other, and every transaction is acknowledged',
  () => {
    const world = settledWorld()
    const homing = new Homing(world)
    homing.run(500, () => false)
    const lostSite = world.host('c1-n1').site
    const there = [...world.hosts.values()].filter(({ site }) => site === lostSite)
    const fled = clustersOf(world).filter((cluster) => siteOfMaster(world, cluster) === lostSite)
    expect(fled).toEqual(['c1', 'c2'])
    for (const { node } of there) world.kill(node)
    const away = () => fled.every((cluster) => ![undefined, lostSite].includes(siteOfMaster(world, cluster)))
    expect(homing.run(10_000, away), describeWorld(world)).toBe(true)
    for (const { node } of there) world.start(node)
    const isBack = () => fled.every((cluster) => siteOfMaster(world, cluster) === lostSite)
    expect(homing.run(60_000, isBack), describeWorld(world)).toBe(true)
    expect(homing.went.map(({ cluster }) => cluster).sort()).toEqual(fled)
    const [first, second] = homing.went
    expect(second!.at - first!.at).toBeGreaterThanOrEqual(AFTER_MS / 10)
    expect(world.run(5_000, () => homing.submitted.every((id) => world.acknowledged.has(id as never)))).toBe(true)
    allIsWell(world)
  },
  TIMEOUT_MS,
)

test(
  '[EL9, SP2] masters that a split has moved stay while it lasts, and go home when it is mended',
  () => {
    const world = settledWorld({ nodes: 2 })
    const homing = new Homing(world)
    homing.run(2_000, () => false)
    const sites = () => clustersOf(world).map((cluster) => siteOfMaster(world, cluster))
    const at = (site: string) => [...world.hosts.values()].filter((host) => host.site === site)
    const cut = at('x').flatMap((a) => at('y').map((b) => [a.node, b.node] as const))
    for (const [a, b] of cut) world.swallow(a, b)
    expect(
      homing.run(10_000, () => sites().join() === 'x,x,x,x'),
      describeWorld(world),
    ).toBe(true)
    homing.run(2 * AFTER_MS, () => false)
    expect(homing.went).toEqual([])
    for (const [a, b] of cut) world.mend(a, b)
    expect(
      homing.run(60_000, () => sites().join() === 'x,x,y,y'),
      describeWorld(world),
    ).toBe(true)
    expect(homing.went.map(({ cluster }) => cluster).sort()).toEqual(['c3', 'c4'])
    allIsWell(world)
  },
  TIMEOUT_MS,
)

test(
  '[EL9, RG2] restarts of a master are no changes of master, and do not lengthen the wait of its successor',
  () => {
    const world = settledWorld({ nodes: 2, codec: false })
    const homing = new Homing(world)
    homing.run(200, () => false)
    for (const epoch of [2, 3, 4, 5]) {
      world.kill('c1-n1')
      world.start('c1-n1')
      homing.run(400, () => false)
      expect([world.masterOf('c1')?.node, epochOf(world, 'c1')]).toEqual(['c1-n1', epoch])
    }
    world.kill('c1-n1')
    expect(homing.run(10_000, () => world.masterOf('c1')?.node === 'c1-n2')).toBe(true)
    world.start('c1-n1')
    expect(homing.run(3 * AFTER_MS, () => homing.went.length > 0)).toBe(true)
  },
  TIMEOUT_MS,
)

test('[EL4, EL9] a master away from home takes a node of its home site as standby, although another one was announced', () => {
  const world = settledWorld({ layout: 'four-company' })
  const homing = new Homing(world)
  homing.run(200, () => false)
  world.kill('c1-n1')
  expect(homing.run(10_000, () => syncSetOf(world, 'c1').includes('c1-n3'))).toBe(true)
  world.start('c1-n1')
  expect(
    homing.run(10_000, () => syncSetOf(world, 'c1').join() === 'c1-n2,c1-n1'),
    describeWorld(world),
  ).toBe(true)
  expect(homing.went).toEqual([])
})

test(
  '[EL9] nodes that disagree about their home cause one switch, not one after the other',
  () => {
    const other = (site: SiteId) => (site === 'x' ? 'y' : 'x') as SiteId
    const world = settledWorld()
    const homing = new Homing(world, ({ cluster, site }) => ({ site: cluster === 'c1' ? other(site) : site }))
    expect(homing.run(30_000, () => epochOf(world, 'c1') === 2)).toBe(true)
    homing.run(3 * AFTER_MS, () => false)
    expect(homing.went.map(({ cluster }) => cluster)).toEqual(['c1'])
  },
  TIMEOUT_MS,
)

test.each([
  ['no-standby', []],
  ['timing-tight', ['c1']],
])('[EL9] with the alert %s, these masters go home: %j', (code, went) => {
  const world = settledWorld({ clusters: 4, nodes: 2, codec: false })
  const homing = new Homing(world, ({ cluster, site }) => ({ site: cluster === 'c1' ? ('y' as SiteId) : site }))
  homing.raised.push({ code, why: 'raised by the test' })
  homing.run(3 * AFTER_MS, () => homing.went.length > 0)
  expect(homing.went.map(({ cluster }) => cluster)).toEqual(went)
})

test('[EL9] the home is the site of the founder, or the one that is configured', () => {
  const members = [{ node: 'c1-n1' as NodeId, site: 'x' as never }]
  expect(homeSite({ founder: 'c1-n1' as NodeId }, members)).toBe('x')
  expect(homeSite({ founder: 'c1-n1' as NodeId }, [])).toBeNull()
  expect(homeSite({ site: 'y' as never }, members)).toBe('y')
  expect(homeSite(null, members)).toBeNull()
})

test(
  '[LM7] a master with a full disk gives way only to a standby that has room',
  () => {
    const world = settledWorld()
    const homing = new Homing(world)
    homing.full.add('c1-n1').add('c1-n2')
    homing.run(1_000, () => false)
    expect(homing.went).toEqual([])
    homing.full.delete('c1-n2')
    expect(homing.run(5_000, () => world.masterOf('c1')?.node === 'c1-n2')).toBe(true)
    homing.run(1_000, () => false)
    expect(homing.went).toHaveLength(1)
    allIsWell(world)
  },
  TIMEOUT_MS,
)
