/** One thing that is wrong in a network, as a code, and the order in which such things are said. */

import type { ClusterId, NodeId } from '../base/ids.ts'
import type { Remedy } from '../formats/remedy.ts'
import { alertRow, hasTrait } from './alerts.ts'

/** They explain problems of many clusters. They come first, also while the chain moves. */
const OF_NETWORK = [
  'forked',
  'nobody-heard',
  'alone',
  'results-differ',
  'control-site-down',
  'site-down',
  'side-lost',
  'split-stops',
  'split-stalls',
  'split',
  'control-plane-needed',
  'logs-lost',
  'blocks-at-stake',
] as const
/** A vote is missing now. */
const BROKEN = [
  'node-cannot-start',
  'node-hangs',
  'engine-jailed',
  'engine-out-of-set',
  'master-cut-off',
  'masters-unlinked',
  'member-down',
  'master-waits',
  'no-master',
  'master-unknown',
  'master-down',
  'not-voting',
  'recovering',
  'engine-absent',
  'engine-stalled',
  'engine-unknown',
] as const
/** The next fault may cost one. */
const AT_RISK = [
  'control-plane-down',
  'cluster-unknown',
  'frozen',
  'order-waits',
  'paused',
  'node-waits',
  'node-down',
  'node-cut-off',
  'node-barred',
  'node-unhealthy',
  'node-lags',
  'node-old-policy',
  'engine-misses',
  'no-failover',
] as const
/** Causes come before what follows from them. */
const ORDER = [...OF_NETWORK, ...BROKEN, ...AT_RISK, 'chain-stands'] as const

export type ProblemCode = (typeof ORDER)[number]
export type RemedyCode = ProblemCode | 'no-majority' | 'validator-recovering'

/** A problem before its remedy is chosen. */
export interface Finding {
  readonly code: ProblemCode
  /** It costs a vote now. */
  readonly broken: boolean
  readonly cluster: ClusterId | null
  /** What its sentence names: a node, a cluster, a site, the network, or a list of them. */
  readonly subject: string
  /** The words of an operator or of the node. */
  readonly detail: string | null
  /** What ends it soonest. That can be the remedy of another problem. */
  readonly remedy: RemedyCode
  /** Of `node-unhealthy`: the code of the alert, whose row has the remedy. */
  readonly alert?: string
  /** For the members to run, after the remedy. */
  readonly commands?: readonly string[]
  /** It sums up that these nodes are not heard. Each has a problem of its own too. */
  readonly unheard?: readonly NodeId[]
  /** The nodes that it concerns, where these are neither `unheard` nor all of its cluster or network. */
  readonly nodes?: readonly NodeId[]
  /** The hosts of these nodes have shown that no process runs. Otherwise the nodes are only not heard. */
  readonly isDown?: true
  /** An earlier problem says it already, so people are not shown this one. */
  readonly repeats?: true
}

export interface Problem extends Finding {
  readonly nodes: readonly NodeId[]
  readonly plan: Remedy
}

export function problem(
  code: ProblemCode,
  cluster: ClusterId | null,
  subject: string,
  more: Partial<Finding> = {},
): Finding {
  const broken = code !== 'split' && !(AT_RISK as readonly string[]).includes(code)
  return { code, broken, cluster, subject, detail: null, remedy: code, ...more }
}

export function isOfNetwork({ code }: Finding): boolean {
  return (OF_NETWORK as readonly string[]).includes(code)
}

export function isOfSafety({ alert = '' }: Finding): boolean {
  return hasTrait(alert, 'of-safety')
}

export function causeFirst(a: Finding, b: Finding): number {
  const tier = (one: Finding) => (isOfNetwork(one) ? 0 : one.broken ? 1 : isOfSafety(one) ? 2 : 3)
  const pages = ({ alert = '' }: Finding) => Number(alertRow(alert)?.notify === 'page')
  return tier(a) - tier(b) || ORDER.indexOf(a.code) - ORDER.indexOf(b.code) || pages(b) - pages(a)
}
