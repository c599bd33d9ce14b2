/** RG2: how much of its wait a returning master could reach no node that has the last held entry. */
interface Look {
  readonly at: number
  readonly cutOff: boolean
}

export class CutOffs {
  /** Only the changes. */
  readonly #looks: Look[] = []
  readonly #waitMs: number

  constructor(waitMs: number) {
    this.#waitMs = waitMs
  }

  look(at: number, cutOff: boolean): void {
    if (this.#looks.at(-1)?.cutOff !== cutOff) this.#looks.push({ at, cutOff })
  }

  /**
   * True if it was cut off for more than half of the last `waitMs`. It need not be all of that time: a node that is reachable only for the
   * first or the last milliseconds cannot show its log.
   */
  excuses(now: number): boolean {
    const first = this.#looks[0]
    if (first === undefined) return false
    const since = Math.max(first.at, now - this.#waitMs)
    if (since === now) return first.cutOff
    let cutOffMs = 0
    for (const [index, { at, cutOff }] of this.#looks.entries()) {
      const until = this.#looks[index + 1]?.at ?? now
      if (cutOff) cutOffMs += Math.max(0, until - Math.max(at, since))
    }
    return cutOffMs > (now - since) / 2
  }
}
