/**
 * HI3: finds damage in the signatures of a stored certificate, which no hash covers. The keys come from stored credentials, which were verified before
 * they were stored.
 */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Credential } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { checkCertificate, lookupIn } from '@baton/shared/core/chain/blocks/check-certificate'
import { credentialsAt } from '@baton/shared/core/chain/blocks/token-history'
import { applyMasterships, emptyTokens } from '@baton/shared/core/chain/blocks/tokens'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { firstBlock } from '@baton/shared/core/chain/state/first-block'
import type { CheckedHeader } from '@baton/shared/core/chain/state/stored-block'
import { damaged, damagedBlock } from '@baton/shared/core/chain/state/stored-field'
import type { ChainReader } from '@baton/shared/core/chain/store'
import type { MemberList } from '@baton/shared/formats/members/member-list'
import type { Mastership } from '@baton/shared/formats/statements/types'
import { voteSignBytes } from '@baton/shared/formats/votes/codec'
import { peekCertificate } from '@baton/shared/trust/certificate-chain'
import { peekGrant } from '@baton/shared/trust/credential'
import { ed25519Verifier } from '../verifier/verifier.ts'

/** The check throws as `checkStoredBlock` and `credentialsAt` do. It passes a block before the state that a node has taken, whose tokens it does not know yet. */
export function storedSignatures(
  reader: Pick<ChainReader, 'stateValue'>,
  members: () => MemberList,
): (checked: CheckedHeader) => void {
  const verifier = ed25519Verifier()
  /** By grant. Consecutive blocks name the same masters. */
  const known = new Map<string, Mastership>()

  function mastershipIn(credential: Credential): Mastership | readonly [] {
    const kept = known.get(credential.grant)
    if (kept?.credential.certificate === credential.certificate) return kept
    const [grant, certificate] = [peekGrant(credential.grant), peekCertificate(credential.certificate)]
    if (!grant.ok || !certificate.ok) return []
    const { cluster, generation, epoch, node, recovering } = grant.value
    const mastership = { cluster, generation, epoch, node, recovering, key: certificate.value.key, credential }
    if (known.size >= 2 * LIMITS.clusters) known.clear()
    known.set(credential.grant, mastership)
    return mastership
  }

  return ({ block, certificate: bytes }) => {
    const { height } = block.header
    const credentials = credentialsAt(reader, height)
    const empty = emptyTokens(sha256, members(), height)
    if (credentials === null) {
      if (height < firstBlock(reader) - 1 || empty.hash === block.header.tokens) return
      throw damaged(`the history of tokens lacks those of block ${height}`)
    }
    const table = applyMasterships(sha256, empty, credentials.flatMap(mastershipIn))
    const certificate = decodeCertificate(bytes)
    if (!table.ok || !certificate.ok) throw damagedBlock(height, 'its certificate or its credentials cannot be read')
    const late = certificate.value.credentials.flatMap(mastershipIn)
    const votes = checkCertificate(certificate.value, table.value, lookupIn(late))
    if (!votes.ok) throw damagedBlock(height, `its certificate is not valid: ${votes.why}`)
    for (const { key, vote } of votes.checks) {
      if (verifier.verify({ key, message: voteSignBytes(members(), vote), signature: vote.signature })) continue
      throw damagedBlock(height, `the signature of ${vote.cluster} in its certificate is wrong`)
    }
  }
}
