/** Starts a network with a load for one measurement, and removes everything afterwards. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Action } from '@baton/shared/core/chain/types'
import type { TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import type { NodeSettings } from '../../node-runtime/src/operator/network/config-text.ts'
import type { Input } from '../../node-runtime/src/trial/local-network/load/input.ts'
import { Load } from '../../node-runtime/src/trial/local-network/load/load.ts'
import { participants } from '../../node-runtime/src/trial/local-network/load/participants.ts'
import { DemoNetwork, type Relayed } from '../../node-runtime/src/trial/local-network/network.ts'
import { distantAuthority } from './distant-authority.ts'
import { publishedProgram } from './program.ts'

export interface BenchOptions {
  readonly nodesPerCluster: number
  /** Default: 4. */
  readonly clusters?: number
  /** Default: `lan`. */
  readonly preset?: TimingPreset
  /** Delay added to every fsync. 0 measures the machine's own disk. */
  readonly injectFsyncMs: number
  /** The nodes of every cluster are its arbiter (MJ1). */
  readonly majority?: boolean
  /** `consensus.gatherMs` of every node. */
  readonly gatherMs?: number
  readonly relayed?: Relayed
  /** Added to each round trip between a node and the control plane. */
  readonly controlPlaneMs?: number
  /** `[history]` of every node. */
  readonly history?: NodeSettings['history']
  /** `[engine]` of every node. */
  readonly engine?: NodeSettings['engine']
}

export interface BenchNetwork {
  readonly network: DemoNetwork
  readonly client: BatonClient
  readonly folder: string
}

/** Starts a network, passes it to `measure`, and removes it even if that fails. */
export async function withNetwork<Result>(
  {
    nodesPerCluster,
    clusters = 4,
    preset = 'lan',
    injectFsyncMs,
    majority = false,
    gatherMs,
    relayed,
    history,
    engine,
    controlPlaneMs,
  }: BenchOptions,
  measure: (bench: BenchNetwork) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'baton-bench-'))
  const network = await DemoNetwork.create({
    folder,
    nodesPerCluster,
    clusters,
    majorities: majority ? ['all'] : [],
    preset,
    relayed,
    program: await publishedProgram(),
    settings: {
      injectFsyncMs,
      voteJournal: false,
      ...(history && { history }),
      ...(engine && { engine }),
      consensus: gatherMs === undefined ? {} : { gatherMs },
    },
    onDeath: (node, why) => console.error(`${node} ended by itself: ${why}`),
  })
  const client = new BatonClient({
    urls: network.files.nodes.map(({ apiAddress }) => apiAddress),
    attemptMs: 3_000,
    retryForMs: 60_000,
    route: 'turn',
  })
  const way = controlPlaneMs === undefined ? null : await distantAuthority(network, controlPlaneMs)
  try {
    await network.start()
    return await measure({ network, client, folder })
  } finally {
    await client.close()
    await network.stop()
    way?.close()
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Counts through all loads, because a record belongs to the key that has written it first. */
let puts = 0

/** An endless supply of independent records. */
function endlessPuts(valueCharacters: number): Input {
  return {
    count: Number.POSITIVE_INFINITY,
    async *actions(): AsyncGenerator<Action> {
      for (;;) yield putNumber(puts++, valueCharacters)
    },
  }
}

export function putNumber(number: number, valueCharacters: number): Extract<Action, { kind: 'put' }> {
  return { kind: 'put', key: `bench/${number}`, value: String(number).padStart(valueCharacters, '.') }
}

/** A background load at a steady rate. `stop` waits for its last answer. */
export async function steadyLoad({ network, client, folder }: BenchNetwork, perSecond: number) {
  const submit = await participants(network.files.genesis.network, client)
  const load = new Load(endlessPuts(150), submit, { inFlightMax: 256, journalFile: join(folder, 'acknowledged.jsonl') })
  load.setPace({ perSecond, reserve: 0 })
  const done = load.run()
  return {
    load,
    async stop() {
      load.stop()
      await done
    },
  }
}
