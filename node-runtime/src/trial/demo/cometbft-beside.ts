/** A CometBFT chain under the clusters of the demo: each cluster is one of its validators, and a client writes to it. */
import { join } from 'node:path'
import type { NetworkFiles } from '../../operator/network/init.ts'
import { CometbftChain } from '../local-network/cometbft/chain.ts'
import { SignedPlaces } from '../local-network/cometbft/signatures.ts'
import { VotesSeen } from '../local-network/cometbft/votes-seen.ts'
import { Writes } from '../local-network/cometbft/writes.ts'
import type { Fault } from './figures.ts'

export interface VoteGap {
  readonly case: string
  readonly cluster: string
  /** Blocks without the vote of the cluster, from the fault until the network was whole again. */
  readonly missedBlocks: number
  /** From the fault to a block with a later vote of the cluster; null when it has not voted again. */
  readonly silentMs: number | null
}

export interface CometbftFindings {
  readonly height: number
  readonly written: { readonly submitted: number; readonly confirmed: number; readonly lost: number }
  readonly votes: readonly VoteGap[]
  /** Places for which signatures were seen in the logs of the nodes. */
  readonly signed: number
  /** Proofs that a validator has signed two contents for one place, from the chain and from the logs of the nodes. */
  readonly signedTwice: number
  readonly wrong: readonly string[]
  /** What could not be checked. */
  readonly unknown: readonly string[]
}

/** Seventeen processes share the cores of this machine. */
const PAUSE_MS = 500
/** A fast machine ends a tour after few blocks, which would leave little to check. */
const TOUR_BLOCKS_MIN = 24
const BLOCKS_AFTER = 2
const LOOK_MS = 1_000
const WRITES_SHOWN = 3

export class CometbftBeside {
  readonly #chain: CometbftChain
  readonly #votes: VotesSeen
  readonly #writes: Writes
  readonly #signed: readonly SignedPlaces[]
  #looking: NodeJS.Timeout | null = null

  private constructor(files: NetworkFiles, chain: CometbftChain) {
    this.#chain = chain
    this.#votes = new VotesSeen(chain)
    this.#writes = new Writes(chain)
    this.#signed = files.genesis.clusters.map(({ cluster }) => {
      const folders = files.nodes.filter((node) => node.cluster === cluster).map(({ dataFolder }) => dataFolder)
      return new SignedPlaces(cluster, folders)
    })
  }

  /** Call before the nodes start: they start CometBFT. @throws BatonError CONFIG_INVALID when CometBFT is not installed */
  static async create(files: NetworkFiles, folder: string): Promise<CometbftBeside> {
    const nodesOf = (cluster: string) => files.nodes.filter((each) => each.cluster === cluster).map(({ node }) => node)
    const clusters = files.genesis.clusters.map(({ cluster }) => cluster)
    const chain = await CometbftChain.create(
      join(folder, 'cometbft'),
      Object.fromEntries(clusters.map((cluster) => [cluster, nodesOf(cluster)])),
      PAUSE_MS,
    )
    for (const node of files.nodes) chain.giveTo(node)
    return new CometbftBeside(files, chain)
  }

  /** Resolves when all validators vote. */
  async start(): Promise<void> {
    this.#votes.start()
    this.#looking = setInterval(() => this.#lookAtLogs(), LOOK_MS)
    await this.allVote()
    this.#writes.start()
  }

  /** Waits until all validators vote. */
  allVote(): Promise<void> {
    return this.#chain.allVote(this.#chain.homes[0]!.name)
  }

  /** Since `start`. */
  get blocks(): VotesSeen['blocks'] {
    return this.#votes.blocks
  }

  /** One line for the views. */
  line(): string {
    const last = this.#votes.blocks.at(-1)
    const { submitted, confirmed } = this.#writes
    const votes =
      last === undefined ? 'no block yet' : `height ${last.height}, votes of ${last.signed.toSorted().join(' ')}`
    return `CometBFT  ${votes}   ${confirmed.size} of ${submitted} writes confirmed`
  }

  /** Call while the nodes run. Does not throw for what it finds. */
  async check(faults: readonly Fault[]): Promise<CometbftFindings> {
    const { homes } = this.#chain
    const unknown: string[] = []
    const attempt = async <Value>(what: string, read: () => Promise<Value> | Value, otherwise: Value) => {
      try {
        return await read()
      } catch (error) {
        unknown.push(`${what}: ${(error as Error).message}`)
        return otherwise
      }
    }
    const first = homes[0]!.name
    if (faults.length > 0)
      await attempt('CometBFT makes no blocks', () => this.#chain.reaches(first, TOUR_BLOCKS_MIN), 0)
    await this.#writes.stop()
    const end = Math.max(0, ...this.#writes.confirmed.values(), this.#votes.blocks.at(-1)?.height ?? 0) + BLOCKS_AFTER
    for (const { name } of homes) {
      await attempt(`the CometBFT node of ${name} lacks blocks`, () => this.#chain.reaches(name, end), 0)
    }
    await this.#votes.stop()
    const lost = await attempt('what CometBFT has stored', () => this.#writes.lost(), [])
    const proofs = await attempt('the blocks of CometBFT', () => this.#chain.evidence(first, end), [])
    for (const places of this.#signed) await attempt('what a cluster has signed', () => places.look(), undefined)
    const twice = this.#signed.flatMap((places) => places.twice)
    const votes = faults.flatMap((fault) => voteGaps(fault, this.#votes.blocks))
    return {
      height: end,
      written: { submitted: this.#writes.submitted, confirmed: this.#writes.confirmed.size, lost: lost.length },
      votes,
      signed: this.#signed.reduce((sum, places) => sum + places.seen, 0),
      signedTwice: proofs.length + twice.length,
      wrong: [
        ...lost.slice(0, WRITES_SHOWN).map((key) => `CometBFT has confirmed ${key}, and a node lacks it`),
        ...proofs.map((proof) => `a block of CometBFT proves two signatures: ${JSON.stringify(proof)}`),
        ...twice,
        ...votes.flatMap(({ case: name, cluster, silentMs }) =>
          silentMs === null ? [`${name}: ${cluster} does not vote on the CometBFT chain any more`] : [],
        ),
      ],
      unknown,
    }
  }

  /** Call when the nodes have ended: killed ones leave their engines running. */
  stop(): void {
    if (this.#looking !== null) clearInterval(this.#looking)
    void this.#votes.stop()
    void this.#writes.stop()
    this.#chain.stop()
  }

  #lookAtLogs(): void {
    for (const places of this.#signed) {
      try {
        places.look()
      } catch {
        // A node that is being killed or started. The check at the end reports what stays unreadable.
      }
    }
  }
}

export function voteGaps(fault: Fault, blocks: VotesSeen['blocks']): readonly VoteGap[] {
  const after = blocks.filter(({ atMs }) => atMs >= fault.atMs)
  return fault.lostMasters.map(({ cluster }) => {
    const missed = after.filter(({ atMs, signed }) => atMs <= fault.healedAtMs && !signed.includes(cluster))
    // The cluster may have voted for the first of these blocks before the fault.
    const again = after.slice(1).find(({ signed }) => signed.includes(cluster))
    const silentMs = again === undefined ? null : Math.round(again.atMs - fault.atMs)
    return { case: fault.case, cluster, missedBlocks: missed.length, silentMs }
  })
}
