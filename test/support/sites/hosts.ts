/**
 * Hosts on one switch. Each has its own network namespace, home and `/var/lib`, and knows the names of the others. Nothing leads out of them, and the
 * network of this machine is not changed.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, delimiter, dirname, join } from 'node:path'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { EXIT_WITH_PARENT } from '../../../node-runtime/src/platform/program/exit-with-parent.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'

/** Reserved for tests of networks (RFC 2544). */
const PREFIX = '198.18.1.'
const COMMAND_MS_MAX = 120_000
const SHOWN_MS_MAX = 60_000
const REPEAT_MS = 500
const LOG_END_CHARACTERS = 1_500

export interface Ran {
  readonly status: number | null
  /** With standard error. */
  readonly output: string
}

export class Host {
  readonly name: string
  /** Its home, in which commands are typed. */
  readonly folder: string
  /** Of every command and service. */
  readonly variables: Record<string, string>
  /** Runs the program that follows these words on this host. */
  readonly enter: readonly string[]
  #service: ChildProcess | null = null

  constructor(name: string, folder: string, pid: number, path: string) {
    this.name = name
    this.folder = folder
    this.variables = { PATH: path, HOME: folder }
    this.enter = ['nsenter', '--net', '--mount', '--target', String(pid), 'env', '--chdir', folder]
  }

  /** Where the test finds a file of this host. */
  path(file: string): string {
    return join(this.folder, file)
  }

  read(file: string): string {
    return readFileSync(this.path(file), 'utf8')
  }

  /** Copies a file or a folder into the home of another host. */
  send(file: string, to: Host): void {
    cpSync(this.path(file), to.path(basename(file)), { recursive: true })
  }

  /** The process ends when its standard input closes, if it is `baton`. */
  spawn(command: string, variables: Readonly<Record<string, string>> = {}) {
    const [program, ...words] = [...this.enter, 'bash', '--norc', '-euo', 'pipefail', '-c', command]
    return spawn(program!, words, { env: { ...this.variables, ...variables } })
  }

  async run(command: string): Promise<Ran> {
    const child = this.spawn(command)
    const deadline = setTimeout(() => child.kill('SIGKILL'), COMMAND_MS_MAX)
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data))
    child.stdin.end()
    const [status] = await once(child, 'close')
    clearTimeout(deadline)
    return { status, output }
  }

  /** @returns the output @throws Error when the command fails */
  async done(command: string): Promise<string> {
    const { status, output } = await this.run(command)
    if (status !== 0) throw new Error(`${this.name}: ${command}: status ${status}\n${output}`)
    return output
  }

  /** Repeats a command that only looks, until it succeeds and shows this. */
  async shown(command: string, pattern: RegExp): Promise<string> {
    let last: Ran | undefined
    const look = async () => {
      last = await this.run(command)
      return last.status === 0 && pattern.test(last.output) && last.output
    }
    return waitFor(`${command} on ${this.name} to show ${pattern}`, SHOWN_MS_MAX, look, REPEAT_MS).catch((error) => {
      throw new Error(`${error.message}\n${last?.output}\n${this.#logEnd()}`)
    })
  }

  /** Starts the one service of this host. */
  serve(command: string): void {
    this.#service = this.spawn(`exec ${command} >>service.log 2>&1`, { [EXIT_WITH_PARENT]: '1' })
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const service = this.#service
    this.#service = null
    if (service?.exitCode === null && service.kill(signal)) await once(service, 'exit')
  }

  #logEnd(): string {
    appendFileSync(this.path('service.log'), '')
    return this.read('service.log').slice(-LOG_END_CHARACTERS)
  }
}

export class Hosts {
  readonly folder = mkdtempSync(join(tmpdir(), 'baton-hosts-'))
  readonly #hosts: Host[] = []
  /** A process in each namespace; the first is in that of the switch. */
  readonly #holders: ChildProcess[] = []

  /** @param name in the `/etc/hosts` of all */
  async add(name: string): Promise<Host> {
    if (this.#holders.length === 0) await this.#openSwitch()
    const [folder, names] = [join(this.folder, name), join(this.folder, 'names')]
    const number = this.#hosts.length + 1
    mkdirSync(join(folder, 'var/lib'), { recursive: true })
    appendFileSync(names, `${PREFIX}${number} ${name}\n`)
    const pid = await this.#hold(`mount --bind '${names}' /etc/hosts; mount --bind '${folder}/var/lib' /var/lib`)
    const port = `port${number}`
    ip(
      this.#holders[0]!.pid!,
      `link add name ${port} type veth peer name eth0 netns ${pid}`,
      `link set ${port} master switch up`,
    )
    ip(pid, 'link set lo up', `address add ${PREFIX}${number}/24 dev eth0`, 'link set eth0 up')
    const path = [join(this.folder, 'bin'), dirname(process.execPath), process.env.PATH].join(delimiter)
    this.#hosts.push(new Host(name, folder, pid, path))
    return this.#hosts.at(-1)!
  }

  async close(): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.stop()))
    for (const holder of this.#holders) holder.stdin!.end()
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #openSwitch(): Promise<void> {
    const baton = `#!/bin/sh\nexec "${process.execPath}" "${batonScript()}" "$@"\n`
    mkdirSync(join(this.folder, 'bin'))
    writeFileSync(join(this.folder, 'bin/baton'), baton, { mode: 0o755 })
    writeFileSync(join(this.folder, 'names'), '127.0.0.1 localhost\n')
    ip(await this.#hold('true'), 'link add name switch type bridge', 'link set switch up')
  }

  /** Makes new namespaces, which last until `close` or the end of this process. */
  async #hold(prepare: string): Promise<number> {
    const holder = spawn('unshare', ['--net', '--mount', 'sh', '-ec', `${prepare}; echo ready; exec cat`], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#holders.push(holder)
    const [said] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')])
    if (!String(said).startsWith('ready')) throw new Error('no namespace was made: this needs Linux and root')
    return holder.pid!
  }
}

function ip(pid: number, ...commands: readonly string[]): void {
  execFileSync('nsenter', ['--net', '--target', String(pid), 'ip', '-batch', '-'], {
    input: `${commands.join('\n')}\n`,
  })
}
