/** What the invariants of a world read, and how they report a breach. They do not rely on what nodes say about themselves. */

import { type ClusterId, compareTokens, type NodeId, type Token } from '@baton/shared/base/ids'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import type { WorldAuthority } from '../authority.ts'
import type { Host } from '../host.ts'
import type { Voters } from './voters.ts'

/**
 * By name: the rule, and what must hold. Each invariant is checked after every event, and `recount` checks it again
 * from everything that is stored.
 */
export type InvariantName =
  | 'RG1 one holder per token'
  | 'RG registry step'
  | 'MJ1 one sequence of decisions'
  | 'RG4 electable nodes have every held entry'
  | 'EL5 tokens never decrease'
  | 'EL6 an emptied node is not electable'
  | 'EL5 answers only under a token on disk'
  | 'EL5 signs only under the highest promised token'
  | 'NW1 known tokens never decrease'
  | 'GU1 a held entry is on every required disk'
  | 'FL7 a follower stores the block of its master'
  | 'GU2 signs only what is held'
  | 'GU2 acknowledges only what is held'
  | 'GU7 signs only with the body'
  | 'NW3 no two acts for one height, round and type'
  | 'LE14 a record belongs to its creator'
  | 'NW6 a date needs the clocks of more than f clusters'
  | 'NW6 a date goes back only from a wrong one'
  | 'LE34 a member has its part of the open changes'
  | 'LE35 the work of a transaction is bounded and paid'
  | 'LE36 a block has nothing that no quota pays for'
  | 'LE38 a module executes from its agreed height on'
  | 'LE50 the state tree follows from its leaves and the height'
  | 'RT1 a node keeps what it must'
  | 'RT6 the last copy of a block stays'
  | 'AR1 a block stays until it is archived'
  | 'no acknowledged block is replaced without consent'
  | 'no vote is contradicted without consent'
  | 'one block per height'
  | 'one result per height'
  | 'an acknowledged transaction stays in the chain'
  | 'a transaction is in the chain once'
  | 'NW1 foreign tokens survive a switch'
  | 'NW3 a certificate has a quorum of valid votes'
  | 'NW3 a vote from before a recovery does not count'
  | 'GU7 a lock survives a switch'
  | 'a precommit needs a polka'
  | 'RG2 a clean master has every held entry'
  | 'SG1 one signature for each height, round and step'
  | 'SG2 the lock of an engine survives a switch'
  | 'SG3 nothing is signed where another signer has signed'
  | 'SG13 a released key continues after every signature'
  | 'WL1 answers only what is held'
  | 'WL1 a read returns every answered record'
  | 'WL1 a write that a read has excluded stays out'
  | 'WL2 a fenced program gets no answer'
  | 'RG3 a master that is heard is not replaced'
  | 'PL4 a move that made things worse is undone'
  | 'RG5 required durability needs two disks'
  | 'PO4 a stricter policy outlasts a switch'
  | 'EL2 nothing is signed after a resignation'
  | 'RC1 acknowledges a recovering epoch only when it is held'
  | 'RC1 a recovering cluster acknowledges nothing'
  | 'RC1 a recovery horizon needs a quorum'
  | 'RG6 a cluster recovers until the end is recorded'
  | 'RG6 recovery waits until the sync set is silent'
  | 'RG6 a node that lost its log is granted as recovering'
  | 'RG8 a frozen registry makes no grant'
  | 'RG9 a barred node is not elected'
  | 'RG10 no switch during a pause'
  | 'RG13 a node keeps its promise'
  | 'RG13 an offer needs every node, and skips no generation'
  | 'RG13 a restore needs every promise'
  | 'RG13 one registry completes a generation'
  | 'RG13 a restore neither starts nor ends a recovery'
  | 'RG13 a cluster is founded once'
  | 'RG13 no other registry could elect a node that lacks a held entry'
  | 'ID4 a doubtful grant stops its node'
  | 'ID4 a doubtful grant is reported'
  | 'ID8 nothing is granted to a revoked key'
  | 'ID8 nothing is claimed under a revoked key'
  | 'ID8 a revoked node gets no pre-vote'
  | 'ID8 a revoked node is not added to the sync set'
  | 'ID8 a revoked master is ordered to be replaced'
  | 'ID8 a revoked node has links only as master'
  | 'ID8 a master and a valid key keep their links'
  | 'NW audit step'
  | 'NW4 a healthy master is not charged'
  | 'NW5 an order needs the threshold'
  | 'NW5 reaching the threshold gives an order at once'
  | 'NW5 only one order is active'
  | 'NW5 an order ends with the switch'
  | 'EL8 no switch back within the settle time'
  | 'EL8 a planned switch matches its request'
  | 'EL9 a master waits before it goes home'
  | 'EL9 one cluster at a time goes home'
  | 'SP3 a master moves only on the word of its own cluster'
  | 'RC2 a recovering cluster signs nothing'
  | 'RC3 a recovery that ends by all logs has every signed act'
  | 'RC3 a fallback is the last resort'
  | 'RG2 a signer recovers only when an operator says so'
  | 'MB20 only the voters of a height sign'
  | 'MB20 a voter takes part in each of its heights'
  | 'MB23 a recovery by height ends after a block that names its token'
  | 'MB42 a process knows only executed changes, and forgets none'
  | 'MB43 a member keeps its links for its last height'
  | 'MB43 a former member has no links'
  | 'consensus state'
  | 'the recount finds the same'
  | 'no node stops on its own assertion'

