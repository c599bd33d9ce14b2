/** Creates join tokens (ID3). The owner of a cluster signs a join token offline, and a new host joins with it. */
import { randomBytes } from 'node:crypto'
import { toBase64Url } from '@baton/shared/base/crypto/bytes'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { keyPairFromSeed } from '@baton/shared/base/crypto/keys'
import type { ClusterId, NodeId, SiteId, UnixMs } from '@baton/shared/base/ids'
import type { Genesis } from '@baton/shared/formats/genesis/genesis'
import { genesisHash } from '@baton/shared/formats/genesis/schema'
import type { JoinToken } from '@baton/shared/formats/statements/types'
import { writeJoinToken } from '@baton/shared/trust/join-token-text'
import type { SignBytes } from '@baton/shared/trust/statements'
import { authorityUrlOf } from '../../platform/http/authority-url.ts'
import { signAsOwner } from '../../setup/identity/owner-signer.ts'

export interface JoinTokenRequest {
  readonly cluster: string
  readonly authorityUrl: string
  /** Site and node name; without them, the joining host chooses. */
  readonly site?: string | undefined
  readonly node?: string | undefined
  readonly uses: number
  /** Wall clock, Unix ms. */
  readonly issuedAt: number
  readonly expiresAt: number
  /** ID8: until then, node and authority may renew the node's certificates without the owner. Without it they may not. */
  readonly renewUntil?: number | undefined
}

/**
 * `text` is the argument of `baton join`. It is secret.
 * @param ownerChanges file with the rotations of owner keys since genesis, if there were any
 * @throws BatonError IDENTITY_INVALID, BAD_REQUEST as `signAsOwner` does
 */
export async function makeJoinToken(
  genesis: Genesis,
  { cluster, authorityUrl, site, node, uses, issuedAt, expiresAt, renewUntil }: JoinTokenRequest,
  sign: SignBytes,
  ownerChanges?: string,
): Promise<{ readonly text: string; readonly token: JoinToken }> {
  const seed = randomBytes(32)
  const token: JoinToken = {
    network: genesis.network,
    cluster: cluster as ClusterId,
    id: toBase64Url(randomBytes(12)),
    key: (await keyPairFromSeed(seed)).publicKey,
    uses,
    issuedAt: issuedAt as UnixMs,
    expiresAt: expiresAt as UnixMs,
    ...(site === undefined ? {} : { site: site as SiteId }),
    ...(node === undefined ? {} : { node: node as NodeId }),
    ...(renewUntil === undefined ? {} : { renewUntil: renewUntil as UnixMs }),
  }
  const text = writeJoinToken({
    statement: await signAsOwner(genesis, 'joinToken', token, sign, ownerChanges),
    seed: toBase64Url(seed),
    authority: authorityUrlOf(authorityUrl),
    genesis: genesisHash(sha256, genesis),
  })
  return { text, token }
}
