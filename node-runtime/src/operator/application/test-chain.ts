/** A chain without nodes, for the unit tests of a module. It executes with the code of a node. */

import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import { SIGNATURE_BYTES } from '@baton/shared/base/codec/field-reader'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import type { Hash, Height, PublicKey } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import type {
  Application,
  ApplicationEvent,
  ApplicationFailure,
  ExecutionContext,
} from '@baton/shared/core/chain/application'
import { checkTransaction } from '@baton/shared/core/chain/blocks/admit-transaction'
import type { ChainState } from '@baton/shared/core/chain/chain'
import { genesisChain } from '@baton/shared/core/chain/chain'
import { decodeSigned, encodeTransaction } from '@baton/shared/core/chain/codec/transaction'
import { BlockState, storedState } from '@baton/shared/core/chain/execution/block-state'
import { type Run, runTransaction } from '@baton/shared/core/chain/execution/execute-transaction'
import { countVotes, KNOWN_RULES } from '@baton/shared/core/chain/execution/rules-votes'
import { listedIn } from '@baton/shared/core/chain/state/key-order'
import type { Call, OwnedAction } from '@baton/shared/core/chain/transactions/actions'
import { effectsOf, eventsIn } from '@baton/shared/core/chain/transactions/effects'
import type { AnyTransaction, Receipt, SignedTransaction } from '@baton/shared/core/chain/types'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { membersOfGenesis } from '@baton/shared/formats/genesis/schema'
import { checkedActions } from '../../client/action.ts'
import { readyTransaction } from '../../client/sign.ts'
import { exportOf, sealedApplication } from '../../daemon/chain/application/load.ts'
import { readModuleFile } from '../../daemon/chain/application/module-file.ts'
import type { ApplicationModule } from '../../setup/application-module.ts'
import { differences } from './differences.ts'
import { unlessEndless } from './endless.ts'
import { KEEPS_STATE, restartsOf } from './restarts.ts'
import { keyNamed, trialGenesis } from './trial-genesis.ts'

/** A file is loaded as a node loads it, so its imports are checked too. */
export type TestedModule = ApplicationModule | string | URL

export interface TestChainOptions {
  /** Default: `c1` to `c4`. */
  readonly members?: readonly string[]
  readonly settings?: Genesis['settings']
}

export type TestResult = ({ readonly ok: true; readonly data?: unknown } | ApplicationFailure) & {
  readonly id: Hash
  readonly events: readonly ApplicationEvent[]
}

export interface TestChain {
  /** The date of the next block, in ms. Only the test changes it. */
  time: number
  /** The same name gives the same key. The name of a member gives its owner key. */
  key(name: string): PublicKey
  /**
   * Executes a transaction in a block of its own, on two instances of the module. The second one has tried it before, as a master does. A third one has missed the latest ones.
   * @throws what the module throws; an error that names the differences if the instances disagree; `MODULE_LIMIT` if it does not end
   */
  send(sender: PublicKey, actions: OwnedAction | Call | readonly (OwnedAction | Call)[]): TestResult
  /** @throws if the query fails, or the instances disagree */
  query(path: string): unknown
  /** Goes on with another module and the same state, as after a vote. */
  replace(module: TestedModule): Promise<void>
}

/** @throws BatonError APPLICATION_INVALID */
export async function testChain(
  module: TestedModule,
  { members, settings }: TestChainOptions = {},
): Promise<TestChain> {
  const unnamed = trialGenesis(members, settings)
  const { name } = await instanceOf(module, unnamed)
  const genesis = { ...unnamed, application: name }
  const chain = new MemoryChain(genesis, await instancesOf(module, genesis))
  const tested: TestChain = {
    time: Date.parse(genesis.createdAt),
    key: keyNamed,
    send(sender, actions) {
      const checked = checkedActions(actions, 'actions', 2) as readonly OwnedAction[]
      return unlessEndless('the transaction', () => chain.send(sender, checked, tested.time))
    },
    query: (path) => unlessEndless(`the query ${path}`, () => chain.query(path)),
    async replace(next) {
      chain.instances = await instancesOf(next, genesis)
    },
  }
  return tested
}

type Instances = readonly [first: Application, second: Application, restarted: () => Application]

