/** A Debian host under a real systemd, in a container of systemd-nspawn. It has no Node, and no network but its own loopback. It needs root. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { toolPath } from '../../checks/tools.ts'
import { attempt, done, type Ran } from './built.ts'

const WAIT_MS_MAX = 90_000
const LOOK_MS = 500
/** The status with which systemd-nspawn leaves a reboot to its caller. */
const REBOOTS = 133
const PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin'

export class Machine {
  readonly #folder = mkdtempSync(join(tmpdir(), 'baton-machine-'))
  readonly root = join(this.#folder, 'root')
  /** Where commands are typed, as the test sees it. */
  readonly work = join(this.root, 'srv/work')
  /** systemd takes over the control groups in which it starts, so it gets new ones below ours. */
  readonly #groups = ownGroups().map((group) => join(group, basename(this.#folder)))
  #nspawn: ChildProcess | null = null
  #said = ''
  #init = 0

  /** @param files are copied to where commands are typed */
  constructor(files: readonly string[]) {
    done(['cp', '-a', toolPath('debian-root'), this.root])
    mkdirSync(this.work)
    done(['cp', '-r', ...files, this.work])
  }

  async boot(): Promise<void> {
    for (const group of this.#groups) mkdirSync(group)
    const enter = this.#groups.map((group) => `echo $$ > '${group}/cgroup.procs'; `).join('')
    const options = ['--register=no', '--keep-unit', '--private-network', '--link-journal=no', '--resolv-conf=off']
    const command = ['systemd-nspawn', ...options, '--console=read-only', '--boot', '--directory', this.root]
    const nspawn = spawn('sh', ['-ec', `${enter}exec setpriv --pdeathsig TERM "$@"`, 'sh', ...command], {
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.#nspawn = nspawn
    for (const output of [nspawn.stdout, nspawn.stderr]) output.on('data', (text) => (this.#said += text))
    this.#init = await waitFor(
      'the first process',
      WAIT_MS_MAX,
      () => {
        if (nspawn.exitCode !== null) throw new Error(`the machine has not started:\n${this.#said}`)
        return Number(attempt(['pgrep', '--exact', '--parent', String(nspawn.pid), 'systemd']).stdout) || undefined
      },
      LOOK_MS,
    )
    await this.until('systemctl is-active multi-user.target', /^active/)
  }

  async reboot(): Promise<void> {
    const ended = once(this.#nspawn!, 'exit')
    this.attempt('systemctl reboot')
    const [status] = await ended
    if (status !== REBOOTS) throw new Error(`the machine has ended with status ${status}:\n${this.#said}`)
    for (const group of this.#groups) removeGroup(group)
    await this.boot()
  }

  /** Runs a program of the test's host with the network of this machine. */
  get inNetwork(): readonly string[] {
    return ['nsenter', '--target', String(this.#init), '--net']
  }

  /** As root, whose umask is 027. */
  attempt(script: string): Ran {
    return attempt(this.#shell(script))
  }

  done(script: string): string {
    return done(this.#shell(script))
  }

  /** Repeats a command until it succeeds and shows this. */
  async until(script: string, shows: RegExp): Promise<void> {
    let last: Ran | undefined
    const look = () => {
      last = this.attempt(script)
      return last.status === 0 && shows.test(last.stdout)
    }
    await waitFor(`${script} to show ${shows}`, WAIT_MS_MAX, look, LOOK_MS).catch((error: Error) => {
      throw new Error(`${error.message}\n${last?.said}\n${this.attempt('journalctl --lines=30').said}`)
    })
  }

  async remove(): Promise<void> {
    const nspawn = this.#nspawn
    // It shuts the machine down in order.
    if (nspawn?.exitCode === null && nspawn.kill('SIGTERM')) await once(nspawn, 'exit')
    for (const group of this.#groups.filter(existsSync)) removeGroup(group)
    rmSync(this.#folder, { recursive: true })
  }

  #shell(script: string): readonly string[] {
    const enter = ['nsenter', '--target', String(this.#init), '--mount', '--uts', '--ipc', '--net', '--pid']
    return [...enter, 'env', '-i', PATH, 'HOME=/root', 'bash', '-ec', `umask 027; cd /srv/work\n${script}`]
  }
}

/** Of this process, in each hierarchy that systemd uses. */
function ownGroups(): string[] {
  const lines = readFileSync('/proc/self/cgroup', 'utf8')
  const own = (controller: string) => new RegExp(`^\\d+:${controller}:(.*)$`, 'm').exec(lines)![1]!
  if (existsSync('/sys/fs/cgroup/cgroup.procs')) return [join('/sys/fs/cgroup', own(''))]
  return [join('/sys/fs/cgroup/systemd', own('name=systemd')), join('/sys/fs/cgroup/unified', own(''))]
}

function removeGroup(group: string): void {
  for (const entry of readdirSync(group, { withFileTypes: true }))
    if (entry.isDirectory()) removeGroup(join(group, entry.name))
  rmdirSync(group)
}
