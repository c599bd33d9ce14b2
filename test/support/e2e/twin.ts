/** A copy of a running node, as a cloned machine or a restored backup makes one: same key and data, other ports of this machine. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { Watchdog } from '../../../node-runtime/src/platform/program/watchdog.ts'
import { freePorts } from '../../../node-runtime/src/trial/local-network/free-ports.ts'
import { type LoggedEvent, NodeProcess } from '../../../node-runtime/src/trial/local-network/node-process.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { E2eNetwork } from './network.ts'

const END_MS_MAX = 30_000

export class Twin {
  readonly files: NodeFiles
  /** Events since its last start. */
  readonly events: LoggedEvent[] = []
  readonly #process: NodeProcess
  readonly #logFile: string
  readonly #watchdog = new Watchdog()
  #ending: string | undefined

  private constructor(network: E2eNetwork, files: NodeFiles) {
    this.files = files
    this.#logFile = join(network.folder, 'logs', `${files.node}-twin.log`)
    this.#watchdog.start()
    this.#process = new NodeProcess(files, {
      logFile: this.#logFile,
      watchdog: this.#watchdog,
      onEvent: (event) => void this.events.push(event),
      onDeath: (why) => {
        this.#ending = why
      },
    })
  }

  /** The original is frozen while its files are copied, as under a snapshot. Then it continues. */
  static async of(network: E2eNetwork, name: string): Promise<Twin> {
    const original = network.node(name)
    const { files } = original
    const folder = join(network.folder, `${name}-twin`)
    const [peerPort, apiPort] = await freePorts(2)
    original.freeze()
    try {
      cpSync(files.folder, folder, { recursive: true })
    } finally {
      original.thaw()
    }
    const moved = (path: string) => path.replace(files.folder, folder)
    const [peerAddress, apiAddress] = [`127.0.0.1:${peerPort}`, `127.0.0.1:${apiPort}`]
    const config = readFileSync(files.configFile, 'utf8')
      .replaceAll(files.peerAddress, peerAddress)
      .replaceAll(files.apiAddress, apiAddress)
    writeFileSync(moved(files.configFile), config)
    return new Twin(network, {
      ...files,
      folder,
      configFile: moved(files.configFile),
      keyFile: moved(files.keyFile),
      certificateFile: moved(files.certificateFile),
      dataFolder: moved(files.dataFolder),
      peerAddress,
      apiAddress,
    })
  }

  start(): void {
    this.#ending = undefined
    this.events.length = 0
    this.#process.start()
  }

  freeze(): void {
    this.#process.freeze()
  }

  thaw(): void {
    this.#process.thaw()
  }

  ended(): Promise<string> {
    return waitFor(`the end of the twin of ${this.files.node}`, END_MS_MAX, () => this.#ending)
  }

  log(): string {
    return readFileSync(this.#logFile, 'utf8')
  }

  async stop(): Promise<void> {
    await this.#process.kill()
    this.#watchdog.stop()
  }
}
