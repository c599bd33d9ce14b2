/** Faults that leave a node running and linked, and the record of which nodes truly have one. */
import { ForeignChain } from '../../support/world/foreign-chain.ts'
import type { Host } from '../../support/world/host.ts'
import type { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import { miscounting } from '../faults/miscounting.ts'

export class Ward {
  readonly world: World
  /** A node with the first kind of fault is of no use as master, and one with the second also slows its master as a standby. */
  readonly ailing = new Map<Host, 'as master' | 'in the sync set'>()
  /** Of the first cluster, if it has an engine. */
  readonly chain: ForeignChain | null
  /** Each of them may cause a switch. */
  restarts = 0
  /** Every master of the first cluster fails, and looks well as a standby. */
  isHopeless = false

  constructor(world: World, kinds: readonly Ailment[], random: Random) {
    this.world = world
    const timing = { isNeeded: random.chance(0.5), blockMs: random.pick([500, 1_000, 5_000]) }
    this.chain =
      kinds.includes('failingEngine') || kinds.includes('allVotesLost')
        ? new ForeignChain(world, world.clusters[0]!.cluster, timing)
        : null
  }

  /** Mostly the master of the first cluster, so that a second fault hits its successor. */
  victim(random: Random): Host {
    const { world } = this
    const hosts = world.nodesOf(world.clusters[0]!.cluster)
    const master = world.masterOf(hosts[0]!.cluster)
    return master !== null && random.chance(0.85) ? master : random.pick(hosts)
  }

  note(host: Host, how: 'as master' | 'in the sync set'): void {
    if (this.ailing.get(host) !== 'in the sync set') this.ailing.set(host, how)
  }
}

/** Causes the fault, and says what it has hit. */
type Strike = (ward: Ward, random: Random) => string

function onVictim(
  how: 'as master' | 'in the sync set',
  strike: (host: Host, ward: Ward, random: Random) => string,
): Strike {
  return (ward, random) => {
    const host = ward.victim(random)
    ward.note(host, how)
    return `${host.node} ${strike(host, ward, random)}`
  }
}

export const AILMENTS = {
  slowAtTimes: onVictim('in the sync set', (host, _, random) => {
    host.slowness = { ...host.slowness, diskMs: 180 }
    host.slowShare = random.pick([0.35, 0.5, 1])
    return `in ${host.slowShare} of its commits`
  }),
  slowByTurns: onVictim('in the sync set', (host, { world }, random) => {
    const [slowMs, wellMs] = [random.pick([5_000, 8_000]), random.pick([2_000, 5_000, 8_000])]
    const turn = (isSlow: boolean) => {
      host.slowness = { ...host.slowness, diskMs: isSlow ? 180 : 0 }
      world.after(isSlow ? slowMs : wellMs, () => turn(!isSlow))
    }
    turn(true)
    return `for ${slowMs} ms, then well for ${wellMs} ms`
  }),
  narrowUplink: onVictim('as master', (host, { world }, random) => {
    const kbit = random.pick([32, 64])
    world.wire!.narrow.set(host, kbit / 1_000)
    return `${kbit} kbit/s`
  }),
  lossyUplink: onVictim('as master', (host) => {
    host.uplinkLoss = 0.6
    return 'loses most packets once'
  }),
  wrongResults: onVictim('as master', (host, { world }) => {
    world.miscount(host.node, miscounting(world.application))
    return ''
  }),
  hungApi: onVictim('as master', (host) => {
    host.isApiHung = true
    return ''
  }),
  failingEngine: onVictim('as master', (host, { chain }, random) => {
    const fault = random.pick(['peers', 'peers', 'votes', 'result'] as const)
    chain!.faults.set(host, fault)
    return fault
  }),

  // These make no node worse than another.
  allVotesLost(ward) {
    const { world, chain } = ward
    for (const host of world.nodesOf(world.clusters[0]!.cluster)) chain!.faults.set(host, 'votes')
    ward.isHopeless = true
    return 'on every host'
  },
  commonLoss({ world }) {
    world.losePackets(0.02)
    return '2 %'
  },
  commonStalls({ world }, random) {
    const stall = () => {
      for (const node of world.hosts.keys()) world.freeze(node)
      world.after(random.between(500, 2_000), () => {
        for (const node of world.hosts.keys()) world.thaw(node)
      })
      world.after(20_000, stall)
    }
    stall()
    return 'every 20 s'
  },
  restart(ward, random) {
    const { world } = ward
    const { node } = random.pick(world.nodesOf(world.clusters[0]!.cluster))
    world.kill(node)
    world.after(random.between(200, 3_000), () => world.start(node))
    ward.restarts += 1
    return node
  },
  /** The chain then needs every other vote. */
  maintenance({ world }) {
    const hosts = world.nodesOf(world.clusters.at(-1)!.cluster)
    for (const { node } of hosts) world.kill(node)
    return hosts[0]!.cluster
  },
} satisfies Record<string, Strike>

export type Ailment = keyof typeof AILMENTS
