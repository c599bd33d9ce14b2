/** DR3: a client of one cluster, which writes one probe after the other and measures how long each waits. */

import { BatonError } from '@baton/shared/base/errors'
import type { Hash } from '@baton/shared/base/ids'
import type { BatonClient } from '../../client/baton-client.ts'
import type { SigningKey } from '../../setup/identity/signing-key.ts'
import type { Plan, Probe } from './format.ts'
import { hashAfter, hashOfPlan, probeKey, probeValue } from './probe-chain.ts'

/** Only the signal ends the attempts. */
const RETRY_FOR_MS = 86_400_000

export class Prober {
  readonly cluster: Plan['parts'][number]['cluster']
  readonly client: BatonClient
  readonly #signer: SigningKey
  readonly #key: string
  #acknowledged = 0
  #before: Hash

  constructor(plan: Plan, cluster: Prober['cluster'], client: BatonClient, signer: SigningKey) {
    this.cluster = cluster
    this.client = client
    this.#signer = signer
    this.#key = probeKey(plan, cluster)
    this.#before = hashOfPlan(plan)
  }

  /** Must not be called again after it has thrown. @throws the reason of the signal; BatonError when the probe is refused */
  async next(signal: AbortSignal): Promise<Probe> {
    const [at, began] = [Date.now(), performance.now()]
    const call = { signal, retryForMs: RETRY_FOR_MS }
    const ifVersion = this.#acknowledged
    const put = { kind: 'put', key: this.#key, value: probeValue(ifVersion + 1, this.#before), ifVersion } as const
    const { id, bytes } = await this.client.sign(this.#signer, put, call)
    const { height, receipt } = await this.client.submit(bytes, call)
    if (!receipt.ok) throw new BatonError('TRANSACTION_REJECTED', `${receipt.code}: ${receipt.why}`)
    this.#acknowledged += 1
    this.#before = hashAfter(this.#before, { id })
    return { id, height, at, ms: Math.ceil(performance.now() - began) }
  }
}
