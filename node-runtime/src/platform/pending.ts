/** Questions that wait for their answers. Each ends exactly once: with its answer, at its time limit, or when all are given up. */

export interface Deadline<Answer> {
  readonly ms: number
  /** What counts as the answer after that time. */
  readonly late: () => Answer
}

interface Waiting<Answer, Question> {
  readonly question: Question
  readonly resolve: (answer: Answer) => void
  readonly timer: NodeJS.Timeout | undefined
}

/** `Question` is what the owner needs to judge an answer, such as the peer that was asked. */
export class Pending<Answer, Question = null> {
  readonly #waiting = new Map<number, Waiting<Answer, Question>>()

  get size(): number {
    return this.#waiting.size
  }

  /** Never rejects. @param id must differ from those that wait. @param deadline null only if the other side cannot be silent */
  wait(id: number, question: Question, deadline: Deadline<Answer> | null): Promise<Answer> {
    return new Promise((resolve) => {
      const timer = deadline === null ? undefined : setTimeout(() => this.settle(id, deadline.late()), deadline.ms)
      this.#waiting.set(id, { question, resolve, timer })
    })
  }

  /** Undefined when it has ended. */
  question(id: number): Question | undefined {
    return this.#waiting.get(id)?.question
  }

  /** Does nothing when the question has ended. */
  settle(id: number, answer: Answer): void {
    const waiting = this.#waiting.get(id)
    this.#waiting.delete(id)
    clearTimeout(waiting?.timer)
    waiting?.resolve(answer)
  }

  settleAll(answer: Answer): void {
    for (const id of [...this.#waiting.keys()]) this.settle(id, answer)
  }

  /** Starts the time limit of these questions again. */
  prolong(which: (question: Question) => boolean): void {
    for (const { question, timer } of this.#waiting.values()) if (which(question)) timer?.refresh()
  }
}
