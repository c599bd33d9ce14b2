/**
 * Replacing the key of an arbiter node (MJ1). Genesis names the arbiter nodes; the cluster's owner signs a new key for a
 * name. So a host with a lost disk, lost key or stolen key can be replaced. Links and votes require the present key.
 * Signatures by former keys stay valid in grants, because grants are kept with the chain.
 */

import type { ClusterId, NodeId, PublicKey } from '../base/ids.ts'
import { clusterOf } from '../formats/genesis/schema.ts'
import type { ArbiterKey } from '../formats/statements/types.ts'
import type { Trust } from './authority-keys.ts'

/**
 * Applies verified changes, given in any order. The changes of a node apply by number, without gaps. Of two with the same
 * number the first in `changes` wins, and a process that received the other one first keeps that one. This is safe: a new
 * arbiter node has no vote before all others have told it their state, so of two hosts with one name at most one ever
 * votes.
 */
export function withArbiterKeys(trust: Trust, changes: readonly ArbiterKey[]): Trust {
  const inOrder = [...changes].sort((a, b) => a.sequence - b.sequence)
  return inOrder.reduce((known, change) => (isNext(known, change) ? changed(known, change) : known), trust)
}

/** Why this change is neither applied already nor the next one to apply: one line, or null. */
export function arbiterKeyProblem(trust: Trust, change: ArbiterKey): string | null {
  const { cluster, node, sequence, from, to } = change
  const keys = keysOfArbiterNode(trust, cluster, node)
  const present = keys.at(-1)
  if (present === undefined) return `${node} is not an arbiter node of ${cluster}`
  // A repeated change is accepted.
  if (keys[sequence - 1] === from && keys[sequence] === to) return null
  if (sequence !== keys.length)
    return `it is change ${sequence} of the key of ${node}, but the next one must be ${keys.length}`
  if (from !== present) return `it replaces ${from}, but the present key of ${node} is ${present}`
  // With the key of another arbiter node a host would have two votes, and with a former key it would be two nodes at once.
  const taken = arbiterNodesOf(trust, cluster).flatMap((one) => keysOfArbiterNode(trust, cluster, one.node))
  return taken.includes(to) ? `${to} is or was the key of an arbiter node of ${cluster}` : null
}

/** The present key of an arbiter node; undefined when the node is not one. */
export function presentKey(trust: Trust, cluster: ClusterId, node: NodeId): PublicKey | undefined {
  return arbiterNodesOf(trust, cluster).find((one) => one.node === node)?.key
}

/** Every key that this arbiter node has had, the present one last. Empty when the node is not one. */
export function keysOfArbiterNode(trust: Trust, cluster: ClusterId, node: NodeId): readonly PublicKey[] {
  const present = presentKey(trust, cluster, node)
  if (present === undefined) return []
  const former = (trust.formerArbiterKeys ?? []).filter((key) => key.cluster === cluster && key.node === node)
  return [...former.map(({ key }) => key), present]
}

function arbiterNodesOf(
  trust: Trust,
  cluster: ClusterId,
): readonly { readonly node: NodeId; readonly key: PublicKey }[] {
  return clusterOf(trust, cluster)?.arbiter?.members ?? []
}

function isNext(trust: Trust, change: ArbiterKey): boolean {
  return (
    change.sequence === keysOfArbiterNode(trust, change.cluster, change.node).length &&
    arbiterKeyProblem(trust, change) === null
  )
}

function changed(trust: Trust, { cluster, node, from, to }: ArbiterKey): Trust {
  return {
    ...trust,
    clusters: trust.clusters.map((each) => {
      if (each.cluster !== cluster || each.arbiter === undefined) return each
      const nodes = each.arbiter.members.map((one) => (one.node === node ? { node, key: to } : one))
      return { ...each, arbiter: { ...each.arbiter, members: nodes } }
    }),
    formerArbiterKeys: [...(trust.formerArbiterKeys ?? []), { cluster, node, key: from }],
  }
}
