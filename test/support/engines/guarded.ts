/** Networks whose nodes run a guarded engine (WL6). */
import { execFileSync } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeFiles } from '../../../node-runtime/src/operator/network/init.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork, type E2eOptions } from '../e2e/network.ts'
import { LogClient } from './log-client.ts'

const SAMPLES = join(import.meta.dirname, '../../../node-runtime/samples')
export const SLOT_SIGNER = join(SAMPLES, 'slot-signer/signer.ts')
export const READER = [process.execPath, join(import.meta.dirname, 'reading-process.ts')]
const TAKES_PART_MS_MAX = 90_000

/** Needs Go. @returns the program */
export function buildRaftStore(folder: string): string {
  const program = join(folder, 'raft-store')
  execFileSync('go', ['build', '-o', program, '.'], { cwd: join(SAMPLES, 'raft-store') })
  return program
}

export function addEngine({ configFile }: NodeFiles, run: readonly string[] = READER): void {
  appendFileSync(configFile, `\n[engine]\nkind = "guarded"\nrun = ${JSON.stringify(run)}\n`)
}

export function startGuarded(options: E2eOptions): Promise<E2eNetwork> {
  return E2eNetwork.start({
    preset: 'metro',
    prepare: ({ nodes }) => nodes.forEach((one) => void addEngine(one)),
    ...options,
  })
}

/** Waits for a master whose program has read the log. */
export function takingPart(network: E2eNetwork, cluster = 'c1'): Promise<string> {
  const found = async () => {
    for (const { files, running, frozen } of network.nodes) {
      const status = files.cluster === cluster && running && !frozen ? await network.status(files.node) : null
      if (status?.role === 'master' && status.voting?.state === 'takes-part') return files.node
    }
    return undefined
  }
  return waitFor(`the engine of ${cluster}`, TAKES_PART_MS_MAX, found, 100)
}

/** Reads the log of c1 after its program has, and so becomes its writer. */
export async function openLog(network: E2eNetwork) {
  const master = await takingPart(network)
  const log = new LogClient(network.node(master).files)
  return { master, log, body: await log.read() }
}

/** The process that the node has started last. */
export function enginePid(network: E2eNetwork, node: string): number {
  return Number(network.events(node).findLast(({ event }) => event === 'engine-started')?.pid)
}
