/** Random histories of arbiter nodes with everything that can happen between them. All nodes must decide the same value for each version. */

import { formatToken, type NodeId } from '@baton/shared/base/ids'
import type { Accepted, Seat } from '@baton/shared/core/mastership/arbiter/types'
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { D } from '../registry/fixture.ts'
import { A, type ArbiterNodes, B, C, foundedNodes, is, pass, readProof } from './fixture.ts'

const E = 'c1-e' as NodeId
export const THREE = [A, B, C]
export const FIVE = [A, B, C, D, E]

const who = fc.nat(4)
export const action = fc.oneof(
  // A message in transit arrives in any order, repeatedly, or never.
  { weight: 12, arbitrary: fc.record({ do: fc.constant('arrive' as const), which: fc.nat() }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('repeat' as const), which: fc.nat() }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('lose' as const), which: fc.nat() }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('ring' as const), which: fc.nat() }) },
  { weight: 3, arbitrary: fc.record({ do: fc.constant('claim' as const), who, refused: fc.boolean() }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constant('reshape' as const), who, size: fc.nat(4) }) },
  // Any node may request a pause at any time. Each pause is a change that the nodes compete for.
  { weight: 6, arbitrary: fc.record({ do: fc.constant('pause' as const), who, ms: fc.integer({ min: -3, max: 9 }) }) },
  fc.record({ do: fc.constant('confirm' as const), who }),
  fc.record({ do: fc.constant('report' as const), who }),
  fc.record({ do: fc.constant('restart' as const), who }),
  fc.record({ do: fc.constant('wipe' as const), who }),
  fc.record({ do: fc.constant('putBack' as const), who }),
  fc.record({ do: fc.constant('cut' as const), who }),
  fc.record({ do: fc.constant('mend' as const), who }),
  { weight: 2, arbitrary: fc.record({ do: fc.constant('wait' as const), ms: fc.constantFrom(1, 20, 300, 2_000) }) },
)
export type Action = typeof action extends fc.Arbitrary<infer Value> ? Value : never

/**
 * Checks that each version has at most one decided value and each token one grant, and that every proof belongs to a
 * decided grant under one ballot.
 */
class Agreement {
  readonly #byVersion = new Map<number, string>()
  readonly #byToken = new Map<string, string>()
  #seen = 0

  check(nodes: ArbiterNodes): void {
    for (const { decided } of nodes.told.slice(this.#seen)) this.#decided(decided, nodes.names.length)
    this.#seen = nodes.told.length
  }

  #decided({ value: { registry, proof } }: Accepted, nodes: number): void {
    if (registry.status !== 'founded') return
    const { syncSet, master, orders, pause, frozen, lastGrant, nodes: known } = registry
    const content = JSON.stringify([syncSet, master, orders, pause, frozen, lastGrant, [...known.keys()].sort()])
    this.#one(this.#byVersion, `version ${registry.version}`, registry.version, content)
    this.#one(this.#byToken, `token ${formatToken(lastGrant)}`, formatToken(lastGrant), JSON.stringify(lastGrant))
    const { signed, signers } = readProof(proof!)
    expect(signed.grant.nonce).toBe(lastGrant.nonce)
    expect(2 * new Set(signers).size).toBeGreaterThan(nodes)
  }

  #one<Key>(known: Map<Key, string>, what: string, key: Key, content: string): void {
    const before = known.get(key)
    if (before !== undefined && before !== content) throw new Error(`${what} decided twice: ${before} and ${content}`)
    known.set(key, content)
  }
}

export class History {
  readonly nodes: ArbiterNodes
  readonly agreement = new Agreement()
  readonly #away = new Set<NodeId>()
  /** A copy of each disk from when it was last put back. */
  readonly #copies = new Map<NodeId, Seat>()

  constructor(names: readonly NodeId[]) {
    this.nodes = foundedNodes(names)
    this.agreement.check(this.nodes)
  }

