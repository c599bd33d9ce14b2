/** JSON forms of a block, of a proven transaction and of its place. `stringify` turns bytes into base64url. */

import { sha256 } from '@baton/shared/base/crypto/hash-node'
import { BatonError } from '@baton/shared/base/errors'
import { decodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import type { AnyTransaction } from '@baton/shared/core/chain/types'
import type { DecidedBlock, Place, ProvenTransaction } from './node-service.ts'

/**
 * `executed` has the transactions in readable form. What it says can be checked: `transactions` are the signed bytes, `receipts` the encoded receipts
 * under `parts.receipts`, and `evidence` proves header and result from genesis.
 */
export function renderBlock(decided: DecidedBlock): object {
  const { block, certificate, result, executed, votes, parts, evidence } = decided
  return {
    height: block.header.height,
    hash: block.hash,
    header: block.header,
    result,
    transactions: block.transactions,
    credentials: block.credentials,
    certificate: readable(certificate),
    votes,
    executed: executed.map(({ id, transaction, receipt }) => ({ id, transaction, receipt })),
    receipts: executed.map(({ receiptBytes }) => receiptBytes),
    parts,
    evidence,
  }
}

/**
 * The block has no transactions here: the proof leads from `signed` to `header.transactionsRoot`, and from `receiptBytes` to `result`,
 * which the header of the next block repeats. `evidence` proves both blocks from genesis.
 */
export function renderTransaction(proven: ProvenTransaction): object {
  const { id, height, index, bytes, receipt, receiptBytes, proof, block, result, evidence } = proven
  return {
    state: 'decided',
    id,
    height,
    index,
    signed: bytes,
    transaction: readTransaction(proven),
    receipt,
    receiptBytes,
    proof,
    evidence,
    block: { hash: block.hash, header: block.header, result, certificate: readable(proven.certificate) },
  }
}

/** Null: only a newer program can read it. */
export function readTransaction({ id, bytes }: ProvenTransaction): AnyTransaction | null {
  const signed = decodeSigned(sha256, bytes, id)
  return signed.ok ? signed.value.transaction : null
}

/** `HEIGHT.INDEX`: a page that continues before it stays right while the chain grows. */
export function renderPlace({ height, index }: Place): string {
  return `${height}.${index}`
}

function readable(certificate: Uint8Array): unknown {
  const decoded = decodeCertificate(certificate)
  if (decoded.ok) return decoded.value
  throw new BatonError('STORAGE_DAMAGED', `a stored certificate cannot be read: ${decoded.why}`, {
    remedy: 'stop the node, run `baton rebuild --config FILE`, and start the node: it fetches the chain from its peers',
  })
}
