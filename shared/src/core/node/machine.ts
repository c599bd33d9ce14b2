/**
 * Runs the machines of one node: election, guard, consensus and ledger. The daemon and the simulator call this same function, and carry out
 * what it returns in the order of core/step.ts.
 */
import { assert, unreachable } from '../../assert.ts'
import { type ClusterId, compareTokens, type NodeId } from '../../ids.ts'
import type { RegistryView } from '../../protocol/control.ts'
import { executeNext, receiveCertified } from './heights/execute.ts'
import {
  receiveProposal,
  receiveSigned,
  receiveTransactions,
  receiveVote,
  receiveWantBlock,
  suspectCluster,
} from './heights/height.ts'
import { fetchIfBehind, repairHeight, tend } from './heights/repair.ts'
import { runConsensus } from './heights/run-consensus.ts'
import { brokenNode } from './invariants.ts'
import type { NodeContext, NodeInput, NodeStep, PlainPeerMessage } from './io.ts'
import { catchUpTimeout, receiveBlocks, serveBlocks, serveHeight } from './log/catch-up.ts'
import { offerLog, receiveLegacyAck } from './log/hand-over.ts'
import { receiveLegacy } from './log/legacy.ts'
import { excuseRemoved, heardRegistry, learnSyncSet, sessionOpened, showSyncSet } from './log/passed-sync-set.ts'
import { keepReshape, mayRemove } from './log/recorded-reshape.ts'
import { mayAttach, noteWholeLog } from './log/resync.ts'
import { runGuard } from './log/run-guard.ts'
import { signedBefore, signForEngine } from './log/sign-for-engine.ts'
import { offerCandidates } from './log/sync-candidates.ts'
import { endRecovery } from './mastership/leadership.ts'
import { greetMaster, learnGrants, verified } from './mastership/mastership.ts'
import { pursueReturn } from './mastership/return-to-office.ts'
import { noteUnlinked, receiveActs } from './mastership/returning.ts'
import { logStatus, runElection } from './mastership/run-election.ts'
import { followChainElsewhere } from './peers/chain-elsewhere.ts'
import { noteHeight } from './peers/peer-heights.ts'
import { tellActs } from './peers/seen-acts.ts'
import { hearWitness } from './recovery/log-witnesses.ts'
import { receiveEpochAck, sayRecovered } from './recovery/recovery.ts'
import { hearResult } from './results/other-than-master.ts'
import { noteBar, sayVerified } from './results/verified.ts'
import { isLeading, type NodeState } from './state.ts'
import { beginTurn, endTurn, reject, type Turn } from './turn.ts'

export function nodeStep(state: NodeState, input: NodeInput, context: NodeContext): NodeStep {
  const turn = beginTurn(state, context)
  handle(turn, input)
  pursueReturn(turn)
  const step = endTurn(turn)
  const broken = brokenNode(state, step)
  assert(broken === null, `node: ${broken} (${input.kind})`)
  return step
}

function handle(turn: Turn, input: NodeInput): void {
  switch (input.kind) {
    case 'start':
      start(turn, input.nonceSeed)
      return
    case 'link':
      if (input.up) linkUp(turn, input)
      else linkDown(turn, input.peer, input.cluster)
      return
    case 'probed':
      if (input.result === 'refused' && isOwn(turn, input.peer)) runGuard(turn, { kind: 'dead', peer: input.peer })
      runElection(turn, { kind: 'probeResult', peer: input.peer, result: input.result })
      return
    case 'peer':
      receivePlain(turn, input.from, input.message)
      return
    case 'proposal':
      receiveProposal(turn, input)
      return
    case 'vote':
      receiveVote(turn, input)
      return
    case 'granted':
      learnGrants(turn, input.grants, input.from)
      return
    case 'acts':
      noteHeight(turn, input.from, input.height)
      if (turn.state.recovery === null) receiveActs(turn, input)
      else {
        hearWitness(turn, input)
        sayRecovered(turn)
      }
      return
    case 'unverifiable':
      for (const credential of input.credentials) turn.events.push({ kind: 'credential-refused', credential })
      verified(
        turn,
        input.credentials.map(({ grant }) => grant),
      )
      return
    case 'handover': {
      const { from, token, to, resignation } = input
      runElection(turn, { kind: 'handover', from, token, to, resignation })
      return
    }
    case 'challenged':
      runElection(turn, { kind: 'challenged', challenge: input.challenge })
      return
    case 'authority':
      if (input.up) {
        sessionOpened(turn)
        runElection(turn, { kind: 'authorityUp' })
        runGuard(turn, { kind: 'authorityUp' })
      } else runElection(turn, { kind: 'authorityDown' })
      offerCandidates(turn)
      return
    case 'view':
      keepReshape(turn, input.reshape)
      runElection(turn, { kind: 'view', view: input.view })
      showRegistry(turn, input.view)
      heardRegistry(turn, input.view, input.syncSet)
      excuseRemoved(turn)
      attachWhenNamed(turn)
      return
    case 'syncSet':
      learnSyncSet(turn, input.from, input.syncSet)
      excuseRemoved(turn)
      return
    case 'heardByAuthority':
      runElection(turn, { kind: 'heardByAuthority', report: input.report, version: input.version })
      sayVerified(turn)
      return
    case 'revoked':
      runElection(turn, { kind: 'revoked', nodes: input.nodes })
      offerCandidates(turn)
      return
    case 'sessionClosed':
      runElection(turn, { kind: 'sessionClosed', node: input.node })
      return
    case 'claimReply':
      keepReshape(turn, input.reshape)
      runElection(turn, { kind: 'claimReply', request: input.request, outcome: input.outcome })
      if (input.outcome.state !== null) showRegistry(turn, input.outcome.state)
      return
    case 'transactions':
      receiveTransactions(turn, input)
      return
    case 'work':
      if (isLeading(turn.state) && turn.state.consensus.kind === 'waiting') runConsensus(turn, { kind: 'work' })
      return
    case 'signed':
      if (!isLeading(turn.state) || compareTokens(input.token, turn.state.guard.token) !== 0) return
      receiveSigned(turn, input.signed)
      return
    case 'signRequest':
      signForEngine(turn, input)
      return
    case 'engine':
      turn.state = { ...turn.state, engineReady: input.ready }
      runElection(turn, { kind: 'logStatus', log: logStatus(turn.state) })
      offerCandidates(turn)
      return
    case 'signedBefore':
      signedBefore(turn, input)
      return
    case 'resignationSigned':
      runElection(turn, { kind: 'resignationSigned', token: input.token, resignation: input.resignation })
      return
    case 'certified':
      receiveCertified(turn, input)
      return
    case 'blocks':
      receiveBlocks(turn, input)
      return
    case 'execute':
      executeNext(turn)
      return
    case 'stalled':
      runElection(turn, { kind: 'stalled', ms: input.ms })
      return
    case 'resign':
      runElection(turn, input)
      return
    case 'timer':
      timer(turn, input.name)
      return
    default:
      unreachable(input)
  }
}

