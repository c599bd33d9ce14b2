/**
 * HI3: finds damage in the signatures of a stored certificate, which no hash covers. The keys come from stored credentials, which were verified before
 * they were stored.
 */

import { decodeCertificate } from '@baton/shared/codec/certificate'
import { voteSignBytes } from '@baton/shared/codec/vote'
import { checkCertificate, lookupIn } from '@baton/shared/core/ledger/blocks/check-certificate'
import { credentialsAt } from '@baton/shared/core/ledger/blocks/token-history'
import { applyMasterships, emptyTokens } from '@baton/shared/core/ledger/blocks/tokens'
import { type CheckedHeader, readOf } from '@baton/shared/core/ledger/state/stored-block'
import { damagedBlock } from '@baton/shared/core/ledger/state/stored-field'
import type { MemberList } from '@baton/shared/core/members/member-list'
import { peekCertificate } from '@baton/shared/crypto/certificate-chain'
import { peekGrant } from '@baton/shared/crypto/credential'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { Credential, Mastership } from '@baton/shared/crypto/statement-types'
import { LIMITS } from '@baton/shared/limits'
import type { ChainReader } from '@baton/shared/ports/node-store'
import { ed25519Verifier } from '../../adapters/verifier/verifier.ts'

/** The check throws as `checkStoredBlock` does. It passes a block of a store that has no history of tokens. */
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
    const { height, network } = block.header
    const credentials = readOf(height, () => credentialsAt(reader, height))
    if (credentials === null) return
    const table = applyMasterships(sha256, emptyTokens(sha256, members(), height), credentials.flatMap(mastershipIn))
    const certificate = decodeCertificate(bytes)
    if (!table.ok || !certificate.ok) throw damagedBlock(height, 'its certificate or its credentials cannot be read')
    const late = certificate.value.credentials.flatMap(mastershipIn)
    const votes = checkCertificate(certificate.value, table.value, lookupIn(late))
    if (!votes.ok) throw damagedBlock(height, `its certificate is not valid: ${votes.why}`)
    for (const { key, vote } of votes.checks) {
      if (verifier.verify({ key, message: voteSignBytes(network, vote), signature: vote.signature })) continue
      throw damagedBlock(height, `the signature of ${vote.cluster} in its certificate is wrong`)
    }
  }
}
