/** Faults that stay, and the record of what is truly broken. */
import type { Host } from '../../support/world/host.ts'
import { pair } from '../../support/world/links.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'

/** How a link breaks: it closes, falls silent in both directions or in one, or passes only small frames. */
const BREAKS = ['closed', 'silent', 'silent', 'one way', 'small frames'] as const
type Break = (typeof BREAKS)[number]
/** Votes and heartbeats pass, and most blocks do not. */
const SMALL_FRAME_BYTES = 400

export class Wreck {
  readonly world: World
  readonly #brokenLinks = new Map<string, readonly [string, string]>()
  readonly #withoutControlPlane = new Set<string>()

  constructor(world: World) {
    this.world = world
  }

  get hosts(): readonly Host[] {
    return [...this.world.hosts.values()]
  }

  isAlive(node: string): boolean {
    return this.world.host(node).alive
  }

  isBroken(a: string, b: string): boolean {
    return this.#brokenLinks.has(pair(a, b))
  }

  areLinked(a: string, b: string): boolean {
    return a !== b && this.isAlive(a) && this.isAlive(b) && !this.isBroken(a, b)
  }

  /** So slow that it must lose its place to a node that is not slowed at all; `between` if neither. */
  paceOf(node: string): 'fast' | 'between' | 'slow' {
    const { slowness } = this.world.host(node)
    if (Object.values(slowness).every((ms) => ms === 0)) return 'fast'
    const { diskMs, processorMs, linkMs } = SLOW_MS
    const isSlow = slowness.diskMs >= diskMs || slowness.processorMs >= processorMs
    return isSlow || (slowness.linkMs >= linkMs && this.#showsSlowLink(node)) ? 'slow' : 'between'
  }

  /** A round trip has two ends, and may be long because of the distance. Only other nodes that are near can show whose link is slow. */
  #showsSlowLink(node: string): boolean {
    const { site, cluster } = this.world.host(node)
    const others = this.hosts.filter((host) => host.alive && host.node !== node)
    const areNear = this.#brokenLinks.size === 0 && others.every((host) => host.slowness.linkMs === 0)
    return areNear && others.length >= 2 && others.some((host) => host.site === site || host.cluster !== cluster)
  }

  reachesControlPlane(node: string): boolean {
    return this.isAlive(node) && this.world.edgeUp && !this.#withoutControlPlane.has(node)
  }

