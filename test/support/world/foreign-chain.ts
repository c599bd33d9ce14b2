/** The chain of one cluster's validator, with a daemon on each host that has its own peers. Only votes and blocks are played: nothing is signed. */
import type { ClusterId } from '@baton/shared/base/ids'
import type { NodeEngine } from '@baton/shared/formats/engine-report'
import { cutOffBeside } from '../../../node-runtime/src/daemon/engines/cometbft/cut-off.ts'
import type { Host } from './host.ts'
import type { World } from './world.ts'

const STALLED_MS = 14_000

interface Daemon {
  height: number
  movedAt: number
  missedInRow: number
  problem: string | null
}

export class ForeignChain {
  /** `peers`: the daemon hears and reaches nobody, and does not know it. `votes`: only its votes get lost. `result`: it computes other hashes. */
  readonly faults = new Map<Host, 'peers' | 'votes' | 'result'>()
  /** When the last block with the vote of the validator was decided. */
  votedAt: number
  readonly #world: World
  readonly #cluster: ClusterId
  readonly #isNeeded: boolean
  readonly #daemons = new Map<Host, Daemon>()
  #height = 10
  #missedInRow = 0
  #signed = 10

  /** @param isNeeded the chain decides nothing without this validator */
  constructor(world: World, cluster: ClusterId, { isNeeded, blockMs }: { isNeeded: boolean; blockMs: number }) {
    this.#world = world
    this.#cluster = cluster
    this.#isNeeded = isNeeded
    this.votedAt = world.now
    for (const host of world.nodesOf(cluster))
      this.#daemons.set(host, { height: 10, movedAt: world.now, missedInRow: 0, problem: null })
    world.moves.enginesOf = (host) => (host.cluster === cluster ? this.#reports(host) : [])
    const next = () => {
      this.#decide()
      this.#follow()
      world.after(blockMs, next)
    }
    next()
  }

  #decide(): void {
    const master = this.#world.masterOf(this.#cluster)
    const isSigned = master !== null && !master.frozen && this.#daemons.get(master)!.height === this.#height
    if (isSigned) this.#signed = this.#height + 1
    const hasVote = isSigned && !this.faults.has(master)
    if (!hasVote && this.#isNeeded) return
    this.#height += 1
    this.#missedInRow = hasVote ? 0 : this.#missedInRow + 1
    if (hasVote) this.votedAt = this.#world.now
  }

  #follow(): void {
    for (const [host, daemon] of this.#daemons) {
      const fault = this.faults.get(host)
      if ((fault === undefined || fault === 'votes') && daemon.height < this.#height)
        Object.assign(daemon, { height: this.#height, movedAt: this.#world.now, missedInRow: this.#missedInRow })
      if (!host.alive || host.frozen) continue
      const seen = {
        chain: 'foreign',
        height: daemon.height,
        peers: 1,
        isMaster: host === this.#world.masterOf(host.cluster),
      }
      daemon.problem = cutOffBeside(seen, this.#reports(host))
      // A process that has started again does not know that it has an engine.
      if (host.state.config.engine !== true)
        host.state = { ...host.state, config: { ...host.state.config, engine: true } }
      host.feed({ kind: 'engine', ready: daemon.problem === null })
    }
  }

  #reports(to: Host): readonly NodeEngine[] {
    const master = this.#world.masterOf(this.#cluster)
    const isLost = master !== null && ['peers', 'votes'].includes(this.faults.get(master) ?? '')
    const heard = [...this.#daemons].filter(([host]) => host === to || this.#world.flows(host, to))
    return heard.map(([host, daemon]) => {
      const { height, missedInRow, problem } = daemon
      const fault = this.faults.get(host)
      const standing = {
        id: 'foreign',
        height,
        lastBlockMsAgo: 0,
        stalled: this.#world.now - daemon.movedAt >= STALLED_MS,
        missedInRow,
        membership: 'in',
      } as const
      const chain = {
        height,
        result: `${fault === 'result' ? 'bad' : ''}${height}`,
        signed: this.#signed,
        blocks: 0,
        missed: 0,
        evidence: 0,
        accusedAt: null,
        peers: 1,
        lacksVote: this.#isNeeded && isLost && fault !== 'peers' && host !== master,
        ...(problem === null && { standing }),
      }
      return { node: host.node, kind: 'cometbft', problem, chain }
    })
  }
}
