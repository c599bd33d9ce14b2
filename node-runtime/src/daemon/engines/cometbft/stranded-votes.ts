/**
 * SG15: a vote that was signed for a daemon without working peers reaches nobody, and the cluster may sign no other vote in its place. A chain that
 * needs this validator then waits for good. So the node that has such a vote shows it to its cluster, and the next master gives it to its own daemon.
 */
import type { Log } from '@baton/shared/base/log'
import { comparePlaces } from '@baton/shared/core/mastership/signer/sign-rules'
import { type StrandedVotes as Shown, STRANDED_VOTES } from '@baton/shared/formats/engine-report'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import { isWildcard, parseAddress } from '../../../platform/sockets/address.ts'
import { handVotes } from './link/hand-votes.ts'
import { peerAddressOf, undecidedVotesOf } from './rpc.ts'

/** A vote that has not arrived after so long is not merely on its way. */
const ON_THE_WAY_MS = 2_000
const HAND_AGAIN_MS = 5_000

export interface StrandedPorts {
  readonly url: string
  /** Of the validator. */
  readonly address: string
  /** The last place that the cluster has signed. */
  readonly lastSigned: () => SignPlace | null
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
  /** What this process has signed at its last height. */
  #signed: Shown & { readonly at: number } = { height: 0, votes: [], at: 0 }
  /** The cluster's last signature, and since when this node knows it. */
  #last: { readonly place: SignPlace; readonly since: number } | null = null
  #lacksVote = false
  #handedAt = Number.NEGATIVE_INFINITY
  #handedHeight = 0

  constructor(ports: StrandedPorts) {
    this.#ports = ports
  }

  /** The daemon has votes of other validators for the height that it is deciding, but not the last one of this validator. */
  get lacksVote(): boolean {
    return this.#lacksVote
  }

  signed(height: number, vote: Uint8Array): void {
    const earlier = height === this.#signed.height ? this.#signed.votes : []
    const text = Buffer.from(vote).toString('base64')
    const votes = text.length > STRANDED_VOTES.characters ? earlier : [...earlier, text].slice(-STRANDED_VOTES.count)
    this.#signed = { height, votes, at: performance.now() }
  }

  /** The votes of this process for a height that its daemon has not decided in time. */
  shown(decided: number): Shown | undefined {
    const { height, votes, at } = this.#signed
    return height > decided && performance.now() - at >= ON_THE_WAY_MS ? { height, votes } : undefined
  }

  /** Call it regularly. It asks the daemon nothing while the chain moves. Never rejects. */
  async look(decided: number, isMaster: boolean): Promise<void> {
    const { url, address, lastSigned } = this.#ports
    const place = lastSigned()
    const isKnown = place !== null && this.#last !== null && comparePlaces(place, this.#last.place) === 0
    if (!isKnown) this.#last = place && { place, since: performance.now() }
    const isOverdue = this.#last !== null && performance.now() - this.#last.since >= ON_THE_WAY_MS
    const isAwaited = place !== null && place.height === decided + 1 && place.step !== 'proposal'
    const seen = isOverdue && isAwaited ? await undecidedVotesOf(url, address).catch(() => null) : null
    this.#lacksVote =
      seen?.height === place?.height &&
      seen?.hasOthers === true &&
      (seen.own === null || comparePlaces(seen.own, place!) < 0)
    if (this.#lacksVote && isMaster) await this.#hand(decided + 1)
  }

  async #hand(height: number): Promise<void> {
    const { url, shown, listenAddress, log } = this.#ports
    const votes = shown().flatMap((one) => (one.height === height ? one.votes : []))
    if (votes.length === 0 || performance.now() - this.#handedAt < HAND_AGAIN_MS) return
    this.#handedAt = performance.now()
    try {
      const listens = listenAddress()
      const address = parseAddress((listens ?? (await peerAddressOf(url))).replace(/^tcp:\/\//, ''))
      if (address === null) throw new Error('its address for peers is not known')
      // What the daemon says of itself must not send this node to another host.
      const host =
        listens === null || isWildcard(address.host) ? new URL(url).hostname.replace(/[[\]]/g, '') : address.host
      await handVotes(
        { host, port: address.port },
        votes.map((vote) => Buffer.from(vote, 'base64')),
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
}