function start(turn: Turn, nonceSeed: string): void {
  turn.state = { ...turn.state, nonceSeed }
  const { required, guard, election, config } = turn.state
  const own = turn.state.storedOwn
  // RG2: this node resumes as master only with a complete log and the required set of the highest token it knows.
  const resume =
    own !== null &&
    required !== null &&
    own.node === config.election.node &&
    compareTokens(required.token, own.token) === 0 &&
    turn.state.resync === null
  if (own !== null && compareTokens(own.token, guard.token) > 0) {
    turn.state = { ...turn.state, guard: { ...guard, token: own.token } }
  }
  runElection(turn, { kind: 'started', own: election.own ?? own, resume, nonceSeed, log: logStatus(turn.state) })
  const credentials = [...turn.state.unverified.values()]
  if (credentials.length > 0) turn.send.push({ kind: 'verifyCredentials', credentials })
  executeNext(turn)
}

function linkUp(turn: Turn, { peer, cluster, untold }: Extract<NodeInput, { kind: 'link' }>): void {
  turn.state = { ...turn.state, links: new Map(turn.state.links).set(peer, cluster) }
  if (cluster === turn.state.config.election.cluster) {
    runElection(turn, { kind: 'linkUp', peer })
    runGuard(turn, { kind: 'linkUp', peer })
    showSyncSet(turn, peer)
    if (turn.state.handOver?.master === peer) offerLog(turn)
    offerCandidates(turn)
    return
  }
  if (untold === true) turn.state = { ...turn.state, untold: new Set(turn.state.untold).add(peer) }
  if (turn.state.masterships.get(cluster)?.node === peer) {
    const leaderless = new Set(turn.state.leaderless)
    leaderless.delete(cluster)
    turn.state = { ...turn.state, leaderless }
    turn.timers.push({ name: `dead:${cluster}`, after: null })
    greetMaster(turn, peer)
  }
}

function linkDown(turn: Turn, peer: NodeId, cluster: ClusterId): void {
  const links = new Map(turn.state.links)
  links.delete(peer)
  const untold = new Set(turn.state.untold)
  untold.delete(peer)
  turn.state = { ...turn.state, links, untold }
  noteUnlinked(turn, peer, cluster)
  if (cluster === turn.state.config.election.cluster) {
    runElection(turn, { kind: 'linkDown', peer })
    runGuard(turn, { kind: 'linkDown', peer })
    offerCandidates(turn)
    return
  }
  if (turn.state.masterships.get(cluster)?.node === peer) {
    // A standby usually takes over within this time and then proposes itself. Skipping the cluster earlier would waste a round of votes.
    turn.timers.push({ name: `dead:${cluster}`, after: turn.state.config.election.suspectAfterMs })
  }
}

