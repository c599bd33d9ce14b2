/** The host of an operator who runs drills: a folder with tokens, genesis, and a script that stops and starts nodes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { endFamily, MARK } from '../../../node-runtime/src/daemon/engines/exec/processes.ts'
import type { Report } from '../../../node-runtime/src/operator/drill/report/signed-file.ts'
import { batonScript } from '../../../node-runtime/src/platform/program/entry.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { E2eNetwork } from './network.ts'
import { tokenOf } from './operator.ts'

const SAID_MS_MAX = 120_000
const LOOK_MS = 100

/** `off` kills, `stop` ends cleanly, and `on` asks the test, which owns the processes. A node that is still ending would not be started. */
const POWER = `#!/bin/sh
if [ "$1" = on ]; then echo "$BATON_NODES" > wanted.new && exec mv wanted.new wanted; fi
for node in $BATON_NODES; do kill -s "$([ "$1" = off ] && echo KILL || echo TERM)" "$(cat "$node.pid")" || exit; done
for node in $BATON_NODES; do while kill -0 "$(cat "$node.pid")" 2>/dev/null; do sleep 0.1; done; done
`

export interface RunningCommand {
  readonly pid: number
  /** Both outputs, until every process that has them has ended. */
  readonly ended: Promise<{ readonly status: number | null; readonly output: string }>
  says(text: RegExp): Promise<unknown>
  /** As a terminal that is lost: nobody reads any more. */
  closeOutput(): void
}

export class DrillHost {
  readonly folder: string
  readonly #network: E2eNetwork
  readonly #power = setInterval(() => this.#powerOn(), LOOK_MS)

  constructor(network: E2eNetwork) {
    this.#network = network
    this.folder = join(network.folder, 'operator')
    mkdirSync(this.folder)
    cpSync(network.files.genesisFile, this.at('genesis.json'))
    writeFileSync(this.at('power.sh'), POWER, { mode: 0o755 })
  }

  at(...path: string[]): string {
    return join(this.folder, ...path)
  }

  async writeTokens(): Promise<void> {
    for (const { cluster } of this.#network.files.owners) {
      writeFileSync(this.at(`${cluster}.token`), await tokenOf(this.#network, cluster, 'operator'))
    }
  }

  /** @param line a command of `baton`, as it is typed */
  type(line: string): RunningCommand {
    for (const { files, pid } of this.#network.nodes) writeFileSync(this.at(`${files.node}.pid`), String(pid))
    const script = line.replace(/^baton /, `exec "${process.execPath}" "${batonScript()}" `)
    const env = { ...process.env, [MARK]: this.folder, BATON_URL: '', BATON_AUTHORITY_URL: this.#network.authorityUrl }
    const child = spawn('/bin/sh', ['-c', script], {
      cwd: this.folder,
      env,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (text) => {
        output += text
      })
    }
    return {
      pid: child.pid!,
      ended: once(child, 'close').then(([status]) => ({ status, output })),
      says: (text) =>
        waitFor(String(text), SAID_MS_MAX, () => text.test(output)).catch((cause: unknown) => {
          throw new Error(output, { cause })
        }),
      closeOutput: () => [child.stdout, child.stderr].map((stream) => stream.destroy()),
    }
  }

  async report(folder: string): Promise<Report> {
    const file = this.at(folder, 'report.json')
    await waitFor(file, SAID_MS_MAX, () => existsSync(file))
    const kept = process.env.BATON_SCREENSHOTS
    if (kept !== undefined) cpSync(this.at(folder), join(kept, folder), { recursive: true })
    return JSON.parse(readFileSync(file, 'utf8'))
  }

  /** Also ends a drill that a failed test has left. */
  async end(): Promise<void> {
    clearInterval(this.#power)
    await endFamily({ mark: this.folder })
  }

  #powerOn(): void {
    if (!existsSync(this.at('wanted'))) return
    renameSync(this.at('wanted'), this.at('taken'))
    for (const node of readFileSync(this.at('taken'), 'utf8').trim().split(' ')) this.#network.start(node)
  }
}
