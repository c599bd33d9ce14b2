/**
 * ID9: what this process does about a twin, which is another process with its key. The authority and the peers keep the earlier of the two as long as
 * it answers. The one that is refused stores the reason and ends; the other one raises an alert.
 */

import { randomBytes } from 'node:crypto'
import { hostname } from 'node:os'
import { BatonError } from '@baton/shared/base/errors'
import type { NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { outvoted, type Voter } from '@baton/shared/core/membership/twin-votes'
import { patienceMs } from '@baton/shared/formats/genesis/waits'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { RefusedLink } from '@baton/shared/wire/peer-links'
import type { Job } from '../../../platform/jobs.ts'
import type { Node } from '../../node.ts'
import type { AddressBook } from '../address-book.ts'
import { forgetStopReason, readStopReason, writeStopReason } from './stop-reason.ts'

/** What the authority has said about this process: accepted, refused, or no answer. */
type Word = 'welcome' | 'unreachable' | BatonError

/** A start waits no longer than this for the authority, however slow it is: the peers check for a twin too. */
const WORD_MS_MAX = 1_000
/** A process that has stopped itself before waits this long for permission to run. */
const CERTAIN_MS = 5_000
/** From the first refusal until the votes are counted. Links are opened again meanwhile. */
const COUNT_MS = 1_000
/** Refusals count together when no more than this lies between them: each peer is asked again much sooner. */
const TOGETHER_MS = 10_000
const REMEDY =
  'stop the process that should not run. To move a node to another host, stop it first, then copy its data folder. An additional node needs its own name and key: baton join'

export class TwinWatch {
  readonly #node: Node
  readonly #book: Pick<AddressBook, 'peers'>
  readonly #word = Promise.withResolvers<Word>()
  /** Who has refused this process, by name, with the time of the last refusal. */
  readonly #refusals = new Map<string, { readonly voter: Voter; readonly why: string; readonly at: number }>()
  #id = randomId()
  /** The authority has a session with this process. */
  #session = false
  readonly #counter: Job
  /** From a refusal until its votes are counted. */
  #isCounting = false
  #admitted = false
  #ended = false

  constructor(node: Node, { book }: { readonly book: Pick<AddressBook, 'peers'> }) {
    this.#node = node
    this.#book = book
    this.#counter = node.job({ everyMs: COUNT_MS, firstMs: 'rest' }, () => this.#count().then(() => 'rest' as const))
    node.on('linkRefused', (link) => link.reason === 'identity-in-use' && this.peers.refused(link))
    node.on('stalled', (ms) => ms > patienceMs(node.timing()) && this.stalled())
  }

  /** For the links: other members do not see the name of this host. */
  get ofLinks() {
    const { advertise } = this.#node.config
    return { instance: () => ({ id: this.#id, place: advertise.peer }) }
  }

  /** For the sessions with the authority. */
  readonly instance = (): ProcessInstance => {
    const place = `${this.#node.config.advertise.peer} on ${hostname()}`
    return { id: this.#id, place: place.replace(/[^\x20-\x7e]/g, '?').slice(0, LIMITS.addressCharacters) }
  }

  /** @throws BatonError IDENTITY_IN_USE when another process runs, or when this node stopped itself because of one, and no node can say that it has ended */
  async admitted(): Promise<void> {
    const { config, log } = this.#node
    const before = readStopReason(config.dataFolder)
    if (before !== null) {
      const { code, why } = before
      log.warn(
        { event: 'stopped-before', code, why },
        `this node had stopped itself, and asks whether it may run now: ${why}`,
      )
    }
    const patience = before === null ? Math.min(patienceMs(this.#node.timing()), WORD_MS_MAX) : CERTAIN_MS
    const word = await within(patience, this.#word.promise)
    if (word instanceof BatonError) throw this.#remember(word)
    if (before !== null && word !== 'welcome') await this.#askPeers(before.why)
    forgetStopReason(config.dataFolder)
    this.#admitted = true
  }

  /** EL2: what happened during the stall is unknown, and this may be a copy of a host that was running. */
  stalled(): void {
    this.#id = randomId()
    this.#node.links().confirm()
  }

  stop(): void {
    this.#ended = true
  }

  readonly authority = {
    welcomed: (): void => {
      this.#session = true
      this.#refusals.delete('authority')
      this.#word.resolve('welcome')
    },
    unreachable: (): void => {
      this.#session = false
      this.#word.resolve('unreachable')
    },
    tried: (place: string): void => this.#tell(place, 'the control plane'),
    refused: (why: string): void => {
      this.#session = false
      this.#word.resolve(inUse(why))
      this.#refused('authority', 'authority', why)
    },
  }

  readonly peers = {
    tried: (by: NodeId, place: string): void => this.#tell(place, by),
    /** A link was refused because of a twin: of this process, or of the peer that wanted it. */
    refused: ({ by, node, why }: RefusedLink): void => {
      const cluster = node === null ? undefined : this.#book.peers().get(node)?.cluster
      if (node === null || cluster === undefined) return
      if (by === 'them') this.#refused(node, { node, cluster }, why)
      // A twin at another member does not make a node here unhealthy. The refused link is in the log.
      else if (cluster === this.#node.config.cluster) this.#alert(`${node} runs twice: ${why}. Stop one of the two`)
    },
  }

  #refused(name: string, voter: Voter, why: string): void {
    if (!this.#admitted || this.#ended) return
    this.#refusals.set(name, { voter, why, at: this.#node.clock.now() })
    if (!this.#isCounting) this.#counter.wake()
    this.#isCounting = true
  }

  async #count(): Promise<void> {
    const { links, config, log } = this.#node
    const having = [...(await links().answering()), ...(this.#session ? (['authority'] as const) : [])]
    this.#isCounting = false
    const now = this.#node.clock.now()
    const lately = [...this.#refusals].filter(([, { at }]) => now - at <= TOGETHER_MS)
    if (this.#ended || lately.length === 0) return
    const refusing = lately.map(([name]) => name)
    const why = `refused by ${refusing.join(', ')}: ${lately[0]![1].why}`
    const voters = lately.map(([, { voter }]) => voter)
    if (outvoted(config.cluster, having, voters)) {
      this.#ended = true
      this.#node.fail(this.#remember(inUse(why)))
    } else
      log.warn(
        { event: 'twin-kept-elsewhere', refusing, having: having.length },
        `this process continues, although it was ${why}`,
      )
  }

  /** The authority is out of reach, and this node was refused before. Without an answer it may not run. */
  async #askPeers(before: string): Promise<void> {
    const answers = await this.#node.links().askForTwins()
    const found = answers.find((answer) => answer.twin)
    const votersOf = (twin: boolean) => answers.filter((answer) => answer.twin === twin).map(({ by }) => by)
    if (!outvoted(this.#node.config.cluster, votersOf(false), votersOf(true))) return
    if (found?.twin === true) throw this.#remember(inUse(`${found.by.node} refuses this process: ${found.why}`))
    throw inUse(`${before}. No node in reach can tell whether that process still runs`, { unconfirmed: true })
  }

  #tell(place: string, by: string): void {
    const what = `another process with the key of this node has connected to ${by} from ${place}`
    this.#alert(
      `${what}. This process continues, and the other one is refused: stop the other one, and find out who has copied the key`,
    )
  }

  #alert(why: string): void {
    this.#node.alerts.raise({ code: 'identity-in-use', why })
  }

  /** Stores the reason before the process ends. A failed disk must not keep the process running. */
  #remember(error: BatonError): BatonError {
    const { config, log } = this.#node
    try {
      writeStopReason(config.dataFolder, { at: this.#node.clock.wallNow(), code: error.code, why: error.message })
    } catch (failed) {
      log.error(
        { event: 'stop-reason-lost', error: String(failed) },
        'the reason why this node stops could not be stored',
      )
    }
    return error
  }
}

function within(ms: number, word: Promise<Word>): Promise<Word> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms, 'unreachable')
    void word.then((said) => {
      clearTimeout(timer)
      resolve(said)
    })
  })
}

/** @param details `unconfirmed`: nobody has refused this process, so a later start may succeed */
function inUse(why: string, details: { readonly unconfirmed?: true } = {}): BatonError {
  return new BatonError('IDENTITY_IN_USE', why, { remedy: REMEDY, details })
}

function randomId(): string {
  return randomBytes(16).toString('base64url')
}
