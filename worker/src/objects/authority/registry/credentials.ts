/** Signs the recorded grant, the sync set and the record, after they were written. Ed25519 is deterministic, so repeats give the same bytes. */

import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Credential, Hash, Jws } from '@baton/shared/base/ids'
import { whyFrozen } from '@baton/shared/core/mastership/registry/eligibility/freeze'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { grantOf, recordedSyncSet, recordOf, viewOf } from '@baton/shared/core/mastership/registry/view'
import type { Offer } from '@baton/shared/formats/registry-memory'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { signStatement } from '@baton/shared/trust/statements'
import type { Config } from '../../../env.ts'
import type { Mirror } from '../arbiter-nodes/mirror.ts'

type Signed = Pick<RegistryView, 'recorded' | 'record'>

export class Credentials {
  readonly #authority: KeyPair
  readonly #genesis: Hash | null
  readonly #mirror: Pick<Mirror, 'credential'> | null
  #latest: { readonly nonce: string; readonly epoch: number; readonly credential: Credential } | undefined

  #recorded: { readonly registry: FoundedRegistry; readonly signed: Signed } | undefined

  /** @param mirror for a cluster with arbiter nodes, whose signatures replace the authority's (MJ1) */
  constructor({ authority, trust }: Pick<Config, 'authority' | 'trust'>, mirror: Pick<Mirror, 'credential'> | null) {
    this.#authority = authority
    this.#genesis = trust.members.boundTo
    this.#mirror = mirror
  }

  async of(registry: FoundedRegistry): Promise<Credential> {
    if (this.#mirror !== null) return this.#mirror.credential(registry)
    const { lastGrant } = registry
    if (this.#latest?.epoch === lastGrant.epoch && this.#latest.nonce === lastGrant.nonce)
      return this.#latest.credential
    const grant = await signStatement('grant', grantOf(registry, lastGrant), this.#authority.privateKey, this.#genesis)
    const credential = { grant, certificate: lastGrant.certificate }
    this.#latest = { nonce: lastGrant.nonce, epoch: lastGrant.epoch, credential }
    return credential
  }

  async view(registry: FoundedRegistry): Promise<RegistryView> {
    const [credential, signed] = await Promise.all([this.of(registry), this.#statements(registry)])
    return { ...viewOf(registry, credential), ...signed }
  }

  offer(offer: Offer): Promise<Jws> {
    return signStatement('offer', offer, this.#authority.privateKey, this.#genesis)
  }

  /** The sync set for peers to pass on (RG4), and the record for nodes to keep (RG13). Cached by registry, which is immutable. */
  async #statements(registry: FoundedRegistry): Promise<Signed> {
    if (this.#recorded?.registry === registry) return this.#recorded.signed
    // The authority does not sign decisions of arbiter nodes.
    if (this.#mirror !== null || whyFrozen(registry) !== null) return { recorded: null }
    const syncSet = recordedSyncSet(registry)
    const [recorded, record] = await Promise.all([
      syncSet && signStatement('syncSet', syncSet, this.#authority.privateKey, this.#genesis),
      signStatement('record', recordOf(registry), this.#authority.privateKey, this.#genesis),
    ])
    this.#recorded = { registry, signed: { recorded, record } }
    return { recorded, record }
  }
}
