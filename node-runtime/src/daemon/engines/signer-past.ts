/**
 * SG3: makes sure that the cluster knows what its validator has signed before it signs more. Another signer may have used the key: CometBFT's own before
 * Baton, or a cluster whose disks are lost. Its signatures are in the chain.
 */

import { comparePlaces } from '@baton/shared/core/mastership/signer/sign-rules'
import { signStateOf } from '@baton/shared/core/node/log/signatures'
import type { NodeState } from '@baton/shared/core/node/state'
import type { SignPlace } from '@baton/shared/formats/log/sign-state'
import { homeAt, signedInFile } from './cometbft/home.ts'
import { deleteOrder, hasOrder, isOutdated, LAST_ROUND, readOrder } from './cometbft/order-file.ts'
import type { SignedChain } from './cometbft/rpc.ts'
import type { SignRequests } from './sign-requests.ts'

export interface SignerPastPorts {
  readonly state: () => NodeState
  readonly requests: Pick<SignRequests, 'signedBefore'>
  /** Of the CometBFT node. */
  readonly home: string
  readonly dataFolder: string
  /** Why the engine is not in step with its chain; null when it is. */
  readonly behind: () => string | null
  readonly chain: () => Promise<SignedChain>
}

const REMEDY = 'stop every other signer of this validator, then run baton cometbft confirm-fenced'
/** For a cluster that has never signed. */
const FIRST_REMEDY = 'run baton cometbft adopt'

export class SignerPast {
  readonly #ports: SignerPastPorts
  /** Counts masterships, because one may end while the chain is read. */
  #mastership = 0
  #known = false
  #objection: string | null = null

  constructor(ports: SignerPastPorts) {
    this.#ports = ports
  }

  /** Why nothing is signed, as last found. */
  get objection(): string | null {
    return this.#objection
  }

  /** Nothing is signed before an operator has given an order. */
  needsOperator(): boolean {
    return this.#objection?.endsWith(REMEDY) === true && !hasOrder(this.#ports.dataFolder)
  }

  /** A new master looks into the chain again: its log may be from an old disk. */
  mastershipBegan(): void {
    this.#mastership += 1
    this.#known = false
    this.#objection = null
  }

  /** Call before each signature. Returns why there must be none, or null. After a height without a signature, another signer may have taken over. */
  async check({ height }: Pick<SignPlace, 'height'>): Promise<string | null> {
    if (this.#known && height <= this.#lastHeight() + 1) return null
    const mastership = this.#mastership
    const objection = await this.#look().catch((error: Error) => `the chain cannot be read: ${error.message}`)
    if (mastership !== this.#mastership) return 'another mastership has begun'
    this.#objection = objection
    this.#known = objection === null
    return objection
  }

  async #look(): Promise<string | null> {
    const { state, home, dataFolder, chain, behind } = this.#ports
    const lags = behind()
    if (lags !== null) return `the engine is not in step with its chain: ${lags}`
    const order = readOrder(dataFolder)
    if (order !== null && !isOutdated(order)) {
      const { last } = signStateOf(state())
      const place = order.place ?? { height: (await chain()).height + 1, round: LAST_ROUND, step: 'precommit' }
      // A node that is killed before it deletes the file finds it again when the cluster has signed more.
      const isOld = last !== null && comparePlaces(place, last) <= 0
      const told = isOld ? null : await this.#tell(place)
      if (told !== null) return told
    }
    if (order !== null) deleteOrder(dataFolder)
    const before = signStateOf(state())
    if (before.lost) return `the cluster has lost the log of what it signed: ${REMEDY}`
    const inFile = before.last === null ? signedInFile(homeAt(home)) : null
    if (inFile !== null) {
      const told = await this.#tell(inFile)
      if (told !== null) return told
    }
    const { signed } = await chain()
    if (signed <= this.#lastHeight()) return null
    const remedy = before.last === null && inFile === null ? `${FIRST_REMEDY}, or ${REMEDY}` : REMEDY
    return `the validator has signed height ${signed} without this cluster: ${remedy}`
  }

  #lastHeight(): number {
    return signStateOf(this.#ports.state()).last?.height ?? 0
  }

  async #tell(place: SignPlace): Promise<string | null> {
    const told = await this.#ports.requests.signedBefore(place, null)
    return told.signs ? null : told.why
  }
}
