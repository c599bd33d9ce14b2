/**
 * SG15: a vote that was signed for a daemon that is lost or cut off reaches nobody, and the cluster may sign no other vote in its place. A chain that
 * needs this validator then waits for good. So the next master gives that vote to its own daemon. It does the same with a vote that
 * it has refused just before, as standby or while its daemon was not in step: nobody may have signed it, and CometBFT asks only once.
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

/** Why a master gives its daemon a vote, and which decisions of the sign rules allow a signature for that. */
const PURPOSES = {
  late: {
    allowed: ['sign', 'repeat'],
    event: 'engine-vote-late',
    what: 'the vote that it asked for before this node could sign',
  },
  stranded: {
    allowed: ['repeat'],
    event: 'engine-votes-handed',
    what: 'the votes that an earlier master has signed and could not send',
  },
  nil: {
    allowed: ['sign'],
    event: 'engine-votes-handed',
    what: 'a precommit for no block, to end a round in which it waited in vain',
  },
}
type Purpose = keyof typeof PURPOSES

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
  /** Called once for each height at which the daemon has taken stranded votes, and for each round that was given up. */
  readonly onHanded: () => void
  /** Called when the daemon has received the vote of its last request, which is thus no longer refused. */
  readonly onSignedLate: (request: SignRequest) => void
  readonly log: Log
}

export class StrandedVotes {
  readonly #ports: StrandedPorts
  /** The cluster's last signature, and since when this node knows it. */
  #last: { readonly place: SignPlace; readonly since: number } | null = null
  #lacksVote = false
  readonly #triedAt = { late: -Infinity, stranded: -Infinity, nil: -Infinity }
  #handedHeight = 0
  /** The daemon's last request that was no ping, and its answer. `isGiven`: the daemon has got that vote later. */
  #asked: { readonly bytes: Uint8Array; readonly answer: Uint8Array; isGiven?: true } | null = null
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

  /** For a master that can sign from now on: signs the daemon's last request if that is a vote and was refused, and hands the vote over. Never rejects. */
  async signLate(decided: number): Promise<void> {
    let chosen: Uint8Array | undefined
    const refused = () => {
      if (this.#asked === null || this.#asked.isGiven) return null
      const { bytes, answer } = this.#asked
      chosen = bytes
      const { step, height } = requestIn(bytes)
      return step !== 'proposal' && height >= decided && voteIn(answer, bytes) === null ? bytes : null
    }
    const isGiven = await this.#give('late', decided + 1, [refused])
    if (!isGiven || this.#asked === null || this.#asked.bytes !== chosen) return
    // If the daemon has dropped the vote, `look` sees that.
    this.#asked.isGiven = true
    this.#ports.onSignedLate(requestIn(this.#asked.bytes))
  }

  /** For a master that has restarted: the short votes for a height that this node's daemon has not decided in time. */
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
    const before = this.#ports.recent.at(decided + 1).at(-1)?.request ?? null
    if (place.height === decided + 2 && (decided > 0 || before !== null)) return before
    if (place.step !== 'proposal') return place
    return place.round === 0 ? null : { ...place, round: place.round - 1, step: 'precommit' }
  }

  /** Call it regularly. It asks the daemon nothing while the chain moves. Never rejects. */
  async look(decided: number, isMaster: boolean): Promise<void> {
    const { url, address } = this.#ports
    const place = this.#overdue(decided)
    // A chain without blocks may begin at any height, and the daemon then says which one it is deciding.
    const mayBeOpen = place !== null && (decided === 0 || place.height === decided + 1)
    const seen = mayBeOpen ? await undecidedVotesOf(url, address).catch(() => null) : null
    const lacks =
      seen !== null && seen.height === place?.height && (seen.own === null || comparePlaces(seen.own, place) < 0)
    this.#lacksVote = lacks && seen.hasOthers
    if (lacks && isMaster) await this.#hand(seen.height)
    else if (isMaster && place !== null && seen?.height === place.height && seen.stuckIn === place.round)
      await this.#giveUpRound(place)
  }

  /** A precommit for no block is always allowed after a prevote, and lets the daemon go on to the next round. If it does not arrive, it is stranded like any vote. */
  async #giveUpRound(place: SignPlace): Promise<void> {
    if (place.step !== 'prevote' || performance.now() - this.#triedAt.nil < HAND_AGAIN_MS) return
    const precommit = () => {
      const bytes = this.#asked?.bytes
      return bytes && comparePlaces(requestIn(bytes), place) === 0 ? nilPrecommitFor(bytes) : null
    }
    if (await this.#give('nil', place.height, [precommit])) this.#ports.onHanded()
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(work)
    this.#queue = done.catch(() => undefined)
    return done
  }

  async #hand(height: number): Promise<void> {
    const { recent, shown, onHanded } = this.#ports
    if (performance.now() - this.#triedAt.stranded < HAND_AGAIN_MS) return
    const votes = [
      ...shown().flatMap((one) => (one.height === height ? one.votes.map((vote) => Buffer.from(vote, 'base64')) : [])),
      ...recent.at(height).map(({ bytes, signed }) => signed ?? (() => bytes)),
    ]
    if (!(await this.#give('stranded', height, votes)) || height === this.#handedHeight) return
    this.#handedHeight = height
    onHanded()
  }

  /**
   * Signs, delivers and logs. Returns whether the daemon has taken a vote. Never rejects.
   * @param height replaced by that of a request that is signed here
   * @param wanted each is a signed vote, or chooses a request once the daemon's earlier ones are answered
   */
  async #give(purpose: Purpose, height: number, wanted: readonly (Uint8Array | (() => Uint8Array | null))[]) {
    const { ruleFor, sign, log } = this.#ports
    const { allowed, event, what } = PURPOSES[purpose]
    const signIfAllowed = async (bytes: Uint8Array | null) => {
      if (bytes === null || !allowed.includes(ruleFor(requestIn(bytes)))) return null
      height = requestIn(bytes).height
      this.#triedAt[purpose] = performance.now()
      return sign(bytes)
    }
    try {
      const votes: Uint8Array[] = []
      for (const one of wanted) {
        const vote = typeof one === 'function' ? await this.#inTurn(() => signIfAllowed(one())) : one
        if (vote !== null && votes.every((other) => Buffer.compare(other, vote) !== 0)) votes.push(vote)
      }
      if (votes.length === 0) return false
      this.#triedAt[purpose] = performance.now()
      await this.#deliver(height, votes)
      log.info({ event, height }, `at height ${height}, the engine has got ${what}`)
      return true
    } catch (error) {
      const sentence = `at height ${height}, the engine did not take ${what} (${(error as Error).message}). A chain that needs this validator waits for that vote. If it stays at this height, run on this host: baton cometbft restart`
      log.warn({ event: 'engine-votes-refused', height }, sentence)
      return false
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

function requestIn(bytes: Uint8Array): SignRequest {
  return (readAsk(bytes) as SignAsk).request
}
