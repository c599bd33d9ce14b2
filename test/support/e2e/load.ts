/** Sends load to a network and checks the answers against what is on the disks. */
import { join } from 'node:path'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Action } from '@baton/shared/core/chain/types'
import { signPut } from '../../../node-runtime/src/client/sign.ts'
import type { Judgement } from '../../../node-runtime/src/trial/local-network/checker/evidence.ts'
import { voteVerifier, withChanges } from '../../../node-runtime/src/trial/local-network/checker/holders.ts'
import { judge } from '../../../node-runtime/src/trial/local-network/checker/judge.ts'
import { readDatabase } from '../../../node-runtime/src/trial/local-network/checker/read-database.ts'
import { readVotes } from '../../../node-runtime/src/trial/local-network/checker/read-votes.ts'
import type { Input } from '../../../node-runtime/src/trial/local-network/load/input.ts'
import { Load } from '../../../node-runtime/src/trial/local-network/load/load.ts'
import { participants } from '../../../node-runtime/src/trial/local-network/load/participants.ts'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import type { E2eNetwork } from './network.ts'

const IN_FLIGHT_MAX = 256
const COMMITTED_MS_MAX = 10_000

export interface SteadyLoadOptions {
  readonly perSecond: number
  readonly valueCharacters?: number
  /** Nodes that the clients send to; default: all. */
  readonly nodes?: readonly string[]
}

/** A background load at a steady rate. */
export class SteadyLoad {
  readonly #load: Load
  readonly #done: Promise<void>
  readonly #network: E2eNetwork

  private constructor(network: E2eNetwork, load: Load) {
    this.#network = network
    this.#load = load
    this.#done = load.run()
  }

  static async start(network: E2eNetwork, options: SteadyLoadOptions): Promise<SteadyLoad> {
    const { perSecond, valueCharacters = 150, nodes } = options
    const submit = await participants(network.files.genesis.network, network.client(nodes))
    const run = runs++
    const load = new Load(puts(`load${run}`, valueCharacters), submit, {
      inFlightMax: IN_FLIGHT_MAX,
      journalFile: join(network.folder, `acknowledged-${run}.jsonl`),
    })
    load.setPace({ perSecond, reserve: 0 })
    return new SteadyLoad(network, load)
  }

  get acknowledged(): Load['acknowledged'] {
    return this.#load.acknowledged
  }

  get failures(): Load['failures'] {
    return this.#load.failures
  }

  get submitted(): number {
    return this.#load.submitted
  }

  /** Waits until `count` more transactions are acknowledged, which shows that the network takes transactions. */
  more(count: number, boundMs = 30_000): Promise<true> {
    const goal = this.acknowledged.length + count
    return waitFor(`${count} more acknowledgements`, boundMs, () => this.acknowledged.length >= goal)
  }

  /** Stops sending and waits for the last answer. */
  async stop(): Promise<void> {
    this.#load.stop()
    await this.#done
  }

  /**
   * Stops the load, waits until all nodes agree, and checks what is on every node's disk: the acknowledged
   * transactions, the chains, and every vote that any node received.
   */
  async judge(): Promise<Judgement> {
    await this.stop()
    const height = await this.#network.agreed()
    const { nodes } = this.#network.files
    // Executed blocks are written with the next commit, a few milliseconds later.
    const copies = await waitFor(`height ${height} on every disk`, COMMITTED_MS_MAX, () => {
      const read = nodes.map(({ node, dataFolder }) => readDatabase(node, dataFolder))
      return read.every(({ blocks }) => blocks.has(height)) && read
    })
    const votes = await Promise.all(nodes.map(({ dataFolder }) => readVotes(dataFolder)))
    const credentials = copies.flatMap((copy) => copy.credentials)
    return judge({
      height,
      acknowledged: this.acknowledged,
      copies,
      votes: votes.flat(),
      isGenuine: voteVerifier(
        withChanges(
          this.#network.trusted,
          copies.flatMap((copy) => copy.changes),
        ),
        credentials,
      ),
      missing: [],
    })
  }
}

/** The expected result of `judge`. */
export const NOTHING_WRONG = {
  verdict: 'true',
  lost: 0,
  duplicated: 0,
  resultHashesEqual: true,
  conflictingVotes: 0,
  findings: [],
} as const

let runs = 0

function puts(prefix: string, valueCharacters: number): Input {
  return {
    count: Number.POSITIVE_INFINITY,
    async *actions(): AsyncGenerator<Action> {
      for (let number = 0; ; number += 1) {
        yield { kind: 'put', key: `${prefix}/${number}`, value: String(number).padStart(valueCharacters, '.') }
      }
    },
  }
}

/** Submits one new record through these nodes (default: all) and returns the height of its block. */
export async function acknowledgedHeight(network: E2eNetwork, nodes?: readonly string[]): Promise<number> {
  const pair = await generateKeyPair()
  const signer = { network: network.files.genesis.network, pair }
  const { bytes } = await signPut(signer, { key: `probe/${runs++}`, value: 'still here' })
  const { receipt } = await network.client(nodes).submit(bytes)
  if (!receipt.ok) throw new Error(`the probe was refused: ${receipt.code}`)
  return receipt.height
}
