/**
 * Takes the messages of peers to the node, in the order of each link. A message waits while an earlier one is verified, and while the link has its
 * share of the driver's queue (LM5). Heartbeats and pre-votes have a line of their own, so they wait for no verification.
 */
import { Crowd } from '../../../base/crowd.ts'
import type { ErrorCode } from '../../../base/errors.ts'
import type { NodeId } from '../../../base/ids.ts'
import { LIMITS } from '../../../base/limits.ts'
import { beyondOwnQueues } from '../../../base/peer-queues.ts'
import type { PeerMessage, ProposalMessage } from '../../../formats/peer-messages.ts'
import type { NodeInput } from '../io.ts'
import type { MessageContext, Verification } from './checks.ts'
import {
  judgeActs,
  judgeBlocks,
  judgeGrants,
  judgeHandover,
  judgeProposal,
  judgeSyncSet,
  judgeVote,
  type Verdict,
} from './verdicts.ts'

/** The messages of peers that a feature of the daemon handles. All others become inputs of the node's machine. */
export const FEATURE_MESSAGES = [
  'transactions',
  'submit',
  'submitResult',
  'roster',
  'members',
  'addresses',
  'relayClaim',
  'relayReply',
  'arbiter',
  'wantState',
  'statePage',
  'wantEngineKey',
  'engineKey',
  'engineReport',
  'shares',
  'room',
  'canStop',
  'canStopReply',
  'noTurn',
  'faults',
  'stops',
  'attendance',
  'keeping',
  'blockAt',
  'voteAsked',
] as const

export type FeatureMessage = Extract<PeerMessage, { t: (typeof FEATURE_MESSAGES)[number] }>
/** The messages for the machine that features may watch. */
export type HeardMessage = Extract<PeerMessage, { t: 'hello' | 'heartbeat' | 'wantHeight' | 'vote' }>

/** `done` of `verify` and `deliver` may be called at once. */
export interface InboxPorts {
  readonly context: MessageContext
  /** LM6: what may wait in all lines together, beyond `LIMITS.peerQueueBytes` in each. */
  readonly sharedBytes: number
  /** Answers the checks of the verification. */
  readonly verify: (work: Verification<Verdict>, done: (verdict: Verdict) => void) => void
  /** Later messages of the link wait for `done`. */
  readonly deliver: (from: NodeId, message: FeatureMessage, done: () => void) => void
  /** Adds the input to the driver's queue. Calls `taken` later, when the state shows its effect. */
  readonly feed: (input: NodeInput, taken: () => void) => void
  /** The link has its share of the driver's queue, so its next message must wait. */
  readonly shareUsed: () => void
  /** Calls `resume` when other work has had the thread. */
  readonly pause: (resume: () => void) => void
  /** A vote is reported only if its signature is verified. */
  readonly heard: (from: NodeId, message: HeardMessage) => void
  /** The proposal is verified, and goes to the machine next. */
  readonly proposed: (from: NodeId, message: ProposalMessage) => void
  readonly refused: (from: NodeId, code: ErrorCode, why: string) => void
  readonly endLink: (from: NodeId) => void
}

/** Proposals of later heights that wait until the block before is executed. */
const EARLY_PROPOSALS = 16
/** Counted for each message, beside the bytes of its frame. */
const MESSAGE_BYTES = 512

interface Arrival {
  readonly message: PeerMessage
  readonly bytes: number
}

interface EarlyProposal extends Arrival {
  readonly from: NodeId
}

/** The messages of one peer that keep their order. */
interface Line {
  readonly from: NodeId
  /** The map that has this line. */
  readonly lines: Map<NodeId, Line>
  readonly waiting: Arrival[]
  waitingBytes: number
  /** Its inputs in the driver's queue. */
  queued: number
  /** Counted since it last had no input there. */
  queuedBytes: number
  /** Votes and proposals behind a grant are checked against the state, so they wait until the node has taken the grant. */
  awaitsGrant: boolean
  /** A message is being verified or delivered, or the line pauses. */
  isBusy: boolean
  /** A message of this line is being handled further up the stack. */
  isHandling: boolean
  /** The line is dropped as soon as it is idle. */
  isClosed: boolean
  /** Made once for each line, so that a message needs no closure. */
  readonly taken: () => void
  readonly resume: () => void
}

