/**
 * SG15: a vote that was signed for a daemon that is lost or cut off reaches nobody, and the cluster may sign no other vote in its place. A chain that
 * needs this validator then waits for good. So the next master gives that vote to its own daemon. It does the same with a vote that
 * it has refused as standby just before, because the old master may not have signed it, and CometBFT asks only once.
 */
import type { Log } from '@baton/shared/base/log'
import { comparePlaces, type SignDecision } from '@baton/shared/core/mastership/signer/sign-rules'
import { type StrandedVotes as Shown, STRANDED_VOTES } from '@baton/shared/formats/engine-report'
import type { SignPlace, SignRequest } from '@baton/shared/formats/log/sign-state'
import { isWildcard, parseAddress } from '../../../platform/sockets/address.ts'
import { handVotes } from './link/hand-votes.ts'
import { isAboutAct, nilPrecommitFor, readAsk, type SignAsk, voteIn, withoutExtensionSignature } from './privval.ts'
import type { RecentVotes } from './recent-votes.ts'
import { extensionsEnabledAt, peerAddressOf, undecidedVotesOf } from './rpc.ts'

/** A vote that has not arrived after so long is not merely on its way. */
const ON_THE_WAY_MS = 2_000
const HAND_AGAIN_MS = 5_000

export interface StrandedPorts {
  readonly url: string
  /** Of the validator. */
  readonly address: string
  /** The last place that the cluster has signed. */
  readonly lastSigned: () => SignPlace | null
  readonly recent: RecentVotes
  readonly ruleFor: (request: SignRequest) => SignDecision['kind']
  /** Puts a request to the cluster as the daemon would. Returns the signed vote; null after a refusal. */
  readonly sign: (request: Uint8Array) => Promise<Uint8Array | null>
  /** What the other nodes of the cluster show. */
  readonly shown: () => readonly Shown[]
  /** The address at which the daemon listens for peers; null if its configuration is not on this host. */
  readonly listenAddress: () => string | null
  /** Called once for each height at which the daemon has taken votes. */
  readonly onHanded: () => void
  readonly log: Log
}

export class StrandedVotes {
  readonly #ports: StrandedPorts
  /** The cluster's last signature, and since when this node knows it. */
  #last: { readonly place: SignPlace; readonly since: number } | null = null
  #lacksVote = false
  #handedAt = Number.NEGATIVE_INFINITY
  #handedHeight = 0
  #gaveUpAt = Number.NEGATIVE_INFINITY
  /** The daemon's last request that was no ping, and its answer. */
  #asked: { readonly bytes: Uint8Array; readonly answer: Uint8Array } | null = null
  /** The cluster takes one request at a time. */
  #queue: Promise<unknown> = Promise.resolve()

  constructor(ports: StrandedPorts) {
    this.#ports = ports
  }

  /** The daemon has votes of other validators for the height that it is deciding, but not the last one of this validator. */
  get lacksVote(): boolean {
    return this.#lacksVote
  }

