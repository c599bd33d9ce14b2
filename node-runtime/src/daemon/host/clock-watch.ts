/**
 * Compares this host's clock with that of the control plane, which sends its time when it answers a request for a session. No mastership depends on a
 * clock. But the dates of blocks do, and the other members refuse a block that is dated far ahead (NW6).
 */

import type { Clock } from '@baton/shared/base/clock'
import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { isoDate } from '@baton/shared/base/iso-date'
import { LIMITS } from '@baton/shared/base/limits'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { isDatedWrong } from '@baton/shared/core/node/heights/block-date'
import type { Node } from '../node.ts'

const MINUTE_MS = 60_000

export class ClockWatch {
  readonly #clock: Clock
  #heard: { readonly theirs: UnixMs; readonly at: Instant } | null = null

  constructor({ clock, alert, on, metrics, state }: Node) {
    this.#clock = clock
    alert('clock-off', () => this.alert())
    alert('date-wrong', () => this.dateAlert(state().chain))
    on('metrics', () => {
      const aheadMs = this.aheadMs()
      if (aheadMs !== null) metrics.set('baton_clock_ahead_seconds', aheadMs / 1_000)
    })
  }

  /** Takes the time of the control plane. */
  readonly heard = (theirs: UnixMs): void => {
    this.#heard = { theirs, at: this.#clock.now() }
  }

  /** How far this host's clock is ahead; null: the control plane's time is unknown. The value follows when the clock is corrected. */
  aheadMs(): number | null {
    const theirs = this.#theirs()
    return theirs === null ? null : this.#clock.wallNow() - theirs
  }

  alert(): string | null {
    const ahead = this.aheadMs()
    if (ahead === null || Math.abs(ahead) <= LIMITS.clockOffMs) return null
    const off = `${Math.round(Math.abs(ahead) / MINUTE_MS)} min ${ahead > 0 ? 'ahead of' : 'behind'}`
    const unrenewed = `${LIMITS.requestSkewMs / MINUTE_MS} min`
    return `the clock of this host is ${off} the control plane's: its log lines have the wrong time, and from ${unrenewed} on its certificate is not renewed. Set the clock, and run a time service`
  }

  /** Null also while this host's own clock is known to be off. */
  dateAlert(chain: Pick<ChainState, 'tip'>): string | null {
    if (this.alert() !== null || !isDatedWrong(chain, this.#clock.wallNow())) return null
    return `the chain has the date ${isoDate(chain.tip.time)}, far ahead of this host's clock: quotas do not begin anew, and changes of the members expire at once. From version 4 of the ledger rules on, the chain takes the right date by itself`
  }

  /**
   * The date of a block that this node proposes. If this host's clock is ahead, the control plane's time limits the date. If it is behind, it does no
   * harm, because a block is never dated before the last one. So the control plane can hold a date back, but never push it forward.
   */
  readonly blockTime = (): UnixMs => {
    const [own, theirs] = [this.#clock.wallNow(), this.#theirs()]
    return theirs === null ? own : (Math.min(own, theirs + LIMITS.clockOffMs) as UnixMs)
  }

  /** In whole ms, like every `UnixMs` that is stored or sent; monotonic time has fractions. */
  #theirs(): UnixMs | null {
    const heard = this.#heard
    return heard === null ? null : (Math.round(heard.theirs + this.#clock.now() - heard.at) as UnixMs)
  }
}
