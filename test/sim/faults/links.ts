/** Cuts links, clogs one direction, or partitions a cluster or the network in all common shapes. */
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import type { Fault, Stage } from './stage.ts'

type Pair = readonly [string, string]

export const linkFaults = {
  cut: {
    weight: 0.5,
    strike: onLink((stage, random, node, peer) => {
      cutAll(stage, [[node, peer]], random.between(5, 4_000))
      return `${node} and ${peer}`
    }),
  },
  clogOneWay: {
    weight: 0.4,
    strike: onLink((stage, random, node, peer) => {
      stage.world.clogOneWay(node, peer)
      stage.during(random.between(50, 4_000), () => stage.world.mend(node, peer))
      return `from ${node} to ${peer}`
    }),
  },
  clog: {
    weight: 0.2,
    strike: onLink((stage, random, node, peer) => {
      stage.world.clog(node, peer)
      stage.during(random.between(50, 4_000), () => stage.world.mend(node, peer))
      return `${node} and ${peer}`
    }),
  },
  isolate: {
    weight: 0.2,
    strike: (stage, random) => {
      const host = stage.victim(random)
      const edgeToo = random.chance(0.4)
      const others = stage.hosts.filter((other) => other !== host)
      const forMs = random.between(100, 5_000)
      cutAll(
        stage,
        others.map(({ node }) => [host.node, node] as const),
        forMs,
      )
      if (edgeToo) {
        stage.world.cutEdge(host.node)
        stage.during(forMs, () => stage.world.mendEdge(host.node))
      }
      return `${host.node}${edgeToo ? ', and from the control plane' : ''}`
    },
  },
  split: {
    weight: 0.1,
    strike: (stage, random) => {
      const side = halves(stage, random)
      const pairs = allPairs(stage.hosts).filter(([a, b]) => side.has(a) !== side.has(b))
      cutAll(stage, pairs, random.between(100, 5_000))
      return `${[...side].join(' ')} from the rest`
    },
  },
  splitSite: {
    weight: 0.1,
    strike: (stage, random) => {
      const siteOf = (node: string) => stage.world.host(node).site
      const pairs = allPairs(stage.hosts).filter(([a, b]) => siteOf(a) !== siteOf(b))
      cutAll(stage, pairs, random.between(100, 5_000))
      return 'x from y'
    },
  },
  bridge: {
    weight: 0.1,
    strike: (stage, random) => {
      const between = random.pick(stage.hosts).node
      const side = halves(stage, random)
      const pairs = allPairs(stage.hosts).filter(
        ([a, b]) => a !== between && b !== between && side.has(a) !== side.has(b),
      )
      cutAll(stage, pairs, random.between(100, 5_000))
      return `only ${between} reaches both sides`
    },
  },
  ring: {
    weight: 0.05,
    strike: (stage, random) => {
      const order = stage.hosts.map(({ node }) => node as string)
      const near = (a: string, b: string) => {
        const apart = Math.abs(order.indexOf(a) - order.indexOf(b))
        return apart === 1 || apart === order.length - 1
      }
      cutAll(
        stage,
        allPairs(stage.hosts).filter(([a, b]) => !near(a, b)),
        random.between(100, 4_000),
      )
      return 'every node reaches two others'
    },
  },
  unfaithful: {
    weight: 0.05,
    strike: (stage, random) => {
      const loss = random.between(0, 0.3)
      const adversity = { loss, duplication: random.between(0, 0.2), reordering: random.between(0, 0.3) }
      stage.world.setLinkAdversity(adversity)
      stage.during(random.between(500, 4_000), () => stage.world.setLinkAdversity(null))
      return `loses ${(100 * loss).toFixed(0)} %, repeats, reorders`
    },
  },
} satisfies Record<string, Fault>

/** Faults that close no socket, and messages that are taken after the end of their link. */
export const silentLinkFaults = {
  swallow: {
    weight: 0.2,
    strike: onLink((stage, random, node, peer) => {
      swallowAll(stage, [[node, peer]], random.between(50, 8_000))
      return `${node} and ${peer}`
    }),
  },
  silentSplit: {
    weight: 0.1,
    strike: (stage, random) => {
      const { site } = stage.victim(random)
      const isThere = (node: string) => stage.world.host(node).site === site
      const pairs = allPairs(stage.hosts).filter(([a, b]) => isThere(a) !== isThere(b))
      swallowAll(stage, pairs, random.between(2_000, 14_000))
      return `site ${site} from the rest`
    },
  },
  takenLate: {
    weight: 0.5,
    strike: onLink((stage, random, node, peer) => {
      stage.world.cut(node, peer, true)
      stage.during(random.between(5, 1_000), () => stage.world.mend(node, peer))
      return `${node} and ${peer}`
    }),
  },
} satisfies Record<string, Fault>

/** Picks a node and one of its peers, and strikes the link between them. */
function onLink(strike: (stage: Stage, random: Random, node: string, peer: string) => string): Fault['strike'] {
  return (stage, random) => {
    const host = stage.victim(random)
    const peer = stage.peerOf(host, random)
    return peer === null ? null : strike(stage, random, host.node, peer.node)
  }
}

function swallowAll(stage: Stage, pairs: readonly Pair[], forMs: number): void {
  for (const [a, b] of pairs) stage.world.swallow(a, b)
  mendAfter(stage, pairs, forMs)
}

export function cutAll(stage: Stage, pairs: readonly Pair[], forMs: number): void {
  for (const [a, b] of pairs) stage.world.cut(a, b)
  mendAfter(stage, pairs, forMs)
}

/** Cuts a host off from all others and from the control plane. Returns a function that ends this before `forMs`. */
export function cutOff(stage: Stage, host: Host, forMs: number): () => void {
  const { world } = stage
  const others = stage.hosts.filter((other) => other !== host)
  for (const { node } of others) world.cut(host.node, node)
  world.cutEdge(host.node)
  return stage.during(forMs, () => {
    for (const { node } of others) world.mend(host.node, node)
    world.mendEdge(host.node)
  })
}

function mendAfter(stage: Stage, pairs: readonly Pair[], forMs: number): void {
  stage.during(forMs, () => {
    for (const [a, b] of pairs) stage.world.mend(a, b)
  })
}

function halves(stage: Stage, random: Random): ReadonlySet<string> {
  return new Set(stage.hosts.filter(() => random.chance(0.5)).map(({ node }) => node))
}

function allPairs(hosts: readonly Host[]): readonly Pair[] {
  return hosts.flatMap((a, n) => hosts.slice(n + 1).map((b) => [a.node, b.node] as const))
}
