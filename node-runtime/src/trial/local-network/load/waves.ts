const WAVE = { least: 4, most: 64 }
/** A wave that is answered sooner is followed by one of twice its size, and any other by one of half its size. */
const QUICK_MS = 350
const REST_FACTOR = 5
/** It must not cut the rests of a slow machine, whose waves take two or three seconds. */
const REST_MS_MAX = 15_000

export class Waves {
  #size = WAVE.least
  #left = this.#size
  #unanswered = 0
  #beganAt = 0
  #burstLeft = 0
  #askedSize = 0
  #answered: () => void = () => undefined
  #endRest: () => void = () => undefined

  /**
   * At least so many waves follow as quickly as the network and the limit allow.
   * @param wanted transactions that the caller waits for. The next wave has up to half of the largest size, because a block costs more than its transactions.
   */
  burst(waves: number, wanted = 0): void {
    this.#askedSize = Math.min(wanted, WAVE.most / 2)
    this.#burstLeft = Math.max(this.#burstLeft, waves)
    this.#endRest()
  }

  /** Also those that wait for an earlier transaction with the same key. */
  get unanswered(): number {
    return this.#unanswered
  }

  /** Resolves when the next transaction may start. @param perSecond the limit on a fast machine */
  async next(perSecond: number, restMsMax = REST_MS_MAX): Promise<void> {
    if (this.#left === 0) await this.#nextWave(perSecond, restMsMax)
    if (this.#left === this.#size) this.#beganAt = performance.now()
    this.#left -= 1
  }

  started(): void {
    this.#unanswered += 1
  }

  answered(): void {
    this.#unanswered -= 1
    this.#answered()
  }

  async #nextWave(perSecond: number, restMsMax: number): Promise<void> {
    while (this.#unanswered > this.#size / 2) {
      await new Promise<void>((resolve) => {
        this.#answered = resolve
      })
    }
    const tookMs = performance.now() - this.#beganAt
    const allowedAt = this.#beganAt + (1000 * this.#size) / perSecond
    if (this.#burstLeft === 0) await this.#rest(Math.min(REST_FACTOR * tookMs, restMsMax))
    while (performance.now() < allowedAt) await this.#rest(Math.ceil(allowedAt - performance.now()))
    this.#burstLeft = Math.max(0, this.#burstLeft - 1)
    const fitting = tookMs < QUICK_MS ? Math.min(2 * this.#size, WAVE.most) : Math.ceil(this.#size / 2)
    this.#size = Math.max(fitting, this.#askedSize, WAVE.least)
    this.#askedSize = 0
    this.#left = this.#size
  }

  #rest(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#endRest = () => {
        clearTimeout(timer)
        resolve()
      }
      const timer = setTimeout(resolve, ms)
    })
  }
}