export interface Breach {
  readonly at: number
  readonly invariant: InvariantName
  readonly sentence: string
}

/** Reports two acts of one cluster that contradict each other. It is a breach, unless a fallback excuses it (`recovery-ends.ts`). */
export type Contradicts = (invariant: InvariantName, sentence: string, a: SignedAct, b: SignedAct) => void

export interface SignedAct {
  readonly cluster: ClusterId
  readonly token: Token
  readonly height: number
  /** Cluster, height, round and type. */
  readonly place: string
  readonly value: string
}

export interface Scene {
  readonly now: () => number
  readonly hosts: ReadonlyMap<NodeId, Host>
  readonly authorities: ReadonlyMap<ClusterId, WorldAuthority>
  readonly voters: Voters
  readonly breach: (invariant: InvariantName, sentence: string) => void
}

/** RG8: a frozen registry, or one that is being restored, makes no grant, whatever its sync set. */
export function isFrozen(registry: Registry): boolean {
  return registry.status !== 'founded' || registry.frozen !== null || registry.restore !== null
}

/** The host and every node of its cluster that could get the next grant, except those whose disk was replaced. */
export function electableWith({ hosts, authorities }: Scene, host: Host): readonly Host[] {
  const { registry } = authorities.get(host.cluster)!.state
  const electable: Host[] = host.wiped ? [] : [host]
  if (registry.status !== 'founded' || isFrozen(registry)) return electable
  for (const node of registry.syncSet) {
    const other = hosts.get(node)!
    if (other !== host && !other.wiped) electable.push(other)
  }
  return electable
}

/**
 * RG6: true when entries held under this token may be lost to the cluster: after a recovering grant, or after an
 * operator ended a restore early (the next grant is then recovering, RG8). An old master that still runs may consider
 * entries held that no successor has. That both sign conflicting acts is still a breach.
 */
export function isVoid({ authorities }: Scene, cluster: ClusterId, token: Token): boolean {
  const { grants, givenUpBelow } = authorities.get(cluster)!
  if (givenUpBelow !== null && token.generation < givenUpBelow) return true
  for (let at = grants.length - 1; at >= 0; at--) {
    const grant = grants[at]!
    if (grant.recovering) return compareTokens(token, grant) < 0
  }
  return false
}
