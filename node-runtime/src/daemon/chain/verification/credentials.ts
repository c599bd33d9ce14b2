/** Verifies credentials and remembers the valid ones, because the same grants arrive from many sides (NW2). */

import type { Credential } from '@baton/shared/base/ids'
import { type Result, success } from '@baton/shared/base/result'
import type { VerifiedGrant } from '@baton/shared/core/node/io'
import type { NodeCertificate } from '@baton/shared/formats/statements/types'
import type { Trust } from '@baton/shared/trust/authority-keys'
import { verifyCertificate } from '@baton/shared/trust/certificate-chain'
import { peekGrant, verifyCredential } from '@baton/shared/trust/credential'

/** Grants kept; a network has one per switch. */
const REMEMBERED = 1_024

export class Credentials {
  readonly #genesis: Trust
  readonly #verified = new Map<string, VerifiedGrant>()
  /** After a switch, all peers send the new grant at the same moment. */
  readonly #running = new Map<string, Promise<Result<VerifiedGrant>>>()
  /** A switch brings a new grant, but mostly a known certificate: this halves the work when it matters most. */
  readonly #certificates = new Map<string, NodeCertificate>()

  constructor(genesis: Trust) {
    this.#genesis = genesis
  }

  /** The result, if the credential was verified before. */
  known(credential: Credential): VerifiedGrant | undefined {
    return this.#verified.get(keyOf(credential))
  }

  async verify(credential: Credential): Promise<Result<VerifiedGrant>> {
    const known = this.known(credential)
    if (known !== undefined) return success(known)
    const key = keyOf(credential)
    const running = this.#running.get(key) ?? this.#verifyNew(credential).finally(() => this.#running.delete(key))
    this.#running.set(key, running)
    return running
  }

  async #verifyNew(credential: Credential): Promise<Result<VerifiedGrant>> {
    const mastership = await verifyCredential(this.#genesis, credential, (jws) => this.certificate(jws))
    if (!mastership.ok) return mastership
    const read = peekGrant(credential.grant)
    if (!read.ok) return read
    const verified: VerifiedGrant = { mastership: mastership.value, grant: read.value }
    if (this.#verified.size >= REMEMBERED) this.#verified.clear()
    this.#verified.set(keyOf(credential), verified)
    return success(verified)
  }

  /** Verifies a certificate without a grant. */
  async certificate(jws: string): Promise<Result<NodeCertificate>> {
    const known = this.#certificates.get(jws)
    if (known !== undefined) return success(known)
    const verified = await verifyCertificate(this.#genesis, jws)
    if (!verified.ok) return verified
    if (this.#certificates.size >= REMEMBERED) this.#certificates.clear()
    this.#certificates.set(jws, verified.value)
    return verified
  }

  /** Verifies all of them, in order. Returns the first failure. */
  async verifyAll(credentials: readonly Credential[]): Promise<Result<readonly VerifiedGrant[]>> {
    const verified: VerifiedGrant[] = []
    for (const credential of credentials) {
      const one = await this.verify(credential)
      if (!one.ok) return one
      verified.push(one.value)
    }
    return success(verified)
  }
}

function keyOf(credential: Credential): string {
  return `${credential.grant}~${credential.certificate}`
}