  /** @param isHit is asked in both orders. A link that breaks one way loses what the first host sends. */
  breakLinks(how: Break, isHit: (a: Host, b: Host) => boolean): void {
    const { world } = this
    for (const a of this.hosts) {
      for (const b of this.hosts) {
        if (a === b || this.#brokenLinks.has(pair(a.node, b.node)) || !isHit(a, b)) continue
        this.#brokenLinks.set(pair(a.node, b.node), [a.node, b.node])
        if (how === 'closed') world.cut(a.node, b.node)
        else if (how === 'small frames') world.passSmallFrames(a.node, b.node, SMALL_FRAME_BYTES)
        else world.swallow(a.node, b.node, how === 'one way')
      }
    }
  }

  /** @param nodes only the links of these; default: all */
  mendLinks(nodes?: readonly string[]): void {
    for (const [key, [a, b]] of this.#brokenLinks) {
      if (nodes !== undefined && !nodes.includes(a) && !nodes.includes(b)) continue
      this.world.mend(a, b)
      this.#brokenLinks.delete(key)
    }
  }

  cutFromControlPlane(hosts: readonly Host[], isSilent: boolean): void {
    for (const { node } of hosts) {
      this.#withoutControlPlane.add(node)
      if (isSilent) this.world.cutEdgeOneWay(node, 'requests')
      else this.world.cutEdge(node)
    }
  }

  mendControlPlane(): void {
    this.world.mendEdge()
    for (const node of this.#withoutControlPlane) this.world.mendEdge(node)
    this.#withoutControlPlane.clear()
  }
}

/** Causes the fault, and says what it has hit. */
type Strike = (wreck: Wreck, random: Random, how: Break) => string

export const STAYING_FAULTS: Readonly<Record<string, Strike>> = {
  deadNode: (wreck, random) => kill(wreck, [victim(wreck, random)]),
  deadSite: (wreck, random) => kill(wreck, siteOf(wreck, victim(wreck, random))),
  deadMember: (wreck, random) => kill(wreck, wreck.world.nodesOf(victim(wreck, random).cluster)),
  lostHost(wreck, random, how) {
    const host = victim(wreck, random)
    wreck.breakLinks(how, (a) => a === host)
    return `${host.node}, ${how}`
  },
  lostUplink(wreck, random, how) {
    const host = victim(wreck, random)
    const isEdgeHit = random.chance(0.4)
    wreck.breakLinks(how, (a, b) => a === host && b.cluster !== host.cluster)
    if (isEdgeHit) wreck.cutFromControlPlane([host], how !== 'closed')
    return `${host.node} from the other members${isEdgeHit ? ' and the control plane' : ''}, ${how}`
  },
  partedMasters(wreck, random, how) {
    const masters = wreck.hosts.filter((host) => wreck.world.masterOf(host.cluster) === host && random.chance(0.8))
    wreck.breakLinks(how, (a, b) => masters.includes(a) && masters.includes(b))
    return `${names(masters)} from each other, ${how}`
  },
  partedSites(wreck, random, how) {
    const { site } = victim(wreck, random)
    const sparesMembers = random.chance(0.25)
    wreck.breakLinks(how, (a, b) => a.site === site && b.site !== site && !(sparesMembers && a.cluster === b.cluster))
    return `site ${site} from the rest${sparesMembers ? ', but not inside a member' : ''}, ${how}`
  },
  partedHalves(wreck, random, how) {
    const half = wreck.hosts.filter(() => random.chance(0.5))
    wreck.breakLinks(how, (a, b) => half.includes(a) && !half.includes(b))
    return `${names(half)} from the rest, ${how}`
  },
  brokenLinks(wreck, random, how) {
    const share = random.pick([0.03, 0.1, 0.2, 0.3])
    const hit: string[] = []
    wreck.breakLinks(how, (a, b) => random.chance(share) && hit.push(`${a.node}>${b.node}`) > 0)
    return `${hit.join(' ')}, ${how}`
  },
  slowNode: (wreck, random) => slowDown([victim(wreck, random)], random),
  slowHosts(wreck, random) {
    const one = victim(wreck, random)
    return slowDown(random.pick([siteOf(wreck, one), wreck.world.nodesOf(one.cluster), wreck.hosts]), random, 0.4)
  },
  lostControlPlane(wreck, random) {
    const one = victim(wreck, random)
    const hosts = random.pick([[one], siteOf(wreck, one), wreck.hosts, null])
    if (hosts === null) wreck.world.cutEdge()
    else wreck.cutFromControlPlane(hosts, random.chance(0.5))
    return hosts === null ? 'it is down' : `for ${names(hosts)}`
  },
}

/** Mostly a master or a standby. */
function victim({ world, hosts }: Wreck, random: Random): Host {
  const host = random.pick(hosts)
  const { registry } = world.authorities.get(host.cluster)!.state
  if (registry.status !== 'founded' || random.chance(0.2)) return host
  return world.host(random.chance(0.6) ? registry.master : random.pick(registry.syncSet))
}

function siteOf({ hosts }: Wreck, { site }: Host): readonly Host[] {
  return hosts.filter((host) => host.site === site)
}

function kill({ world }: Wreck, hosts: readonly Host[]): string {
  for (const { node } of hosts) world.kill(node)
  return names(hosts)
}

/** With several of these on its way, a heartbeat is still in time. Longer delays are the silence of other faults. */
const SLOW_MS = { diskMs: 100, processorMs: 60, linkMs: 60 }

function slowDown(hosts: readonly Host[], random: Random, share = 1): string {
  const part = random.pick(['diskMs', 'processorMs', 'linkMs'] as const)
  for (const host of hosts) host.slowness = { ...host.slowness, [part]: share * SLOW_MS[part] }
  return `${names(hosts)}, ${part} ${share * SLOW_MS[part]}`
}

function names(hosts: readonly Host[]): string {
  return hosts.map(({ node }) => node).join(' ')
}

export function drawBreak(random: Random): Break {
  return random.pick(BREAKS)
}
