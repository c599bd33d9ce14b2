/** Signs the tokens of ID11, as a node or as an owner. */
import { randomUUID } from 'node:crypto'
import { signEd25519 } from '@baton/shared/base/crypto/ed25519'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { KeyPair } from '@baton/shared/base/crypto/keys'
import { BatonError } from '@baton/shared/base/errors'
import type { ClusterId, Jws, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { AccessToken } from '@baton/shared/formats/statements/types'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { datedId } from '@baton/shared/trust/dated-id'
import { type SignBytes, signStatementWith } from '@baton/shared/trust/statements'

/** Long enough for a clock that is so wrong that it has an alert. */
const READ_MS = 15 * 60_000

type Terms = Pick<AccessToken, 'audience' | 'name' | 'certificate'> & {
  readonly cluster: string
  readonly expiresAt?: number
  readonly id?: string
}

/** Without `expiresAt`, the token is for the requests of this moment. */
export function signAccessToken(genesis: Genesis, terms: Terms, sign: SignBytes): Promise<Jws> {
  const expiresAt = (terms.expiresAt ?? Date.now() + READ_MS) as UnixMs
  const { id = datedId(randomUUID(), expiresAt) } = terms
  const payload = { ...terms, network: genesis.network, cluster: terms.cluster as ClusterId, id, expiresAt }
  return signStatementWith('accessToken', payload, sign, genesisHash(sha256, genesis))
}

export interface SigningNode {
  readonly keys: KeyPair
  readonly certificateJws: Jws
}

/** @throws BatonError CERTIFICATE_INVALID */
export function signAsNode(
  genesis: Genesis,
  { keys, certificateJws: certificate }: SigningNode,
  terms: Pick<Terms, 'audience' | 'expiresAt'> = { audience: 'registry' },
): Promise<Jws> {
  const read = peekCertificate(certificate)
  if (!read.ok) throw new BatonError(read.code, read.why)
  const { cluster, node: name } = read.value
  return signAccessToken(genesis, { ...terms, cluster, name, certificate }, (bytes) =>
    signEd25519(keys.privateKey, bytes),
  )
}
