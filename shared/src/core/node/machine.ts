/**
 * Runs the machines of one node: election, guard, consensus and ledger. The daemon and the simulator call this same function, and carry out
 * what it returns in the order of core/step.ts.
 */

import { assert, unreachable } from '../../assert.ts'
import { type ClusterId, compareTokens, type NodeId } from '../../ids.ts'
import type { RegistryView } from '../../protocol/registry-view.ts'
import type { TimeoutKind } from '../consensus/timeouts.ts'
import { reject, setTimer, stepOf } from '../step.ts'
import { patienceMs } from '../waits.ts'
import { beginStep, type CurrentStep, type NodeStep } from './current-step.ts'
import { executeNext, receiveCertified } from './heights/execute.ts'
import {
  receiveProposal,
  receiveSigned,
  receiveTransactions,
  receiveVote,
  receiveWantBlock,
  suspectCluster,
} from './heights/height.ts'
import { awaitTurnsOf } from './heights/lost-turns.ts'
import { fetchIfBehind, repairHeight, tend } from './heights/repair.ts'
import { runConsensus } from './heights/run-consensus.ts'
import { timeOut } from './heights/timeouts.ts'
import { brokenNode } from './invariants.ts'
import type { NodeContext, NodeInput, PlainPeerMessage } from './io.ts'
import { catchUpTimeout, receiveBlocks, serveBlocks, serveHeight } from './log/catch-up.ts'
import { compareLastDecided } from './log/given-up-chain.ts'
import { verified } from './log/interpret.ts'
import { noteAnswer, tendSilent } from './log/keep-standby.ts'
import { excuseRemoved, heardRegistry, learnSyncSet, sessionOpened, showSyncSet } from './log/passed-sync-set.ts'
import { readOwnLog, receiveTransfer } from './log/receive-log-transfer.ts'
import { keepReshape, mayRemove } from './log/recorded-reshape.ts'
import { endResync } from './log/resync.ts'
import { runGuard } from './log/run-guard.ts'
import { offerLog, receiveTransferAck } from './log/send-log-transfer.ts'
import { signedBefore, signForEngine } from './log/sign-for-engine.ts'
import { offerCandidates } from './log/sync-candidates.ts'
import { endRecovery } from './mastership/leadership.ts'
import { greetMaster, learnGrants } from './mastership/mastership.ts'
import { logStatus, noteEngine, pursueRestart, runElection } from './mastership/run-election.ts'
import { followChainElsewhere } from './peers/chain-elsewhere.ts'
import { receiveDelayed } from './peers/delays.ts'
import { noteLink } from './peers/links.ts'
import { endLag, noteHeight } from './peers/peer-heights.ts'
import { tellActs } from './peers/seen-acts.ts'
import { noteArriving, noteSending } from './progress.ts'
import { hearWitness, receiveEpochAck, sayRecovered } from './recovery/recovery.ts'
import { keepNodes } from './restart/known-nodes.ts'
import { runRestart } from './restart/machine.ts'
import { hearResult } from './results/other-than-master.ts'
import { noteBar, sayVerified } from './results/verified.ts'
import { isLeading, type NodeState } from './state.ts'

export function nodeStep(state: NodeState, input: NodeInput, context: NodeContext): NodeStep {
  const step = beginStep(state, context)
  handle(step, input)
  pursueRestart(step)
  endResync(step)
  readOwnLog(step)
  tendSilent(step)
  const taken = stepOf(step.state, step)
  const broken = brokenNode(state, taken)
  assert(broken === null, `node: ${broken} (${input.kind})`)
  return taken
}