  /** Wraps the signer of the daemon, so that its requests and those made here wait for each other. */
  inTurnWith(signer: (request: Uint8Array) => Promise<Uint8Array>): typeof signer {
    return (bytes) =>
      this.#inTurn(async () => {
        const answer = await signer(bytes)
        if (isAboutAct(bytes)) this.#asked = { bytes, answer }
        return answer
      })
  }

  /** The next process may run another chain. */
  forget(): void {
    this.#asked = null
  }

  /** For a new master: signs the daemon's last request if that is a vote and was refused, and hands the vote over. Never rejects. */
  async signLate(decided: number): Promise<void> {
    const { ruleFor, sign, log } = this.#ports
    try {
      const late = await this.#inTurn(async () => {
        if (this.#asked === null) return null
        const { bytes, answer } = this.#asked
        const { request } = readAsk(bytes) as SignAsk
        const isOpen = request.step !== 'proposal' && request.height >= decided && voteIn(answer, bytes) === null
        const vote = isOpen && ['sign', 'repeat'].includes(ruleFor(request)) ? await sign(bytes) : null
        return vote && { vote, height: request.height }
      })
      if (late === null) return
      await this.#deliver(late.height, [late.vote])
      log.info(
        { event: 'engine-vote-late', height: late.height },
        'the engine has got the vote that it asked for before the takeover',
      )
    } catch (error) {
      const sentence = `the engine has not got the vote that it asked for before the takeover: ${(error as Error).message}`
      log.warn({ event: 'engine-vote-lost' }, sentence)
    }
  }

  /** For a master that has restarted, or is older than 0.6.0: the short votes for a height that this node's daemon has not decided in time. */
  shown(decided: number): Shown | undefined {
    const height = this.#overdue(decided)?.height ?? 0
    if (height <= decided) return undefined
    const votes = this.#ports.recent
      .at(height)
      .flatMap(({ signed }) => (signed ? Buffer.from(signed).toString('base64') : []))
    return {
      height,
      votes: votes.filter(({ length }) => length <= STRANDED_VOTES.characters).slice(-STRANDED_VOTES.count),
    }
  }

  /** The cluster's last vote, once it has signed nothing for a while. */
  #overdue(decided: number): SignPlace | null {
    const place = this.#ports.lastSigned()
    const isKnown = place !== null && this.#last !== null && comparePlaces(place, this.#last.place) === 0
    if (!isKnown) this.#last = place && { place, since: performance.now() }
    if (place === null || performance.now() - this.#last!.since < ON_THE_WAY_MS) return null
    // The old daemon may have decided this height alone, with a precommit that nobody else has.
    if (place.height === decided + 2) return this.#ports.recent.at(decided + 1).at(-1)?.request ?? null
    if (place.step !== 'proposal') return place
    return place.round === 0 ? null : { ...place, round: place.round - 1, step: 'precommit' }
  }

  /** Call it regularly. It asks the daemon nothing while the chain moves. Never rejects. */
  async look(decided: number, isMaster: boolean): Promise<void> {
    const { url, address } = this.#ports
    const place = this.#overdue(decided)
    const seen = place?.height === decided + 1 ? await undecidedVotesOf(url, address).catch(() => null) : null
    const lacks =
      seen !== null && seen.height === place?.height && (seen.own === null || comparePlaces(seen.own, place) < 0)
    this.#lacksVote = lacks && seen.hasOthers
    if (lacks && isMaster) await this.#hand(decided + 1)
    else if (isMaster && place !== null && seen?.height === place.height && seen.stuckIn === place.round)
      await this.#giveUpRound(place)
  }

  /** A precommit for no block is always allowed after a prevote, and lets the daemon go on to the next round. If it does not arrive, it is stranded like any vote. */
  async #giveUpRound(place: SignPlace): Promise<void> {
    const { ruleFor, sign, log } = this.#ports
    const { height, round } = place
    if (place.step !== 'prevote' || performance.now() - this.#gaveUpAt < HAND_AGAIN_MS) return
    try {
      const vote = await this.#inTurn(async () => {
        if (this.#asked === null || comparePlaces((readAsk(this.#asked.bytes) as SignAsk).request, place) !== 0)
          return null
        const bytes = nilPrecommitFor(this.#asked.bytes)
        if (ruleFor((readAsk(bytes) as SignAsk).request) !== 'sign') return null
        this.#gaveUpAt = performance.now()
        return sign(bytes)
      })
      if (vote === null) return
      await this.#deliver(height, [vote])
      this.#ports.onHanded()
      const sentence = `the engine waited in vain in round ${round} of height ${height}, and has got a precommit for no block`
      log.info({ event: 'engine-votes-handed', height }, sentence)
    } catch (error) {
      const sentence = `the engine does not take a precommit for height ${height}: ${(error as Error).message}`
      log.warn({ event: 'engine-votes-refused', height }, sentence)
    }
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(work)
    this.#queue = done.catch(() => undefined)
    return done
  }

  async #hand(height: number): Promise<void> {
    const { recent, ruleFor, sign, shown, log } = this.#ports
    if (performance.now() - this.#handedAt < HAND_AGAIN_MS) return
    const votes = new Set(shown().flatMap((one) => (one.height === height ? one.votes : [])))
    for (const { bytes, request, signed } of recent.at(height)) {
      const again = async () => {
        if (ruleFor(request) !== 'repeat') return null
        this.#handedAt = performance.now()
        return sign(bytes)
      }
      const vote = signed ?? (await this.#inTurn(again))
      if (vote !== null) votes.add(Buffer.from(vote).toString('base64'))
    }
    if (votes.size === 0) return
    this.#handedAt = performance.now()
    try {
      await this.#deliver(
        height,
        [...votes].map((vote) => Buffer.from(vote, 'base64')),
      )
      if (height !== this.#handedHeight) this.#ports.onHanded()
      this.#handedHeight = height
      const sentence = `the engine has got the votes for height ${height} that an earlier master has signed and could not send`
      log.info({ event: 'engine-votes-handed', height }, sentence)
    } catch (error) {
      const sentence = `the engine does not take the votes for height ${height} that an earlier master has signed (${(error as Error).message}): the chain waits until the engine of that node has peers again`
      log.warn({ event: 'engine-votes-refused', height }, sentence)
    }
  }

  /** @throws Error if the daemon does not take the votes */
  async #deliver(height: number, votes: readonly Uint8Array[]): Promise<void> {
    const { url, listenAddress } = this.#ports
    const listens = listenAddress()
    const address = parseAddress((listens ?? (await peerAddressOf(url))).replace(/^tcp:\/\//, ''))
    if (address === null) throw new Error('its address for peers is not known')
    // What the daemon says of itself must not send this node to another host.
    const host =
      listens === null || isWildcard(address.host) ? new URL(url).hostname.replace(/[[\]]/g, '') : address.host
    // CometBFT 1.0 has other parameters, and asks for no needless signature.
    const hasExtensions = await extensionsEnabledAt(url, height).catch(() => true)
    await handVotes({ host, port: address.port }, hasExtensions ? votes : votes.map(withoutExtensionSignature))
  }
}