export class Inbox {
  readonly #ports: InboxPorts
  readonly #urgent = new Map<NodeId, Line>()
  readonly #ordinary = new Map<NodeId, Line>()
  #early = new Crowd<EarlyProposal>()

  constructor(ports: InboxPorts) {
    this.#ports = ports
  }

  receive(from: NodeId, message: PeerMessage, frameBytes: number): void {
    if (message.t === 'heartbeat') this.#ports.heard(from, message)
    const isUrgent = message.t === 'heartbeat' || message.t === 'preVote' || message.t === 'preVoteAnswer'
    const line = this.#line(isUrgent ? this.#urgent : this.#ordinary, from)
    const bytes = frameBytes + MESSAGE_BYTES
    line.isClosed = false
    if (this.#hasRoom(line, line.waitingBytes + bytes)) {
      this.#add(line, message, bytes)
      return
    }
    // A message that is missing on an open link could stall a protocol. All protocols begin anew on a new link.
    this.#ports.refused(from, 'BUSY', 'it sends more than this node can verify: the link is closed')
    this.#ports.endLink(from)
  }

  /** A heartbeat that came after the end of its link would make a dead master seem alive. Other messages that wait still count. */
  linkClosed(from: NodeId): void {
    const urgent = this.#urgent.get(from)
    if (urgent !== undefined) {
      urgent.waiting.length = 0
      urgent.waitingBytes = 0
    }
    for (const line of [urgent, this.#ordinary.get(from)]) {
      if (line === undefined) continue
      line.isClosed = true
      this.#advance(line)
    }
  }

  /** A block was executed: the proposals that waited for it can be verified. */
  heightExecuted(): void {
    if (this.#early.size === 0) return
    const early = this.#early.all()
    this.#early = new Crowd()
    for (const { from, message, bytes } of early) this.#add(this.#line(this.#ordinary, from), message, bytes)
  }

  #hasRoom(line: Line, bytes: number): boolean {
    if (bytes <= LIMITS.peerQueueBytes) return true
    const lines = [...this.#urgent.values(), ...this.#ordinary.values()]
    return beyondOwnQueues(lines.map((one) => (one === line ? bytes : one.waitingBytes))) <= this.#ports.sharedBytes
  }

  #line(lines: Map<NodeId, Line>, from: NodeId): Line {
    return lines.get(from) ?? this.#openLine(lines, from)
  }

  #openLine(lines: Map<NodeId, Line>, from: NodeId): Line {
    const line: Line = {
      from,
      lines,
      waiting: [],
      waitingBytes: 0,
      queued: 0,
      queuedBytes: 0,
      awaitsGrant: false,
      isBusy: false,
      isHandling: false,
      isClosed: true,
      taken: () => {
        line.queued -= 1
        if (line.queued === 0) {
          line.queuedBytes = 0
          line.awaitsGrant = false
        }
        this.#advance(line)
      },
      resume: () => {
        line.isBusy = false
        this.#advance(line)
      },
    }
    lines.set(from, line)
    return line
  }