function handle(step: CurrentStep, input: NodeInput): void {
  switch (input.kind) {
    case 'start':
      start(step, input.nonceSeed)
      return
    case 'link':
      noteLink(step, input)
      if (input.up) linkUp(step, input.peer, input.cluster)
      else linkDown(step, input.peer, input.cluster)
      return
    case 'sending':
      noteSending(step, input)
      return
    case 'arriving':
      noteArriving(step, input)
      return
    case 'probed':
      if (input.result === 'refused' && isOwn(step, input.peer)) runGuard(step, { kind: 'dead', peer: input.peer })
      runElection(step, { kind: 'probeResult', peer: input.peer, result: input.result })
      return
    case 'peer':
      receivePlain(step, input.from, input.message)
      return
    case 'proposal':
      receiveProposal(step, input)
      return
    case 'vote':
      receiveVote(step, input)
      return
    case 'granted':
      learnGrants(step, input.grants, input.from)
      return
    case 'acts':
      noteHeight(step, input.from, input.height)
      hearWitness(step, input)
      noteAnswer(step, input.from)
      runRestart(step, input)
      return
    case 'unverifiable':
      for (const credential of input.credentials) step.events.push({ kind: 'credential-refused', credential })
      verified(
        step,
        input.credentials.map(({ grant }) => grant),
      )
      return
    case 'handover': {
      const { from, token, to, resignation } = input
      runElection(step, { kind: 'handover', from, token, to, resignation })
      return
    }
    case 'challenged':
      runElection(step, { kind: 'challenged', challenge: input.challenge })
      return
    case 'authority':
      if (input.up) {
        sessionOpened(step)
        runElection(step, { kind: 'authorityUp' })
        runGuard(step, { kind: 'authorityUp' })
      } else runElection(step, { kind: 'authorityDown' })
      offerCandidates(step)
      return
    case 'view':
      keepReshape(step, input.reshape)
      runElection(step, { kind: 'view', view: input.view })
      showRegistry(step, input.view)
      heardRegistry(step, input.view, input.syncSet)
      excuseRemoved(step)
      return
    case 'syncSet':
      learnSyncSet(step, input.from, input.syncSet)
      excuseRemoved(step)
      return
    case 'heardByAuthority':
      runElection(step, { kind: 'heardByAuthority', report: input.report, version: input.version })
      sayVerified(step)
      return
    case 'revoked':
      runElection(step, { kind: 'revoked', nodes: input.nodes })
      keepNodes(step)
      offerCandidates(step)
      return
    case 'wantReport':
      runElection(step, input)
      return
    case 'sessionClosed':
      runElection(step, { kind: 'sessionClosed', node: input.node })
      return
    case 'claimReply':
      keepReshape(step, input.reshape)
      runElection(step, { kind: 'claimReply', request: input.request, outcome: input.outcome })
      if (input.outcome.state !== null) showRegistry(step, input.outcome.state)
      return
    case 'transactions':
      receiveTransactions(step, input)
      return
    case 'work':
      if (isLeading(step.state) && step.state.consensus.kind === 'waiting') runConsensus(step, { kind: 'work' })
      return
    case 'signed':
      if (!isLeading(step.state) || compareTokens(input.token, step.state.guard.token) !== 0) return
      receiveSigned(step, input.signed)
      return
    case 'signRequest':
      signForEngine(step, input)
      return
    case 'engine':
      noteEngine(step, input.ready)
      offerCandidates(step)
      return
    case 'signedBefore':
      signedBefore(step, input)
      return
    case 'resignationSigned':
      runElection(step, { kind: 'resignationSigned', token: input.token, resignation: input.resignation })
      return
    case 'certified':
      receiveCertified(step, input)
      return
    case 'blocks':
      receiveBlocks(step, input)
      // FL2: a master has only announced its blocks.
      if (input.request === 0 && input.blocks.length === 0) fetchIfBehind(step)
      return
    case 'execute':
      executeNext(step)
      return
    case 'stalled':
      runElection(step, { kind: 'stalled', ms: input.ms })
      return
    case 'resign':
      runElection(step, input)
      return
    case 'timer':
      timer(step, input.name)
      return
    default:
      unreachable(input)
  }
}

function start(step: CurrentStep, nonceSeed: string): void {
  compareLastDecided(step)
  const { election, config } = step.state
  const { required } = step.state.log
  const { own } = election
  // RG2: this node resumes as master only with a complete log and the required set of the highest token it knows.
  const resume =
    own !== null &&
    required !== null &&
    own.node === config.election.node &&
    compareTokens(required.token, own.token) === 0 &&
    step.state.log.resync === null
  runElection(step, { kind: 'started', own, resume, nonceSeed, log: logStatus(step.state) })
  const credentials = [...step.state.log.unverified.values()]
  if (credentials.length > 0) step.send.push({ kind: 'verifyCredentials', credentials })
  executeNext(step)
}

function linkUp(step: CurrentStep, peer: NodeId, cluster: ClusterId): void {
  if (cluster === step.state.config.election.cluster) {
    runElection(step, { kind: 'linkUp', peer })
    runGuard(step, { kind: 'linkUp', peer })
    showSyncSet(step, peer)
    if (step.state.log.outgoingTransfer?.master === peer) offerLog(step)
    offerCandidates(step)
    return
  }
  if (step.state.peers.masterships.get(cluster)?.node === peer) {
    awaitTurnsOf(step, cluster)
    setTimer(step, `dead:${cluster}`, null)
    greetMaster(step, peer)
  }
}

function linkDown(step: CurrentStep, peer: NodeId, cluster: ClusterId): void {
  if (cluster === step.state.config.election.cluster) {
    runElection(step, { kind: 'linkDown', peer })
    runGuard(step, { kind: 'linkDown', peer })
    offerCandidates(step)
    return
  }
  if (step.state.peers.masterships.get(cluster)?.node === peer) {
    // A standby usually takes over within this time and then proposes itself. Skipping the cluster earlier would waste a round of votes.
    setTimer(step, `dead:${cluster}`, patienceMs(step.state.config.election))
  }
}

