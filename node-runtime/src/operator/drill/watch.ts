/** Waits of a drill for the network. */
import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import type { ClusterFacts, NodeFacts, Overview } from '@baton/shared/insight/overview'
import { votes } from '@baton/shared/insight/voting'
import type { NodeStatus } from '../../api/node-service.ts'
import type { Access } from './access.ts'
import type { Part } from './format.ts'
import { masterOf } from './plan.ts'
import { problemLines } from './redundancy.ts'

const LOOK_MS = 250
/** An engine counts as voting until it has missed so many blocks, so a report right after a switch says nothing yet (SG8). */
const ENGINE_BLOCKS = 3

/** What is still missing, as sentences. */
type Missing = (overview: Overview) => readonly string[] | Promise<readonly string[]>

/** A network that cannot be seen is never well. */
export function missingNow(access: Access, missing: Missing): Promise<readonly string[]> {
  return access
    .look()
    .then(missing)
    .catch((error: unknown) => [`${messageOf(error)}.`])
}

/** Returns what is missing when the time is over; nothing, as soon as that is so. @throws the reason of the signal */
export async function lookUntil(
  access: Access,
  missing: Missing,
  { forMs, signal }: { readonly forMs: number; readonly signal?: AbortSignal },
): Promise<readonly string[]> {
  const until = performance.now() + forMs
  for (;;) {
    const lines = await missingNow(access, missing)
    signal?.throwIfAborted()
    if (lines.length === 0 || performance.now() >= until) return lines
    await sleep(LOOK_MS)
  }
}

/** @throws Error when the cluster has left the network */
export function factsOf({ clusters }: Overview, { cluster }: Part): ClusterFacts {
  const facts = clusters.find((one) => one.cluster === cluster)
  if (facts === undefined) throw new Error(`the network no longer has ${cluster}`)
  return facts
}

type StatusOf = (node: string) => Promise<Pick<NodeStatus, 'role' | 'voting'>>

/** Watches one change of master, until the cluster votes with the new one. */
export class Arrival {
  /** Null until it is there. */
  master: NodeFacts | null = null
  readonly #part: Part
  readonly #from: string
  readonly #statusOf: StatusOf
  #engineHeight: number | undefined

  constructor(part: Part, from: string, statusOf: StatusOf) {
    this.#part = part
    this.#from = from
    this.#statusOf = statusOf
  }

  /** @throws BatonError when the new master does not answer */
  async missing(overview: Overview): Promise<readonly string[]> {
    const { cluster, engine } = this.#part
    const facts = factsOf(overview, this.#part)
    const master = masterOf(facts)
    if (master === undefined || master.node === this.#from) return [`No node has taken over from ${this.#from}.`]
    this.master = master
    const silent = problemLines(overview, (problem) => problem.broken && problem.cluster === cluster)
    if (silent.length > 0 || engine === null || (await this.#engineVotes(master.node))) return silent
    return [`The engine of ${master.node} has not been seen to vote yet.`]
  }

  /** The overview may still have what the node reported as a standby, so the node itself is asked. */
  async #engineVotes(master: string): Promise<boolean> {
    const { role, voting = null } = await this.#statusOf(master)
    if (role !== 'master' || voting === null || !votes(voting)) return false
    if (voting.chain === null) return true
    this.#engineHeight ??= voting.chain.height
    return voting.chain.height >= this.#engineHeight + ENGINE_BLOCKS
  }
}
