/** One honest cluster: real machines, one master after another, and a log in which acts are held before they are released. */

import type { ClusterId, Hash, Instant, Round } from '@baton/shared/base/ids'
import { consensusStep } from '@baton/shared/core/chain/consensus/machine'
import { allProposals } from '@baton/shared/core/chain/consensus/proposal-book'
import { type ActContent, resumeFrom } from '@baton/shared/core/chain/consensus/resume'
import type {
  ConsensusInput,
  ConsensusRequest,
  ConsensusState,
  InputOf,
} from '@baton/shared/core/chain/consensus/types'
import { allVotes, prevotesFor } from '@baton/shared/core/chain/consensus/vote-keeper'
import type { PolkaContent } from '@baton/shared/formats/log/entry-content'
import type { Proposal, Vote } from '@baton/shared/formats/votes/messages'
import { checkConsensus } from '../../support/consensus/invariants.ts'
import { IDLE } from '../../support/consensus/state.ts'
import { epoch, HEIGHT } from './bench.ts'

export type Message = InputOf<'proposal'> | InputOf<'vote'>

interface Setting {
  readonly clusters: readonly ClusterId[]
  /** False breaks GU7 on purpose: a new master starts without its predecessor's acts. */
  readonly lockTravels: boolean
  /** False: the polka of a lock is lost with the master, as in programs that do not log it. */
  readonly polkasTravel?: boolean
}

interface ArmedTimer {
  readonly due: number
  readonly input: ConsensusInput
}

export class SimulatedCluster {
  readonly id: ClusterId
  readonly #setting: Setting
  state: ConsensusState = IDLE
  epoch = 1
  now = 0
  decision: Hash | null = null
  /** Rounds for which the host has not provided a block yet. */
  readonly valuesAsked: Round[] = []
  readonly timers = new Map<string, ArmedTimer>()
  equivocationsSeen = 0
  /** The acts and polkas in the log. Those before `#held` are held. */
  #log: (ActContent | PolkaContent)[] = []
  #held = 0
  /** Held acts that wait for their release, in the order of the requests, with the log length that each needs. */
  #toRelease: { readonly content: ActContent; readonly needs: number }[] = []

  constructor(id: ClusterId, setting: Setting) {
    this.id = id
    this.#setting = setting
    this.#start()
  }

  /** Runs one step. Throws when an invariant breaks. */
  give(input: ConsensusInput): void {
    const before = this.state
    const { state, send, timers, events } = consensusStep(before, input, { now: this.now as Instant })
    const violations = checkConsensus(before, input, state, send)
    if (violations.length > 0) throw new Error(`${this.id}: ${violations.join('; ')}`)
    this.state = state
    this.equivocationsSeen += events.filter((event) => event.kind === 'equivocation').length
    for (const { name, after } of timers) this.#arm(name, after)
    for (const request of send) this.#serve(request)
  }

  /** Makes the whole log held, and returns what may now be released, signed under this epoch. The cluster's own acts count at once. */
  hold(): Message[] {
    this.#held = this.#log.length
    const released: Message[] = []
    while (this.#toRelease.length > 0 && this.#toRelease[0]!.needs <= this.#held) {
      const message = this.#sign(this.#toRelease.shift()!.content)
      released.push(message, ...this.#shownWith(message))
      this.give(message)
    }
    return released
  }

  /** The prevotes that made the block valid are sent with a proposal that names an earlier round. */
  #shownWith(message: Message): readonly Message[] {
    if (message.kind === 'vote' || message.proposal.validRound < 0 || this.state.kind !== 'running') return []
    const { validRound, block } = message.proposal
    return prevotesFor(this.state.votes, validRound as Round, block).map((vote) => ({ kind: 'vote', vote }))
  }

  /** Everything that it has for the height, as sent to a peer that asks (`resendHeight`). */
  resend(): Message[] {
    if (this.state.kind !== 'running') return []
    const { proposals, votes } = this.state
    return [
      ...allProposals(proposals).map(
        (proposal) => ({ kind: 'proposal', proposal, valid: isGood(proposal.block), tokens: [] }) as const,
      ),
      ...allVotes(votes).map((vote) => ({ kind: 'vote', vote }) as const),
    ]
  }

  get waitsForDisk(): boolean {
    return this.#toRelease.length > 0
  }

  /** The master dies. Acts at the end of the log that were not held may be lost with it. */
  replaceMaster(lost: number): void {
    this.#log.length = Math.max(this.#held, this.#log.length - lost)
    this.#held = this.#log.length
    this.#toRelease = []
    this.epoch += 1
    this.timers.clear()
    this.valuesAsked.length = 0
    if (this.decision === null) this.#start()
  }

  fire(name: string): void {
    const timer = this.timers.get(name)
    this.timers.delete(name)
    if (timer !== undefined) this.give(timer.input)
  }

  #start(): void {
    this.state = IDLE
    const resume = this.#setting.lockTravels ? resumeFrom(this.#log) : null
    const { clusters } = this.#setting
    this.give({ kind: 'start', height: HEIGHT, clusters, self: this.id, resume, mayVote: true })
  }

  #serve(request: ConsensusRequest): void {
    switch (request.kind) {
      case 'getValue':
        this.valuesAsked.push(request.round)
        return
      case 'decide':
        this.decision = request.block
        return
      case 'propose':
        this.#write({ ...request, kind: 'proposal' }, request.again)
        return
      case 'vote': {
        const { height, round, block, polka = [] } = request
        if (block !== null && polka.length > 0 && this.#setting.polkasTravel !== false) {
          this.#log.push({ kind: 'polka', height, round, block, votes: polka })
        }
        this.#write(request, request.again)
        return
      }
    }
  }

  #write(content: ActContent, again: boolean): void {
    if (!again) this.#log.push(content)
    this.#toRelease.push({ content, needs: this.#log.length })
  }

  #arm(name: string, after: number | null): void {
    if (after === null || this.state.kind !== 'running') {
      this.timers.delete(name)
      return
    }
    const timeout = name.slice('consensus.'.length) as InputOf<'timeout'>['timeout']
    const input = { kind: 'timeout', timeout, height: HEIGHT, round: this.state.round } as const
    this.timers.set(name, { due: this.now + after, input })
  }

  #sign(content: ActContent): Message {
    const signed = { cluster: this.id, ...epoch(this.epoch), height: HEIGHT, signature: new Uint8Array(0) }
    const { round, block } = content
    if (content.kind === 'vote') {
      return { kind: 'vote', vote: { ...signed, round, type: content.type, block } satisfies Vote }
    }
    const proposal: Proposal = { ...signed, round, validRound: content.validRound, block: content.block }
    return { kind: 'proposal', proposal, valid: isGood(content.block), tokens: [] }
  }
}

/** In the simulation, the name of a block says whether it is valid. */
export function isGood(block: Hash): boolean {
  return block.startsWith('good')
}
