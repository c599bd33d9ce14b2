/** The process of a guarded engine. It ends with its mastership, and with its node. */

import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { dirname } from 'node:path'
import type { Node } from '../../node.ts'
import { type Environment, end, guardOf } from '../exec/command.ts'
import { leaderOf, MARK } from '../exec/processes.ts'
import { watchLastLine } from '../last-line.ts'

export class Program {
  readonly #command: readonly string[]
  readonly #node: Pick<Node, 'config' | 'log'>
  readonly #mark: string
  #running: { readonly kill: () => void; readonly ended: Promise<string> } | null = null

  constructor(command: readonly string[], node: Pick<Node, 'config' | 'log'>) {
    this.#command = command
    this.#node = node
    this.#mark = `${node.config.node}:${node.config.dataFolder}:run:`
  }

  /** Resolves with the reason when the process has ended. Never rejects. */
  start(environment: Environment): Promise<string> {
    const { config, log } = this.#node
    const [program, ...args] = this.#command
    const mark = this.#mark + randomUUID()
    const env = { ...process.env, ...environment, [MARK]: mark }
    const child = spawn(program!, args, {
      env,
      cwd: dirname(config.file),
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    })
    const { pid } = child
    for (const output of [child.stdout, child.stderr]) output?.on('data', (text) => process.stderr.write(text))
    const lastLine = watchLastLine(child)
    const guard = pid === undefined ? null : guardOf({ mark, leader: leaderOf(pid) })
    if (pid !== undefined) log.info({ event: 'engine-started', pid }, `${program} runs as process ${pid}`)
    const ended = new Promise<string>((resolve) => {
      child.once('error', ({ message }) => resolve(message))
      child.once('exit', (code, signal) => {
        const status = signal === null ? `exit status ${code}` : `ended by ${signal}`
        resolve(lastLine().then((said) => (said === '' ? status : `${status}: ${said}`)))
      })
    }).then((why) => {
      guard?.kill('SIGKILL')
      log.info({ event: 'engine-ended', pid, why }, `${program} has ended (${why})`)
      return why
    })
    this.#running = { kill: () => child.kill('SIGKILL'), ended }
    return ended
  }

  /**
   * Kills at once: all that the program must keep is in the log. This also ends its children, and what an earlier process of this node has left.
   * @throws Error when a process does not end
   */
  async stop(): Promise<void> {
    const running = this.#running
    running?.kill()
    await end({ mark: this.#mark })
    await running?.ended
    this.#running = null
  }

  get wasStarted(): boolean {
    return this.#running !== null
  }
}
