/** Worker processes that share the work, one task each at a time. */
import { type ChildProcess, fork } from 'node:child_process'
import type { Answer, Task } from './task.ts'

/** A run that takes this long is considered stuck. */
export const ANSWER_WITHIN_MS = 300_000

export class Pool {
  readonly #path: string
  readonly #idle: ChildProcess[] = []
  readonly #all = new Set<ChildProcess>()

  constructor(path: string) {
    this.#path = path
  }

  /** Passes on answers in any order. Ends when there are no more tasks, or when `enough` returns true. */
  async work(
    tasks: Iterable<Task>,
    jobs: number,
    take: (answer: Answer, task: Task) => void,
    enough: () => boolean = () => false,
  ): Promise<void> {
    const left = tasks[Symbol.iterator]()
    const lane = async () => {
      while (!enough()) {
        const next = left.next()
        if (next.done) return
        take(await this.run(next.value), next.value)
      }
    }
    await Promise.all(Array.from({ length: jobs }, lane))
  }

  async run(task: Task): Promise<Answer> {
    const child = this.#idle.pop() ?? this.#start()
    const answer = await this.#ask(child, task)
    if (child.connected && !child.killed) this.#idle.push(child)
    return answer
  }

  stop(): void {
    for (const child of this.#all) child.kill('SIGKILL')
  }

  #start(): ChildProcess {
    // The core makes many short-lived objects, so a larger young generation saves time.
    const child = fork(this.#path, [], {
      execArgv: ['--enable-source-maps', '--min-semi-space-size=32'],
      serialization: 'advanced',
    })
    this.#all.add(child)
    return child
  }

  #ask(child: ChildProcess, task: Task): Promise<Answer> {
    return new Promise((resolve) => {
      const failed = (why: string) => settle({ ok: false, seed: task.spec.seed, why, cpuMs: 0 })
      const onExit = () => failed('the process died')
      const timer = setTimeout(() => {
        child.kill('SIGKILL')
        failed('the run does not end')
      }, ANSWER_WITHIN_MS)
      const settle = (answer: Answer) => {
        clearTimeout(timer)
        child.off('message', settle)
        child.off('exit', onExit)
        if (!answer.ok && !child.connected) this.#all.delete(child)
        resolve(answer)
      }
      child.once('message', settle)
      child.once('exit', onExit)
      child.send(task)
    })
  }
}
