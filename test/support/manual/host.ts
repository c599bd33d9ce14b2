/**
 * The computer of a user who follows the manual: a terminal, and processes that run until they are stopped. The hosts of the examples are loopback
 * addresses (`example-hosts.mjs`), and the control plane's domain is behind a proxy of the company.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { EXIT_WITH_PARENT } from '../../../node-runtime/src/platform/program/exit-with-parent.ts'
import { type CompanyProxy, companyProxy } from '../connections/company-proxy.ts'

const CONTROL_PLANE = { host: 'baton.example.org:443', port: 8787 }
const COMMAND_MS_MAX = 120_000
const SHOWN_MS_MAX = 60_000
const REPEAT_MS = 500
/** Of each process, in the message of a failure. */
const LOG_LINES = 3

/** Commands that run until they are interrupted. */
const FOLLOWS = /--follow|^baton console\b/

export interface Typed {
  /** Typed when the command asks for a confirmation, which it does only on a terminal. */
  readonly answer?: string
  /** What a command of `FOLLOWS` must show before it is interrupted. */
  readonly shows?: RegExp
}

interface Running {
  readonly child: ChildProcess
  readonly command: string
  readonly at: string
}

export class ManualHost {
  readonly folder = mkdtempSync(join(tmpdir(), 'baton-manual-'))
  /** Where `npm install -g` installs. */
  readonly #prefix = join(this.folder, 'prefix')
  readonly #running = new Map<string, Running>()
  #proxy: CompanyProxy | null = null
  #environment!: NodeJS.ProcessEnv
  /** npm reaches its registry as on the test's machine. */
  #npm!: NodeJS.ProcessEnv
  /** A terminal keeps its variables and its folder. */
  #terminal = ''

  async start(environment: Readonly<Record<string, string>>): Promise<void> {
    this.#proxy = await companyProxy(CONTROL_PLANE.host, CONTROL_PLANE.port)
    const path = [join(this.#prefix, 'bin'), join(process.execPath, '..'), process.env.PATH].join(delimiter)
    this.#npm = { ...process.env, PATH: path, npm_config_prefix: this.#prefix }
    this.#environment = {
      ...process.env,
      PATH: path,
      NODE_OPTIONS: `--import=${join(import.meta.dirname, 'example-hosts.mjs')}`,
      ...this.#proxy.variables,
      ...environment,
    }
  }

  /** @returns the output @throws Error when the command fails */
  async done(command: string, at?: string, typed?: Typed): Promise<string> {
    const { status, output } = await this.run(command, at, typed)
    if (status !== 0 && !FOLLOWS.test(command)) throw this.failure(`${command}: status ${status}`, output)
    if (/^(export|cd) /.test(command)) this.#terminal += `${command.replaceAll('$PWD', at ?? this.folder)}\n`
    return output
  }

  newTerminal(): void {
    this.#terminal = ''
  }

  /** Runs a command in a shell with the variables of the page, until it ends or, if it follows something, until it has shown it. */
  async run(command: string, at: string = this.folder, { answer, shows }: Typed = {}) {
    const file = join(this.folder, 'terminal.sh')
    const follows = FOLLOWS.test(command)
    writeFileSync(file, `set -euo pipefail\n${this.#terminal}${follows ? 'exec ' : ''}${command}\n`)
    const [program, args] =
      answer === undefined ? ['bash', [file]] : ['script', ['-qec', `bash ${file}`, join(this.folder, 'typescript')]]
    const child = spawn(program as string, args as string[], {
      cwd: at,
      env: command.startsWith('npm ') ? this.#npm : this.#environment,
      timeout: COMMAND_MS_MAX,
    })
    let output = ''
    const collect = (data: Buffer) => {
      output += data.toString()
      if (answer !== undefined && data.includes(' to continue: ')) child.stdin.write(`${answer}\n`)
      if (follows && shows?.test(output)) child.kill('SIGTERM')
    }
    child.stdout.on('data', collect)
    child.stderr.on('data', collect)
    if (answer === undefined) child.stdin.end()
    const [status] = (await once(child, 'close')) as [number | null]
    return { status, output }
  }

  /** Repeats a command that only looks, until its output has this. */
  async shown(command: string, pattern: RegExp, at: string = this.folder): Promise<string> {
    const end = performance.now() + SHOWN_MS_MAX
    for (;;) {
      const { status, output } = await this.run(command, at)
      if (status === 0 && pattern.test(output)) return output
      if (performance.now() > end) throw this.failure(`it should show ${pattern}, status ${status}`, output)
      await new Promise((resolve) => setTimeout(resolve, REPEAT_MS))
    }
  }

  /** With the ends of all logs. */
  failure(what: string, output: string): Error {
    const logs = [...this.#running.keys()].map((name) => {
      const lines = readFileSync(this.#logOf(name), 'utf8').trimEnd().split('\n')
      return `${name} logs:\n${lines.slice(-LOG_LINES).join('\n')}`
    })
    return new Error([`${what}:`, output, ...logs].join('\n'))
  }

  #logOf(name: string): string {
    return join(this.folder, `${name}.log`)
  }

  /** Starts what runs until `end` with the same name: a node, or the control plane. It also ends with this process. */
  serve(name: string, command: string, at: string): void {
    const log = openSync(this.#logOf(name), 'a')
    const child = spawn('bash', ['-c', `exec ${command}`], {
      cwd: at,
      env: { ...this.#environment, [EXIT_WITH_PARENT]: '1' },
      stdio: ['pipe', log, log],
    })
    closeSync(log)
    this.#running.set(name, { child, command, at })
  }

  async end(name: string): Promise<void> {
    const { child } = this.#get(name)
    this.#running.delete(name)
    if (child.exitCode === null && child.kill('SIGTERM')) await once(child, 'exit')
  }

  /** The same command again, with other values for these words. */
  async restart(name: string, words: Readonly<Record<string, string>> = {}): Promise<void> {
    const { command, at } = this.#get(name)
    await this.end(name)
    this.serve(name, replaced(command, words), at)
  }

  #get(name: string) {
    const found = this.#running.get(name)
    if (found === undefined) throw new Error(`${name} does not run`)
    return found
  }

  async endAll(): Promise<void> {
    await Promise.all([...this.#running.keys()].map((name) => this.end(name)))
  }

  async stop(): Promise<void> {
    await this.endAll()
    this.#proxy?.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }
}

export function replaced(line: string, words: Readonly<Record<string, string>>): string {
  return Object.entries(words).reduce((text, [word, value]) => text.replaceAll(word, value), line)
}