function receivePlain(turn: Turn, from: NodeId, message: PlainPeerMessage): void {
  switch (message.t) {
    case 'getBlocks':
      serveBlocks(turn, from, message)
      return
    case 'wantHeight':
      serveHeight(turn, from, message.height)
      return
    case 'wantBlock':
      receiveWantBlock(turn, from, message.height)
      return
    case 'epochAck':
      receiveEpochAck(turn, from, message)
      return
    case 'wantActs':
      tellActs(turn, from, message.height)
      return
    default:
      break
  }
  if (!isOwn(turn, from)) {
    reject(turn, { code: 'PEER_UNEXPECTED', why: `${from} is of another cluster and sent ${message.t}` })
    return
  }
  switch (message.t) {
    case 'heartbeat': {
      const before = turn.state.election.peers.get(from)?.heartbeat?.electable
      noteHeight(turn, from, message.height)
      runElection(turn, { kind: 'heartbeat', from, message })
      if (before !== message.electable) offerCandidates(turn)
      noteWholeLog(turn)
      return
    }
    case 'preVote':
      runElection(turn, { kind: 'preVote', from, message })
      return
    case 'preVoteAnswer':
      runElection(turn, { kind: 'preVoteAnswer', from, message })
      return
    case 'append':
      if (isUnasked(turn.state)) {
        // These entries answer an attach of an earlier process of this node. If they were accepted, this process would never send an attach
        // of its own, and the master would wait for it.
        reject(turn, { code: 'PEER_UNEXPECTED', why: `${from} sent log entries before this node asked for them` })
        return
      }
      runGuard(turn, { kind: 'message', from, message })
      excuseRemoved(turn)
      noteWholeLog(turn, message.held)
      return
    case 'attach':
    case 'appendAck':
    case 'behind':
    case 'showLog':
    case 'logShown':
      runGuard(turn, { kind: 'message', from, message })
      return
    case 'legacy':
      receiveLegacy(turn, from, message)
      return
    case 'legacyAck':
      receiveLegacyAck(turn, from, message)
      return
    case 'executed':
      hearResult(turn, from, message)
      return
    default:
      unreachable(message)
  }
}

/** EL6: a node that has lost its log attaches as soon as the registry has named its master. */
function attachWhenNamed(turn: Turn): void {
  if (waitsToAttach(turn.state) && mayAttach(turn.state)) runGuard(turn, { kind: 'timer' })
}

function isUnasked(state: NodeState): boolean {
  return waitsToAttach(state) && !mayAttach(state)
}

function waitsToAttach({ resync, guard }: NodeState): boolean {
  return resync !== null && guard.role.kind === 'following' && !guard.role.attached
}

function showRegistry(turn: Turn, view: RegistryView): void {
  // RG8: a frozen registry may have lost its latest changes, such as an addition that this master waits for. It reuses their version
  // numbers, so a higher version proves nothing.
  if (view.frozen === null) followSyncSet(turn, view)
  endRecovery(turn, view)
  sayRecovered(turn)
  noteBar(turn, view)
  sayVerified(turn)
  offerCandidates(turn)
}

function followSyncSet(turn: Turn, view: RegistryView): void {
  const { generation, epoch, version, syncSet } = view
  if (mayRemove(turn.state, view)) {
    runGuard(turn, { kind: 'registry', token: { generation, epoch }, version, syncSet })
    return
  }
  turn.events.push({ kind: 'sync-set-unproven', version, syncSet })
  reject(turn, { code: 'STATEMENT_INVALID', why: 'the registry shows a removal that this master has not signed' })
}

function timer(turn: Turn, name: Extract<NodeInput, { kind: 'timer' }>['name']): void {
  if (name.startsWith('election:')) {
    runElection(turn, { kind: 'timer', name: name.slice('election:'.length) as never })
    if (name === 'election:tick') followChainElsewhere(turn)
    return
  }
  if (name.startsWith('consensus:')) {
    const kind = name.slice('consensus:'.length) as 'propose' | 'prevote' | 'precommit'
    const set = turn.state.consensusTimers.get(kind)
    if (set !== undefined) runConsensus(turn, { kind: 'timeout', timeout: kind, height: set.height, round: set.round })
    return
  }
  if (name.startsWith('dead:')) {
    const cluster = name.slice('dead:'.length) as ClusterId
    const master = turn.state.masterships.get(cluster)?.node
    if (master === undefined || !turn.state.links.has(master)) suspectCluster(turn, cluster)
    return
  }
  switch (name) {
    case 'guard':
      runGuard(turn, { kind: 'timer' })
      return
    case 'heartbeatBlock':
      if (isLeading(turn.state) && turn.state.consensus.kind === 'waiting') runConsensus(turn, { kind: 'work' })
      return
    case 'repair':
      repairHeight(turn)
      return
    case 'tend':
      tend(turn)
      return
    case 'lag':
      turn.state = { ...turn.state, lagging: false }
      fetchIfBehind(turn)
      return
    case 'blocks':
      catchUpTimeout(turn)
      return
    case 'legacy':
      offerLog(turn)
      return
    case 'returning':
      // `pursueReturn`, which runs after every input, checks the time.
      return
    default:
      reject(turn, { code: 'INTERNAL', why: `there is no timer named ${name}` })
  }
}

function isOwn(turn: Turn, node: NodeId): boolean {
  return turn.state.links.get(node) === turn.state.config.election.cluster || turn.state.election.peers.has(node)
}