  #add(line: Line, message: PeerMessage, bytes: number): void {
    if (line.waiting.length === 0 && mayHandle(line)) this.#handleAlone(line, message, bytes)
    else {
      if (hasUsedShare(line)) this.#ports.shareUsed()
      line.waiting.push({ message, bytes })
      line.waitingBytes += bytes
    }
    this.#advance(line)
  }

  #advance(line: Line): void {
    for (let handled = 0; line.waiting.length > 0 && mayHandle(line); handled++) {
      // Refused messages take no room in the driver's queue, so a long line of them would keep the thread.
      if (handled === LIMITS.linkInputs) {
        line.isBusy = true
        this.#ports.pause(line.resume)
        return
      }
      const { message, bytes } = line.waiting.shift()!
      line.waitingBytes -= bytes
      this.#handleAlone(line, message, bytes)
    }
    if (line.isClosed && line.queued === 0 && mayHandle(line)) line.lines.delete(line.from)
  }

  #handleAlone(line: Line, message: PeerMessage, bytes: number): void {
    line.isHandling = true
    this.#handle(line, message, bytes)
    line.isHandling = false
  }

  #handle(line: Line, message: PeerMessage, bytes: number): void {
    const { context, heard } = this.#ports
    const { from } = line
    if (message.t === 'hello' || message.t === 'wantHeight') heard(from, message)
    if (isFeatureMessage(message)) {
      this.#deliver(line, message)
      return
    }
    switch (message.t) {
      case 'vote': {
        const verdict = judgeVote(context, from, message.vote)
        const input = verdict.inputs[0]
        if (input?.kind === 'vote' && input.verified !== false) heard(from, message)
        this.#follow(line, message, bytes, verdict)
        break
      }
      case 'proposal':
        this.#verify(line, message, bytes, judgeProposal(context, from, message))
        break
      case 'hello':
      case 'inform':
        this.#verify(line, message, bytes, judgeGrants(from, message.credentials))
        break
      case 'acts':
        this.#verify(line, message, bytes, judgeActs(context, from, message))
        break
      case 'handover':
        this.#verify(line, message, bytes, judgeHandover(context, from, message))
        break
      case 'syncSet':
        this.#verify(line, message, bytes, judgeSyncSet(context, from, message.statement))
        break
      case 'blocks':
        this.#verify(line, message, bytes, judgeBlocks(context, from, message))
        break
      // FL7: `NamedBlocks` takes these before the inbox.
      case 'named':
      case 'wantBody':
      case 'body':
        break
      default:
        this.#feed(line, { kind: 'peer', from, message }, bytes)
    }
  }

  #deliver(line: Line, message: FeatureMessage): void {
    line.isBusy = true
    this.#ports.deliver(line.from, message, line.resume)
  }

  #verify(line: Line, message: PeerMessage, bytes: number, work: Verification<Verdict>): void {
    line.isBusy = true
    this.#ports.verify(work, (verdict) => {
      this.#follow(line, message, bytes, verdict)
      line.resume()
    })
  }

  #follow(line: Line, message: PeerMessage, bytes: number, { inputs, refusal, isEarly }: Verdict): void {
    const { from } = line
    if (refusal !== undefined) this.#ports.refused(from, refusal.code, refusal.why)
    if (isEarly) this.#keepEarly({ from, message, bytes })
    if (inputs.length > 0 && (message.t === 'hello' || message.t === 'inform')) line.awaitsGrant = true
    if (inputs.length > 0 && message.t === 'proposal') this.#ports.proposed(from, message)
    for (const input of inputs) this.#feed(line, input, bytes)
  }

  #feed(line: Line, input: NodeInput, bytes: number): void {
    line.queued += 1
    line.queuedBytes += bytes
    this.#ports.feed(input, line.taken)
  }

  /** LM3: an early proposal is not verified yet, so it counts for the cluster that has sent it. */
  #keepEarly(proposal: EarlyProposal): void {
    const sender = this.#ports.context.state().peers.links.get(proposal.from) ?? proposal.from
    this.#early.add(proposal, sender)
    if (this.#early.size > EARLY_PROPOSALS) this.#early.delete(this.#early.givesWay(sender)!)
  }
}

function mayHandle(line: Line): boolean {
  return !line.isBusy && !line.isHandling && !line.awaitsGrant && !hasUsedShare(line)
}

function hasUsedShare({ queued, queuedBytes }: Line): boolean {
  return queued >= LIMITS.linkInputs || queuedBytes >= LIMITS.linkInputBytes
}

const FEATURE_TYPES: ReadonlySet<string> = new Set(FEATURE_MESSAGES)

function isFeatureMessage(message: PeerMessage): message is FeatureMessage {
  return FEATURE_TYPES.has(message.t)
}
