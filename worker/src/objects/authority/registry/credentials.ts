/** Signs the recorded grant and sync set, after they were written. Ed25519 is deterministic, so repeats give the same bytes. */

import type { KeyPair } from '@baton/shared/base/crypto/keys'
import type { Credential, Hash, Jws } from '@baton/shared/base/ids'
import type { FoundedRegistry } from '@baton/shared/core/mastership/registry/types'
import { grantOf, recordedSyncSet, viewOf } from '@baton/shared/core/mastership/registry/view'
import type { Offer } from '@baton/shared/formats/registry-memory'
import type { RegistryView } from '@baton/shared/formats/registry-view'
import { signStatement } from '@baton/shared/trust/statements'
import type { Config } from '../../../env.ts'
import type { Mirror } from '../arbiter-nodes/mirror.ts'

export class Credentials {
  readonly #authority: KeyPair
  readonly #genesis: Hash | null
  readonly #mirror: Pick<Mirror, 'credential'> | null
  #latest: { readonly nonce: string; readonly epoch: number; readonly credential: Credential } | undefined

  #recorded: { readonly registry: FoundedRegistry; readonly statement: Jws | null } | undefined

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
    return { ...viewOf(registry, await this.of(registry)), recorded: await this.#syncSet(registry) }
  }

  offer(offer: Offer): Promise<Jws> {
    return signStatement('offer', offer, this.#authority.privateKey, this.#genesis)
  }

  /** RG4: the signed sync set for peers to pass on. Cached by registry, which is immutable. */
  async #syncSet(registry: FoundedRegistry): Promise<Jws | null> {
    if (this.#recorded?.registry === registry) return this.#recorded.statement
    // The authority does not sign decisions of arbiter nodes.
    const recorded = this.#mirror === null ? recordedSyncSet(registry) : null
    const statement =
      recorded === null ? null : await signStatement('syncSet', recorded, this.#authority.privateKey, this.#genesis)
    this.#recorded = { registry, statement }
    return statement
  }
}
