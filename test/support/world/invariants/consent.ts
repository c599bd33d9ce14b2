/**
 * No acknowledged block is replaced, and no vote is contradicted, unless an operator has consented to those heights. A fallback is no consent.
 * Unlike the other invariants, this one assumes nothing about disks or registries. Its only limit is `#isForgotten`.
 */

import type { ClusterId, Hash, Height, NodeId } from '@baton/shared/base/ids'
import { allProposals } from '@baton/shared/core/chain/consensus/proposal-book'
import { allVotes } from '@baton/shared/core/chain/consensus/vote-keeper'
import type { RegistryInput, RegistryStep } from '@baton/shared/core/mastership/registry/messages'
import type { NodeInput } from '@baton/shared/core/node/io'
import type { MemoryDisk } from '../../memory-store.ts'
import type { WorldAuthority } from '../authority.ts'
import { certificateIn } from '../decoded.ts'
import type { Host } from '../host.ts'
import { actsIn, describeProposal, describeVote, textOf } from './recovery-ends.ts'
import type { InvariantName, Scene, SignedAct } from './scene.ts'

/** A link must have been open for so long before its other end counts as heard. */
const HEARD_MS = 1_000

/** An acknowledged block, or a signed act. */
type Promised = { readonly at: number; readonly height: Height } & (
  | { readonly block: Hash; readonly act?: never }
  | { readonly act: SignedAct; readonly block?: never }
)

export class Consent {
  /** Only the seeds that restore registries judge this invariant. */
  isJudged = false
  /** How many blocks and acts were overruled within the limit, and how many with consent. */
  readonly forgotten = { blocks: 0, acts: 0 }
  readonly consented = { blocks: 0, acts: 0 }
  readonly #scene: Scene
  readonly #blocks = new Map<number, Promised>()
  /** From this height on, the chain has forked within the limit, and nodes may have either block. */
  #forkedAt = Number.POSITIVE_INFINITY
  readonly #acts = new Map<string, Promised>()
  readonly #consents: { readonly at: number; readonly above: number }[] = []
  readonly #linkedAt = new Map<Host, Map<NodeId, number>>()
  /** The nodes that their cluster must hear before it votes. */
  readonly #awaited = new Set<Host>()
  /** The disks right after the loss. A node that later cuts its log has not lost it by a fault. */
  readonly #left = new Map<Host, MemoryDisk>()
  /** The highest height that each registry has heard of from each node. */
  readonly #reported = new Map<WorldAuthority, Map<NodeId, number>>()
  /** The highest height that the registry of a cluster knew of its whole sync set after the loss. */
  readonly #recorded = new Map<ClusterId, number>()
  /** The clusters whose registry came back empty. */
  readonly #unfounded = new Set<ClusterId>()

  constructor(scene: Scene) {
    this.#scene = scene
  }