async function instancesOf(module: TestedModule, genesis: Genesis): Promise<Instances> {
  const [one, other] = [await instanceOf(module, genesis), await instanceOf(module, genesis)]
  if (one.name !== genesis.application) throw new Error(`the module is "${one.name}", and not "${genesis.application}"`)
  return [one, other, await restartsOf(() => instanceOf(module, genesis))]
}

async function instanceOf(module: TestedModule, genesis: Genesis): Promise<Application> {
  if (typeof module !== 'string' && !(module instanceof URL)) return sealedApplication(module, 'the module', genesis)
  const file = module instanceof URL ? fileURLToPath(module) : module
  return sealedApplication(await exportOf(readModuleFile(file)), file, genesis)
}

class MemoryChain {
  instances: Instances
  #chain: ChainState
  #sent = 0
  readonly #state = new Map<string, Uint8Array | null>()
  readonly #executed = new Map<Hash, { readonly transaction: AnyTransaction; readonly receipt: Receipt }>()
  readonly #reader = { stateValue: (key: string) => this.#state.get(key) ?? null, transaction: () => null }

  constructor(genesis: Genesis, instances: Instances) {
    this.instances = instances
    const members = membersOfGenesis(sha256, genesis)
    this.#chain = genesisChain(sha256, { members, application: instances[0], rules: KNOWN_RULES, buckets: 16 })
  }

  send(sender: PublicKey, actions: readonly OwnedAction[], time: number): TestResult {
    const { network, genesis, tip, votes } = this.#chain
    const height = (tip.height + 1) as Height
    const transaction = { network, genesis, sender, nonce: `${this.#sent++}`, until: height, actions }
    const decoded = decodeSigned(
      sha256,
      readyTransaction(transaction, encodeTransaction(transaction), new Uint8Array(SIGNATURE_BYTES)).bytes,
    )
    if (!decoded.ok) throw new BatonError(decoded.code, decoded.why)
    const { value: signed } = decoded
    const { id } = signed
    const [first, second, restarted] = this.instances
    const chain = { ...this.#chain, tip: { ...tip, time } }
    const check = checkTransaction(chain, signed, this.#reader, first)
    if (!check.ok) return { ...check, id, events: [] }

    const run = (application: Application) =>
      this.#run(signed, { id, height, index: 0, time, rules: KNOWN_RULES }, application)
    const [one, tried, other] = [run(first), run(second), run(second)]
    const [found = null] = [differences(one, tried), differences(one, other)].filter(({ length }) => length > 0)
    if (found !== null) throw new Error(`two executions of one transaction differ in ${found.join('; and in ')}`)
    const kept = differences(one, run(restarted()))
    if (kept.length > 0) throw new Error(`${KEEPS_STATE} ${kept.join('; and in ')}`)
    const { receipt, writes } = one
    for (const { key, value } of writes) this.#state.set(key, value)
    this.#executed.set(id, { transaction, receipt })
    const counted = countVotes(votes, this.#chain.tokens.entries.length, height, [signed], () => receipt)
    this.#chain = { ...chain, tip: { ...chain.tip, height }, votes: counted }
    const events = effectsOf(transaction, receipt, () => null).flatMap(eventsIn)
    if (!receipt.ok) return { ok: false, code: receipt.code, why: receipt.why, id, events }
    return receipt.data === undefined ? { ok: true, id, events } : { ok: true, data: receipt.data, id, events }
  }

  query(path: string): unknown {
    const view = {
      ...storedState(this.#reader, this.#chain),
      executed: (id: Hash) => this.#executed.get(id) ?? null,
      listed: listedIn.bind(null, this.#state),
    }
    const [one, other] = [this.instances[0], this.instances[2]()].map((application) => {
      const outcome = application.query(path, view)
      if (!outcome.ok) throw new Error(`${outcome.code}: ${outcome.why}`)
      return outcome.value
    })
    if (!isDeepStrictEqual(one, other)) throw new Error(`two instances give different answers to ${path}`)
    return one
  }

  /** A node makes a receipt of a fault. A test needs the error itself. */
  #run(signed: SignedTransaction, context: ExecutionContext, application: Application): Run {
    const run = runTransaction(
      signed,
      context,
      new BlockState(this.#reader, this.#chain),
      application,
      LIMITS.transactionWork,
    )
    if (run.fault !== undefined) throw run.fault.error
    return run
  }
}
