/** Turns the events of the machines into log lines: a name, flat fields, and a sentence for the operator. */

import { unreachable } from '@baton/shared/base/assert'
import type { Clock } from '@baton/shared/base/clock'
import { EventBudget } from '@baton/shared/base/event-budget'
import { formatToken, type Ms, type NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { ConsensusEvent } from '@baton/shared/core/chain/consensus/types'
import type { ElectionEvent } from '@baton/shared/core/mastership/election/outputs'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { isLeading, type NodeState } from '@baton/shared/core/node/state'
import type { Standing } from '@baton/shared/formats/members/member-list'
import type { NodeBase } from '../node-base.ts'
import { needsEveryNode } from './wait.ts'

type Level = 'debug' | 'info' | 'warn' | 'error'

interface Line {
  readonly level: Level
  readonly name: string
  readonly fields: Readonly<Record<string, unknown>>
  readonly sentence: string
}

/** The machines' reasons for stepping down, in words. */
const STEPPED_DOWN: Readonly<Record<string, string>> = {
  higherToken: 'a higher epoch was granted',
  handedOver: 'another node has taken over after its resignation',
  resigning: 'it is resigning',
  resigned: 'it has resigned, but no node has taken over yet',
  tokenConflict: 'two nodes were granted the same epoch',
  stopping: 'this node is stopping',
  logLost: 'it has a stale disk',
}

const STANDINGS: Readonly<Record<Standing, string>> = {
  observer: 'this cluster is an observer: it follows the chain, and does not vote',
  voter: 'this cluster votes',
  former: 'this cluster is a former member: it gets no further blocks, and keeps those that it has',
}

/** @param fetchesBlocks see `misleads` */
export function logEvents({ log, clock, state, on }: NodeBase, fetchesBlocks: () => boolean): void {
  const logEvent = eventLog(log, clock.now)
  on('event', (event) => misleads(event, state(), fetchesBlocks()) || logEvent(event))
}

/** A node that is behind asks its peers again and again, also for blocks that none has. Both sides say so once a minute. */
export function eventLog(log: Log, now: Clock['now']): (event: NodeEvent) => void {
  const behind = new EventBudget<string>({ told: 1, windowMs: 60_000 as Ms, sources: Number.POSITIVE_INFINITY })
  return (event) => {
    if (event.kind === 'guard-behind' || event.kind === 'guard-needs-blocks' || event.kind === 'catching-up') {
      behind.settle(now())
      if (!behind.spend(`${event.kind} ${event.peer}`, now())) return
    }
    const { level, name, fields, sentence } = describe(event)
    log[level]({ event: name, ...fields }, sentence)
  }
}

/**
 * Whether the line of an event would be untrue. RG2: after a restart, a master that is granted its own next epoch steps down and leads again in one
 * step. Before that, its required set is no sync set, and no node leaves it.
 * @param state after the step
 * @param fetchesBlocks false while the node takes the state of a peer (LE20)
 */
export function misleads({ kind }: NodeEvent, state: NodeState, fetchesBlocks = true): boolean {
  if (kind === 'catching-up') return !fetchesBlocks
  if (kind === 'stepped-down') return isLeading(state)
  return (kind === 'guard-leading' || kind === 'guard-suspect') && needsEveryNode(state)
}

/** The log line of an event; `event` in it is the name that dashboards and tests look for. */
export function describe(event: NodeEvent): Line {
  switch (event.kind) {
    case 'promoted': {
      const { token, height, resumed } = event
      const how = resumed ? 'continues as master after a restart' : 'is master now'
      return line('info', 'promoted', { ...token, height, resumed }, `this node ${how}, epoch ${formatToken(token)}`)
    }
    case 'return-waits': {
      const { token, logs, clusters } = event
      const waits = [
        ...(logs.length === 0 ? [] : [`the log of ${logs.join(', ')}`]),
        ...(clusters.length === 0 ? [] : [`an answer from ${clusters.join(', ')}`]),
      ]
      const sentence = `this node is master with epoch ${formatToken(token)}, but does not vote yet: it waits for ${waits.join(' and ') || 'blocks'}`
      return line('warn', 'return-waits', { ...token, logs, clusters }, sentence)
    }
    case 'standby-kept': {
      const { nodes, clusters } = event
      const sentence =
        clusters.length === 0
          ? `${nodes.join(', ')} does not answer, and this master could not vote alone: it keeps its sync set`
          : `neither ${nodes.join(', ')} nor the masters of ${clusters.join(', ')} answer: this master keeps its sync set, so that the cluster can continue on either side of a split`
      return line('warn', 'standby-kept', { nodes, clusters }, sentence)
    }
    case 'master-error': {
      const { master, error, why } = event
      return line('warn', 'master-error', { master, error }, `this standby counts an error of its master: ${why}`)
    }
    case 'log-outdated': {
      const sentence = `this node has a stale disk: ${event.why}. It does not vote, and a node with a complete log takes over`
      return line('error', 'log-outdated', { ...event.token, why: event.why }, sentence)
    }
    case 'stepped-down':
      return line(
        'warn',
        'stepped-down',
        { ...event.token, why: event.why },
        `this node is no longer master: ${STEPPED_DOWN[event.why] ?? event.why}`,
      )
    case 'sync-set-unproven': {
      const { version, syncSet } = event
      const sentence = `the control plane shows a sync set that this master has not signed: ${syncSet.join(', ')}`
      return line('error', 'sync-set-unproven', { version, syncSet }, sentence)
    }
    case 'decided': {
      const { height, round, block, transactions } = event
      return line('info', 'decided', { height, round, block, transactions }, `block ${height} decided`)
    }
    case 'executed':
      return line('debug', 'executed', { height: event.height, result: event.result }, `block ${event.height} executed`)
    case 'mastership-known': {
      const { cluster, token, node } = event
      return line(
        'info',
        'master-known',
        { of: cluster, ...token, master: node },
        `${node} is master of ${cluster}, epoch ${formatToken(token)}`,
      )
    }
    case 'token-conflict':
      return line(
        'error',
        'token-conflict',
        { of: event.cluster, nodes: event.nodes },
        `two nodes were granted the same token for ${event.cluster}: ${event.nodes.join(' and ')}. The authority's key is misused`,
      )
    case 'invalid-proposal': {
      const { cluster, height, fault, why } = event
      return line(
        'warn',
        'invalid-proposal',
        { of: cluster, height, fault, why },
        `a proposal of ${cluster} is refused: ${why}`,
      )
    }
    case 'standing-changed': {
      const { standing, height } = event
      return line('info', 'standing-changed', { standing, height }, `from height ${height} on, ${STANDINGS[standing]}`)
    }
    case 'recovery-began': {
      const { token, height } = event
      return line(
        'warn',
        'recovery-began',
        { ...token, height },
        `this master is recovering, epoch ${formatToken(token)}: it does not vote yet, because it may lack votes of the previous master`,
      )
    }
    case 'recovery-horizon': {
      const { token, height } = event
      return line(
        'info',
        'recovery-horizon',
        { ...token, height },
        `this master is recovering, and may vote from height ${height + 2} on`,
      )
    }
    case 'recovery-ended': {
      const { token, height } = event
      return line(
        'info',
        'recovery-ended',
        { ...token, height },
        `the recovery has ended: this master votes from height ${height + 1} on`,
      )
    }
    case 'recovery-fallback': {
      const { token, missing } = event
      return line('error', 'recovery-fallback', { ...token, missing }, explainFallback(missing))
    }
    case 'recovery-stuck': {
      const { token, height, missing } = event
      const who =
        missing.length === 0
          ? 'all clusters have acknowledged its epoch'
          : `its epoch is not acknowledged by ${missing.join(', ')}`
      return line(
        'error',
        'recovery-stuck',
        { ...token, height, missing },
        `this master is recovering, and the chain is stopped at height ${height}: ${who}. This does not end by itself: run baton explain`,
      )
    }
    case 'legacy-taken':
      return line(
        'info',
        'legacy-taken',
        { from: event.from, records: event.records },
        `this master has received the log of ${event.from}`,
      )
    case 'legacy-handed-over':
      return line(
        'info',
        'legacy-handed-over',
        { to: event.to, ...event.token },
        `this node has sent its whole log to ${event.to}`,
      )
    case 'credential-refused':
      return line(
        'warn',
        'credential-refused',
        {},
        'a credential in the log does not verify. That is harmless if it is of a newcomer whose admission this node has not seen yet',
      )
    case 'certificate-refused':
      return line(
        'error',
        'certificate-refused',
        { height: event.height, why: event.why },
        `the certificate of block ${event.height} is not valid: ${event.why}`,
      )
    case 'differs-from-certificate': {
      const { height, fault, why } = event
      return line(
        'error',
        'differs-from-certificate',
        { height, fault, why },
        `this node differs from the network at height ${height}: ${why}`,
      )
    }
    case 'state-damaged':
      return line('error', 'state-damaged', {}, event.why)
    case 'chain-given-up': {
      const { height, why } = event
      const sentence = `the blocks of this node from height ${height} on are not those of the network: ${why}`
      return line('error', 'chain-given-up', { height, why }, sentence)
    }
    case 'site-dark':
      return line(
        'warn',
        'site-dark',
        { nodes: event.nodes },
        `no host answers at the site of ${event.nodes.join(', ')}`,
      )
    case 'differs-from-master': {
      const { height, own, master } = event
      const sentence = `the master of this cluster has another result at height ${height} than this node: certificates will show which of the two is wrong`
      return line('error', 'differs-from-master', { height, own, master }, sentence)
    }
    case 'catching-up': {
      const { from, to, peer } = event
      return line('info', 'catching-up', { from, to, peer }, `fetching blocks ${from} to ${to} from ${peer}`)
    }
    case 'guard-leading':
      return line(
        'info',
        'guard-leading',
        { syncSet: event.syncSet },
        `this master writes the log with the sync set ${event.syncSet.join(', ')}`,
      )
    case 'guard-attached':
      return line(
        'info',
        'follower-attached',
        { peer: event.peer, index: event.at },
        `${event.peer} follows this master from log index ${event.at}`,
      )
    case 'guard-behind':
      return line(
        'info',
        'follower-behind',
        { peer: event.peer, index: event.last },
        `${event.peer} is behind: the log up to index ${event.last} was compacted, so it needs blocks first`,
      )
    case 'guard-needs-blocks':
      return line(
        'info',
        'behind-master',
        { peer: event.peer, index: event.last },
        `this node needs blocks first: its master ${event.peer} has compacted the log up to index ${event.last}`,
      )
    case 'guard-suspect':
      return line(
        'warn',
        'standby-suspected',
        { peer: event.peer, why: event.why },
        `${event.peer} leaves the sync set: ${event.why}`,
      )
    case 'guard-adding':
      return line('info', 'standby-adding', { peer: event.peer }, `${event.peer} is being added to the sync set`)
    case 'guard-sync-set': {
      const { syncSet, version } = event
      return line('info', 'sync-set', { syncSet, version }, `sync set is ${syncSet.join(', ')}`)
    }
    case 'guard-truncated':
      return line(
        'warn',
        'log-truncated',
        { after: event.after, from: event.from },
        `the master's log differs: this node removes its log entries ${event.after + 1} to ${event.from}`,
      )
    case 'guard-damage':
      return line('error', 'log-damaged', { why: event.why }, event.why)
    case 'guard-log-taken': {
      const { peer, entries } = event
      const sentence = `this disk lacked ${entries} log entries: they were copied from ${peer}`
      return line('warn', 'log-completed', { peer, entries }, sentence)
    }
    case 'guard-cut-refused': {
      const { peer, after, held } = event
      const sentence = `the master ${peer} lacks log entries that must not be lost: this node keeps its log, and does not follow until it is removed from the sync set`
      return line('error', 'cut-refused', { peer, after, held }, sentence)
    }
    case 'roundEntered':
    case 'timedOut':
    case 'equivocation':
    case 'commitWithoutBlock':
      return describeConsensus(event)
    default:
      return describeElection(event)
  }
}

/** RC3. */
export function explainFallback(missing: readonly NodeId[]): string {
  return (
    `this master goes on without the whole log of ${missing.join(', ')}. Check whether a disk of this cluster was put back to a snapshot or ` +
    'backup. If none was, no harm is done. If one was, the member may contradict a vote: tell the other members'
  )
}

function describeElection(event: ElectionEvent): Line {
  switch (event.kind) {
    case 'role':
      return line(
        'info',
        'role',
        { from: event.from, to: event.to, why: event.why },
        `${event.from} → ${event.to}: ${event.why}`,
      )
    case 'tokenSeen':
      return line(
        'info',
        'granted',
        { ...event.own.token, master: event.own.node },
        `epoch ${formatToken(event.own.token)} was granted to ${event.own.node}`,
      )
    case 'suspected':
      return line(
        'warn',
        'suspected',
        { master: event.master, why: event.why },
        event.why === 'planned'
          ? `this node takes over from ${event.master} in a planned switchover`
          : `the master ${event.master} is suspected: ${event.why}`,
      )
    case 'claimSent':
      return line('info', 'claiming', { ...event.token, why: event.why }, `claiming epoch ${formatToken(event.token)}`)
    case 'claimRefused':
      return line('warn', 'claim-refused', { code: event.code, why: event.why }, `the claim is refused: ${event.why}`)
    case 'preVoteRefused':
      return line(
        'debug',
        'pre-vote-refused',
        { by: event.by, why: event.why },
        `${event.by} does not support this candidate: ${event.why}`,
      )
    case 'ownStall':
      return line(
        'warn',
        'own-stall',
        { ms: event.ms },
        `this process stalled for ${event.ms} ms: check the load, the disk and the memory of this host`,
      )
    case 'noSuccessor':
      return line('warn', 'no-successor', { why: event.why }, `no node can take over: ${event.why}`)
    case 'tokenConflict':
      return line(
        'error',
        'token-conflict',
        { code: event.code },
        'two nodes were granted the same token: this node takes no part in elections until an operator acts',
      )
    case 'grantDoubted': {
      const { code, why } = event
      const sentence =
        'this node takes no part in elections until an operator acts, because its grant contradicts what the masters of its cluster have signed'
      return line('error', 'grant-doubted', { code, why }, `${sentence}: ${why}`)
    }
    default:
      return unreachable(event)
  }
}

function describeConsensus(event: ConsensusEvent): Line {
  switch (event.kind) {
    case 'roundEntered': {
      const { height, round, proposer } = event
      const level = round === 0 ? 'debug' : 'info'
      return line(level, 'round', { height, round, proposer }, `height ${height}, round ${round}: ${proposer} proposes`)
    }
    case 'timedOut': {
      const { height, round, timeout } = event
      return line(
        'info',
        'timed-out',
        { height, round, timeout },
        `height ${height}, round ${round}: ${timeout} timed out`,
      )
    }
    case 'equivocation': {
      const { cluster } = event.evidence
      return line('error', 'equivocation', { of: cluster }, `${cluster} has signed two conflicting messages`)
    }
    case 'commitWithoutBlock': {
      const { height, round, block, reason } = event
      return line(
        'warn',
        'commit-without-block',
        { height, round, block, reason },
        `height ${height} is decided on a block that is ${reason} here`,
      )
    }
  }
}

function line(level: Level, name: string, fields: Line['fields'], sentence: string): Line {
  return { level, name, fields, sentence }
}