function receivePlain(step: CurrentStep, from: NodeId, message: PlainPeerMessage): void {
  switch (message.t) {
    case 'getBlocks':
      serveBlocks(step, from, message)
      return
    case 'wantHeight':
      serveHeight(step, from, message)
      return
    case 'delayed':
      receiveDelayed(step, from, message.height)
      return
    case 'wantBlock':
      receiveWantBlock(step, from, message.height)
      return
    case 'epochAck':
      receiveEpochAck(step, from, message)
      return
    case 'wantActs':
      tellActs(step, from, message.height)
      return
    default:
      break
  }
  if (!isOwn(step, from)) {
    reject(step, { code: 'PEER_UNEXPECTED', why: `${from} is of another cluster and sent ${message.t}` })
    return
  }
  switch (message.t) {
    case 'heartbeat': {
      const before = step.state.election.peers.get(from)?.heartbeat?.electable
      noteHeight(step, from, message.height)
      runElection(step, { kind: 'heartbeat', from, message })
      if (before !== message.electable) offerCandidates(step)
      runRestart(step, { kind: 'heartbeat', from })
      return
    }
    case 'preVote':
      runElection(step, { kind: 'preVote', from, message })
      return
    case 'preVoteAnswer':
      runElection(step, { kind: 'preVoteAnswer', from, message })
      return
    case 'append':
      if (step.state.restart.phase.kind === 'asking') {
        // These entries answer an attach of an earlier process of this node. If they were accepted, this process would never send an attach
        // of its own, and the master would wait for it.
        reject(step, { code: 'PEER_UNEXPECTED', why: `${from} sent log entries before this node asked for them` })
        return
      }
      runGuard(step, { kind: 'message', from, message })
      excuseRemoved(step)
      return
    case 'attach':
    case 'appendAck':
    case 'behind':
    case 'showLog':
    case 'logShown':
      runGuard(step, { kind: 'message', from, message })
      return
    case 'legacy':
      receiveTransfer(step, from, message)
      return
    case 'legacyAck':
      receiveTransferAck(step, from, message)
      return
    case 'executed':
      hearResult(step, from, message)
      return
    default:
      unreachable(message)
  }
}

function showRegistry(step: CurrentStep, view: RegistryView): void {
  // RG8: a frozen registry may have lost its latest changes, such as an addition that this master waits for. It reuses their version
  // numbers, so a higher version proves nothing.
  if (view.frozen === null) followSyncSet(step, view)
  keepNodes(step)
  endRecovery(step, view)
  sayRecovered(step)
  noteBar(step, view)
  sayVerified(step)
  offerCandidates(step)
}

function followSyncSet(step: CurrentStep, view: RegistryView): void {
  const { generation, epoch, version, syncSet } = view
  if (mayRemove(step.state, view)) {
    runGuard(step, { kind: 'registry', token: { generation, epoch }, version, syncSet })
    return
  }
  step.events.push({ kind: 'sync-set-unproven', version, syncSet })
  reject(step, { code: 'STATEMENT_INVALID', why: 'the registry shows a removal that this master has not signed' })
}

function timer(step: CurrentStep, name: Extract<NodeInput, { kind: 'timer' }>['name']): void {
  if (name.startsWith('election:')) {
    runElection(step, { kind: 'timer', name: name.slice('election:'.length) as never })
    if (name === 'election:tick') followChainElsewhere(step)
    return
  }
  if (name.startsWith('consensus:')) {
    timeOut(step, name.slice('consensus:'.length) as TimeoutKind)
    return
  }
  if (name.startsWith('dead:')) {
    const cluster = name.slice('dead:'.length) as ClusterId
    const master = step.state.peers.masterships.get(cluster)?.node
    if (master === undefined || !step.state.peers.links.has(master)) suspectCluster(step, cluster)
    return
  }
  switch (name) {
    case 'guard':
      runGuard(step, { kind: 'timer' })
      return
    case 'heartbeatBlock':
      if (isLeading(step.state) && step.state.consensus.kind === 'waiting') runConsensus(step, { kind: 'work' })
      return
    case 'repair':
      repairHeight(step)
      return
    case 'tend':
      tend(step)
      return
    case 'lag':
      endLag(step)
      fetchIfBehind(step)
      return
    case 'blocks':
      catchUpTimeout(step)
      return
    case 'legacy':
      offerLog(step)
      return
    default:
      reject(step, { code: 'INTERNAL', why: `there is no timer named ${name}` })
  }
}

function isOwn(step: CurrentStep, node: NodeId): boolean {
  return step.state.peers.links.get(node) === step.state.config.election.cluster || step.state.election.peers.has(node)
}