  /** Call this when the disks of the cluster have been replaced, with the registry that its nodes will use. */
  struck(registry: WorldAuthority, isReplaced: boolean): void {
    const { cluster, state } = registry
    const hosts = [...this.#scene.hosts.values()].filter((host) => host.cluster === cluster)
    const syncSet = state.registry.status === 'founded' ? state.registry.syncSet : []
    for (const host of hosts) {
      this.#left.set(host, host.disk.copy())
      if (isReplaced || syncSet.includes(host.node)) this.#awaited.add(host)
    }
    const heights = syncSet.map((node) => this.#reported.get(registry)?.get(node) ?? 0)
    if (!isReplaced) this.#recorded.set(cluster, Math.min(...heights))
    if (syncSet.length === 0) this.#unfounded.add(cluster)
  }

  /** An operator has replaced this host by an empty one. */
  discarded(host: Host): void {
    this.#left.delete(host)
  }

  began(host: Host): void {
    this.#linkedAt.set(host, new Map())
  }

  stepped(host: Host, input: NodeInput): void {
    if (input.kind !== 'link') return
    if (input.up) this.#linkedAt.get(host)?.set(input.peer, this.#scene.now())
    else this.#linkedAt.get(host)?.delete(input.peer)
  }

  registryStepped(from: WorldAuthority, input: RegistryInput, { rejected }: RegistryStep): void {
    if (!this.isJudged || rejected !== undefined) return
    const hosts = () => [...this.#scene.hosts.values()].filter(({ cluster }) => cluster === from.cluster)
    if (input.kind === 'report') {
      const heights = this.#reported.get(from) ?? new Map()
      this.#reported.set(from, heights.set(input.node, input.report.height))
    }
    if (input.kind === 'operator' && ['allow-data-loss', 'end-recovery'].includes(input.action.act)) {
      const tips = hosts().map(({ alive, state }) => (alive ? state.chain.tip.height : 0))
      this.#consents.push({ at: this.#scene.now(), above: Math.max(...tips) })
    }
    // RC3: a registry that has forgotten nothing waits for a silent node of its sync set only until the fallback.
    if (input.kind === 'recovered' && input.by.kind === 'log' && this.#recorded.has(from.cluster))
      for (const host of hosts()) if (input.by.missing?.includes(host.node)) this.#awaited.delete(host)
  }

  signed(host: Host, act: SignedAct): void {
    if (!this.isJudged) return
    const first = this.#acts.get(act.place)
    if (first?.act?.value === act.value) return
    this.#acts.set(act.place, { at: this.#scene.now(), height: act.height as Height, act })
    if (first === undefined) return
    const what = `${host.node} signs ${textOf(act)} after ${first.act!.value}`
    this.#judge('no vote is contradicted without consent', what, first, host, [host.cluster])
  }

  acknowledged(host: Host, height: Height): void {
    if (!this.isJudged) return
    const stored = host.disk.blocks.get(height)
    const certificate = host.state.log.decided.get(height)?.certificate ?? (stored && certificateIn(stored.certificate))
    if (certificate === undefined) return
    this.decided(host, certificate)
    if (!this.#blocks.has(height)) this.#blocks.set(height, { at: this.#scene.now(), height, block: certificate.block })
  }

  decided(host: Host, { height, block, votes }: ReturnType<typeof certificateIn>): void {
    const first = this.#blocks.get(height)
    if (first === undefined || first.block === block || height >= this.#forkedAt) return
    this.#blocks.delete(height)
    const voters = votes.map(({ cluster }) => cluster)
    const what = `${host.node} takes another block ${height}`
    const before = this.forgotten.blocks
    this.#judge('no acknowledged block is replaced without consent', what, first, host, voters)
    if (this.forgotten.blocks > before) this.#forkedAt = height
  }

  #judge(invariant: InvariantName, what: string, first: Promised, by: Host, voters: readonly ClusterId[]): void {
    const kind = first.act === undefined ? 'blocks' : 'acts'
    const isHeard = (host: Host) =>
      host === by || this.#scene.now() - (this.#linkedAt.get(by)?.get(host.node) ?? Infinity) >= HEARD_MS
    const holders = [...this.#scene.hosts.values()].filter((host) => this.#knows(host, first))
    // An operator gives up only what is not at hand.
    const isConsented = this.#consents.some(({ at, above }) => first.at <= at && first.height > above)
    const heard = holders.find(isHeard)
    const awaited = holders.find((host) => this.#awaited.has(host) && voters.includes(host.cluster))
    if (heard === undefined && isConsented) this.consented[kind] += 1
    else if ((heard ?? awaited) === undefined && this.#isForgotten(first, voters)) this.forgotten[kind] += 1
    else this.#scene.breach(invariant, `${what}, ${this.#who(heard ?? awaited, first)}`)
  }

  /**
   * The one limit: every party has forgotten, and none can tell. No node that is heard or awaited has the block or vote on its disk, in its archive
   * or in its memory, and no registry has heard of that height. That suffices for a vote, which may never have reached anybody. A block has
   * been on the disks of a quorum, and an empty disk shows that it has forgotten. So the loss of a block must also be invisible: a stale disk has
   * replaced one that had reached its height, or a voter has only empty disks and an empty registry, as at its first start.
   */
  #isForgotten(first: Promised, voters: readonly ClusterId[]): boolean {
    if (voters.some((cluster) => (this.#recorded.get(cluster) ?? 0) >= first.height)) return false
    if (first.act !== undefined || voters.some((cluster) => this.#looksNew(cluster))) return true
    const hides = ({ lost, put }: Host['rollbacks'][number]) => put.tip < first.height && lost.tip + 1 >= first.height
    return [...this.#scene.hosts.values()].some(({ rollbacks }) => rollbacks.some(hides))
  }

  #looksNew(cluster: ClusterId): boolean {
    const hosts = [...this.#scene.hosts.values()].filter((host) => host.cluster === cluster)
    return this.#unfounded.has(cluster) && hosts.every(({ emptied }) => emptied)
  }

  #knows(host: Host, { height, block, act }: Promised): boolean {
    const { archive, disk, alive, cluster, state } = host
    const disks = [disk, this.#left.get(host), archive].filter((one) => one != null)
    if (act === undefined) return disks.some((one) => decisionOn(one, height) === block)
    const isOwn = cluster === act.cluster
    if (isOwn && disks.some(({ entries }) => actsIn(cluster, entries).has(textOf(act)))) return true
    // A node that has kept the block of that height knows that no vote is due there.
    if ([this.#left.get(host), archive].some((one) => (one?.tip ?? 0) >= height)) return true
    const { consensus } = state
    if (isOwn || !alive || (consensus.kind !== 'running' && consensus.kind !== 'decided')) return false
    const votes = [...allVotes(consensus.votes)].map((vote) => describeVote(vote.cluster, vote))
    const proposals = [...allProposals(consensus.proposals)].map((one) => describeProposal(one.cluster, one))
    return [...votes, ...proposals].some((one) => textOf(one) === textOf(act))
  }

  #who(holder: Host | undefined, { height }: Promised): string {
    if (holder === undefined) return 'although an empty disk or the registry shows the loss'
    return `although ${(holder.archive?.tip ?? 0) >= height ? 'the archive of ' : ''}${holder.node} has the first`
  }
}

function decisionOn({ blocks, entries }: MemoryDisk, height: Height): Hash | undefined {
  const decisions = entries.flatMap(({ kind, body }) => (kind === 'decided' ? certificateIn(body) : []))
  return blocks.get(height)?.hash ?? decisions.find((one) => one.height === height)?.block
}
