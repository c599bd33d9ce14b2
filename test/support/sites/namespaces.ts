/** A network namespace for each site, with a tun device that `socat` connects to `packets.ts`. All of it ends with the process namespace of the run. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { openSync, readFileSync, readlinkSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import {
  addressOf,
  PLACES,
  type Place,
  portOf,
  SWITCH_PORT,
  type Way,
  type WireCommand,
  type WireState,
} from './places.ts'

const OPEN_MS_MAX = 15_000

export class Namespaces {
  readonly #packets: Worker
  /** A process in each namespace. */
  readonly #pids = new Map<string, number>([['o', process.pid]])
  #lastAnswer: Promise<number> = Promise.resolve(0)

  private constructor(packets: Worker) {
    this.#packets = packets
  }

  static async open(): Promise<Namespaces> {
    if (process.pid !== 1) throw new Error('a run changes the network: start it under `unshare`, as sites.test.ts does')
    execFileSync('ip', ['link', 'set', 'lo', 'up'])
    const namespaces = new Namespaces(new Worker(new URL('./packets.ts', import.meta.url)))
    await once(namespaces.#packets, 'message')
    await Promise.all(PLACES.map((place) => namespaces.#open(place)))
    return namespaces
  }

  /** Starts a script of Node at a place, or another program with these arguments. */
  start(place: string, words: readonly string[], logFile: string, program = process.execPath): ChildProcess {
    const log = openSync(logFile, 'a')
    return spawn('nsenter', [...this.#inside(place), program, ...words], { stdio: ['ignore', log, log] })
  }

  async change(ways: readonly Way[], change: Partial<WireState>): Promise<void> {
    await this.#ask({ ways, change })
  }

  /** As a firewall that loses its table: nothing passes on the present connections, and new ones work. */
  async forget(ways: readonly Way[]): Promise<void> {
    await this.#ask({ ways, forget: true })
  }

  /** Of all IP packets so far. */
  bytes(ways: readonly Way[]): Promise<number> {
    return this.#ask({ ways })
  }

  #ask(command: WireCommand): Promise<number> {
    this.#lastAnswer = this.#lastAnswer.then(async () => {
      this.#packets.postMessage(command)
      return (await once(this.#packets, 'message'))[0] as number
    })
    return this.#lastAnswer
  }

  async #open(place: Place): Promise<void> {
    const device = `site-${place}`
    const udp = `UDP:127.0.0.1:${SWITCH_PORT},sourceport=${portOf(place)},rcvbuf=4194304`
    spawn('socat', [`TUN,tun-name=${device},iff-no-pi`, udp], { stdio: ['ignore', 'ignore', 'inherit'] })
    await waitFor(`the tun device ${device}`, OPEN_MS_MAX, () => readFileSync('/proc/net/dev', 'utf8').includes(device))
    if (place !== 'o') {
      const pid = spawn('unshare', ['--net', 'sleep', 'infinity'], { stdio: 'ignore' }).pid!
      const own = readlinkSync('/proc/self/ns/net')
      await waitFor(`the namespace ${place}`, OPEN_MS_MAX, () => readlinkSync(`/proc/${pid}/ns/net`) !== own)
      // socat keeps its end of the device, and so joins two namespaces.
      execFileSync('ip', ['link', 'set', device, 'netns', String(pid)])
      this.#pids.set(place, pid)
    }
    const input = `link set lo up\naddress add ${addressOf(place)}/24 dev ${device}\nlink set ${device} up\n`
    execFileSync('nsenter', [...this.#inside(place), 'ip', '-batch', '-'], { input })
  }

  #inside(place: string): readonly string[] {
    return ['--net', '--target', String(this.#pids.get(place))]
  }
}
