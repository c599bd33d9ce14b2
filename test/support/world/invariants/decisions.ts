/** MJ1: every value that a majority of a cluster's disks has accepted under one ballot builds on what was decided before. */

import type { Instant, NodeId } from '@baton/shared/base/ids'
import type { Ballot } from '@baton/shared/core/mastership/arbiter/ballot'
import { highestBallot, isAbove, majorityOf } from '@baton/shared/core/mastership/arbiter/ballot'
import type { Ask, RegisterValue } from '@baton/shared/core/mastership/arbiter/types'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import type { Hearing } from '@baton/shared/core/mastership/registry/types'
import type { Clock } from '../clock.ts'

/** What an arbiter node has proposed, and what the proposal is based on. */
export interface Proposed {
  readonly ballot: Ballot
  /** The ballot of the value that it builds on; null when it founds the cluster. */
  readonly base: Ballot | null
  readonly value: RegisterValue
  readonly ask: Ask
  readonly hearing: Hearing
  readonly events: readonly RegistryEvent[]
  /** True time of the proposal, and the clock of the arbiter node that made it. */
  readonly at: Instant
  readonly clock: Pick<Clock, 'rate' | 'offsetMs'>
}

export class Decisions {
  readonly #nodes: readonly NodeId[]
  readonly #breach: (sentence: string) => void
  readonly #proposed = new Map<string, Proposed>()
  /** Which disks have accepted each ballot now, and which ever have. */
  readonly #accepted = new Map<string, Set<NodeId>>()
  readonly #ever = new Map<string, Set<NodeId>>()
  /** Ballots that are decided, or that a decided value builds on, oldest first. */
  readonly #line: string[] = []

  constructor(nodes: readonly NodeId[], breach: (sentence: string) => void) {
    this.#nodes = nodes
    this.#breach = breach
  }

  proposes(proposed: Proposed): void {
    const key = keyOf(proposed.ballot)
    const known = this.#proposed.get(key)
    if (known !== undefined) this.#breach(`two values under ballot ${key}`)
    this.#proposed.set(key, proposed)
  }

  /** This disk has accepted the ballot. Returns what is newly decided by it, oldest first. */
  accepts(node: NodeId, ballot: Ballot): readonly Proposed[] {
    const key = keyOf(ballot)
    const by = this.#accepted.get(key) ?? new Set()
    this.#accepted.set(key, by.add(node))
    this.#ever.set(key, (this.#ever.get(key) ?? new Set()).add(node))
    return by.size < majorityOf(this.#nodes) ? [] : this.#decided(key)
  }

  /** An arbiter node reports a decision: a majority must have had it on disk. Returns what is newly decided by it, oldest first. */
  tells(node: NodeId, ballot: Ballot): readonly Proposed[] {
    const key = keyOf(ballot)
    const by = this.#ever.get(key)?.size ?? 0
    if (2 * by > this.#nodes.length) return this.#decided(key)
    this.#breach(
      `${node} reports ${key} as decided, but only ${by} of ${this.#nodes.length} arbiter nodes have accepted it`,
    )
    return []
  }

  /** A disk is lost. Only what was already decided still counts as accepted by it. */
  emptied(node: NodeId): void {
    for (const [key, by] of this.#accepted) if (!this.#line.includes(key)) by.delete(node)
  }

  /**
   * Disks were put back to an earlier state. A decision that is on no disk any more is forgotten, with everything after
   * it. The arbiter nodes cannot know of it, and use its ballots again. Returns the newest decision that is left, or
   * null when nothing decided was lost.
   */
  putBack(disks: ReadonlyMap<NodeId, Ballot | null>): Proposed | null {
    const left = highestBallot(disks.values())
    for (const [key, by] of this.#accepted) {
      if (this.#line.includes(key)) continue
      const { ballot } = this.#proposed.get(key)!
      for (const node of by) if (isAbove(ballot, disks.get(node) ?? null)) by.delete(node)
    }
    const isLost = (key: string | undefined) => key !== undefined && isAbove(this.#proposed.get(key)!.ballot, left)
    if (!isLost(this.#line.at(-1))) return null
    while (isLost(this.#line.at(-1))) this.#line.pop()
    for (const key of [...this.#proposed.keys()].filter(isLost)) {
      for (const known of [this.#proposed, this.#accepted, this.#ever]) known.delete(key)
    }
    return this.#proposed.get(this.#line.at(-1)!)!
  }

  #decided(key: string): readonly Proposed[] {
    if (this.#line.includes(key)) return []
    const head = this.#line.at(-1)
    const news: Proposed[] = []
    for (let at: string | null = key; at !== null && at !== head;) {
      const proposed = this.#proposed.get(at)
      if (proposed === undefined || this.#line.includes(at)) {
        this.#breach(`the decision under ${key} builds on ${at}, although ${head} was decided`)
        return []
      }
      news.unshift(proposed)
      at = proposed.base === null ? null : keyOf(proposed.base)
      if (at === null && head !== undefined) this.#breach(`the cluster was founded again under ${key}`)
    }
    for (const { ballot } of news) this.#line.push(keyOf(ballot))
    return news
  }
}

function keyOf({ counter, node }: Ballot): string {
  return `${counter}/${node}`
}