  run(actions: readonly Action[]): void {
    for (const each of actions) {
      this.act(each)
      this.agreement.check(this.nodes)
    }
  }

  /** Opens all links and stops losing messages. Then one node must become master, and all must know the same. */
  settle(): void {
    const { nodes } = this
    nodes.mend(...this.#away)
    for (let second = 0; second < 12; second++) {
      for (const name of nodes.names) nodes.report(name)
      nodes.advance(1_000)
    }
    const [first] = nodes.names
    const request = nodes.confirm(first!, nodes.known(first!))
    nodes.advance(3_000)
    for (const name of nodes.names) nodes.report(name)
    nodes.advance(1_000)
    this.agreement.check(nodes)
    const outcome = nodes.outcomes.get(request)
    if (outcome?.ok === false) expect(['NOT_CURRENT_MASTER', 'CLUSTER_FROZEN']).toContain(outcome.code)
    else expect(outcome).toEqual({ ok: true })
    const versions = nodes.names.map((name) => nodes.known(name).version)
    expect(new Set(versions).size).toBe(1)
  }

  /** Performs an action without checking the decisions. */
  act(each: Action): void {
    const { nodes } = this
    const { letters, names } = nodes
    const at = (which: number) => which % Math.max(1, letters.length)
    switch (each.do) {
      case 'arrive':
        for (const letter of letters.splice(at(each.which), 1)) nodes.arrive(letter)
        return
      case 'repeat':
        if (letters.length > 0 && letters.length < 200) letters.push(letters[at(each.which)]!)
        return
      case 'lose':
        letters.splice(at(each.which), 1)
        return
      case 'ring': {
        const set = nodes.timersSet
        const timer = set[each.which % Math.max(1, set.length)]
        if (timer !== undefined) nodes.ring(timer)
        return
      }
      case 'wait':
        nodes.now += each.ms
        return
      default:
        this.#doAs(each, names[each.who % names.length]!)
    }
  }

  #doAs(each: Extract<Action, { readonly who: number }>, node: NodeId): void {
    const { nodes } = this
    const knows = nodes.states.get(node)!.decided?.value.registry.status === 'founded'
    switch (each.do) {
      case 'claim':
        if (knows) nodes.claim(node, each.refused ? { kind: 'refused' } : { kind: 'silence', forMs: 1_000 })
        return
      case 'reshape':
        if (knows) nodes.reshape(node, [...new Set([node, ...nodes.names.slice(0, each.size)])])
        return
      case 'pause':
        nodes.pause(node, each.ms)
        return
      case 'confirm':
        if (knows) nodes.confirm(node, nodes.known(node))
        return
      case 'report':
        nodes.report(node)
        return
      case 'restart':
        nodes.restart(node)
        return
      case 'wipe': {
        // Only fewer than half of the disks may be lost. Otherwise the memory of the cluster is gone.
        const lost = nodes.names.filter((name) => nodes.disks.get(name)!.accepted === null)
        const mayLose = lost.includes(node) || 2 * (lost.length + 1) < nodes.names.length
        if (mayLose) nodes.wipe(node)
        return
      }
      case 'putBack': {
        // All other nodes must be available, because a majority alone may not know what the copy lacks.
        const others = nodes.names.filter((name) => name !== node)
        const isWhole = others.every((name) => nodes.states.get(name)!.votingStatus.kind === 'seated')
        if (this.#away.size > 0 || !isWhole) return
        const copy = this.#copies.get(node)
        this.#copies.set(node, nodes.disks.get(node)!)
        if (copy === undefined) return
        nodes.putBack(node, copy)
        for (const m of ['recall', 'memory'] as const) pass(nodes, is(m))
        return
      }
      case 'cut':
        if (2 * (this.#away.size + 1) < nodes.names.length) {
          this.#away.add(node)
          nodes.cut(node)
        }
        return
      case 'mend':
        if (this.#away.delete(node)) nodes.mend(node)
        return
    }
  }
}
