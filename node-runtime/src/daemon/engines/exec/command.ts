/** Runs the commands of an operator, each with a time limit. No command begins while a process of an earlier one still works (SG5). */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { scriptBeside } from '../../../platform/program/script-beside.ts'
import { watchLastLine } from '../last-line.ts'
import type { CommandName, ExecConfig } from './kind.ts'
import { endFamily, type Family, leaderOf, MARK } from './processes.ts'

export interface Ended {
  readonly ok: boolean
  /** Its last line of output, or why it could not run. */
  readonly said: string
}

export type Environment = Readonly<Record<string, string>>

/** For the chain's process to close its files. */
const GRACE_MS = 10_000
/** These start the chain's process, as a member or as a follower. */
const MAY_LEAVE_PROCESSES: readonly CommandName[] = ['promote', 'demote']

/** A killed node may stay away, and these must not act beside the next master. */
const END_WITH_THE_NODE: readonly CommandName[] = ['fence', 'promote']
/** Waits until its input closes. Then it kills the process group `$1`, and runs the other arguments. A shell waits with far less memory than Node. */
const GUARD = 'read -r _; kill -s KILL -- "-$1"; shift; exec "$@"'
const END_COMMAND = scriptBeside(import.meta, 'end-command')

/** A command that is left out succeeds. */
type CommandTable = Pick<ExecConfig, 'commandMs'> & { readonly [Name in CommandName]?: readonly string[] | undefined }

export class Commands {
  readonly #config: CommandTable
  /** Tells the commands of this node from those of other nodes on the host. */
  readonly #owner: string
  /** Has the mark of the running command, for the next process of this node. */
  readonly #file: string
  /** A command whose processes have not all ended. */
  #surviving: Family | null = null

  constructor(config: CommandTable, node: string, dataFolder: string) {
    this.#config = config
    this.#owner = `${node}:${dataFolder}`
    this.#file = join(dataFolder, 'engine-command')
  }

  /** Never throws. The command ends when `signal` is aborted. */
  async run(name: CommandName, environment: Environment, signal: AbortSignal): Promise<Ended> {
    try {
      await this.#endUnfinished()
      const ended = await this.#runOnce(name, environment, signal)
      if (name !== 'demote' || !ended.ok) return ended
      const found = await end({ mark: `${this.#owner}:promote:` }, GRACE_MS)
      // Such a process may have started the member behind the back of `demote`.
      return found ? await this.#runOnce(name, environment, signal) : ended
    } catch (error) {
      return { ok: false, said: (error as Error).message }
    }
  }

  /** Of a command whose node was killed, or whose processes have survived so far. */
  async #endUnfinished(): Promise<void> {
    await end(this.#surviving)
    this.#surviving = null
    const mark = await readFile(this.#file, 'utf8').catch(() => '')
    if (mark.startsWith(`${this.#owner}:`)) await end({ mark })
  }

  async #runOnce(name: CommandName, environment: Environment, signal: AbortSignal): Promise<Ended> {
    const [program, ...args] = this.#config[name] ?? []
    if (program === undefined) return { ok: true, said: 'nothing to run' }
    const mark = `${this.#owner}:${name}:${randomUUID()}`
    await writeFile(this.#file, mark).catch((error: Error) => {
      // A full disk must not keep a node in the chain.
      if (name !== 'demote') throw error
    })
    if (signal.aborted) return { ok: false, said: 'stopped' }
    const env = { ...process.env, ...environment, [MARK]: mark }
    const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    const family = child.pid === undefined ? null : { mark, leader: leaderOf(child.pid) }
    const guard = family !== null && END_WITH_THE_NODE.includes(name) ? guardOf(family) : null
    const ended = await outcomeOf(child, this.#config.commandMs, signal)
    try {
      if (!ended.ok || !MAY_LEAVE_PROCESSES.includes(name)) {
        this.#surviving = family
        await end(family)
        this.#surviving = null
      }
    } finally {
      guard?.kill('SIGKILL')
    }
    // HO3: the command has done its work, whatever happens to the note about it.
    await rm(this.#file, { force: true }).catch(() => undefined)
    return ended
  }
}

/** @throws Error when a process does not end */
export async function end(family: Family | null, graceMs = 0): Promise<boolean> {
  if (family === null) return false
  const { found, survivors } = await endFamily(family, graceMs)
  if (survivors.length === 0) return found
  throw new Error(`process ${survivors[0]} of an earlier command does not end, and no command runs until it has`)
}

/** A process that outlives this one, to end the command. */
export function guardOf({ mark, leader }: Required<Family>): ChildProcess {
  const args = ['-c', GUARD, 'baton-guard', String(leader.pid), process.execPath, END_COMMAND, mark]
  // Without it, the next start of the node ends the command.
  return spawn('/bin/sh', args, { stdio: ['pipe', 'ignore', 'ignore'], detached: true }).on('error', () => undefined)
}

/** Waits for the exit of the command, and ends no process. */
async function outcomeOf(child: ChildProcess, limitMs: number, signal: AbortSignal): Promise<Ended> {
  const lastLine = watchLastLine(child)
  const timeout = AbortSignal.timeout(limitMs)
  try {
    const [code, killedBy] = await once(child, 'exit', { signal: AbortSignal.any([signal, timeout]) })
    const said = (await lastLine()) || (killedBy === null ? `exit status ${code}` : `ended by ${killedBy}`)
    return { ok: code === 0, said }
  } catch (error) {
    if (timeout.aborted) return { ok: false, said: `no end within ${limitMs} ms` }
    return { ok: false, said: signal.aborted ? 'stopped' : (error as Error).message }
  }
}
