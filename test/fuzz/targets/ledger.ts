/** What frames carry as bytes. Whatever is hashed or signed has one encoding. */

import assert from 'node:assert/strict'
import { decodeBlock, decodeStoredBlock, encodeBlock } from '@baton/shared/codec/block'
import { encodeCanonical } from '@baton/shared/codec/cbor'
import { decodeCertificate, encodeCertificate } from '@baton/shared/codec/certificate'
import { decodeContent, encodeContent } from '@baton/shared/codec/entry-content'
import { ENTRY_KINDS } from '@baton/shared/codec/log-entry'
import { decodePair, encodePair } from '@baton/shared/codec/number-pair'
import { decodeReceipt, encodeReceipt } from '@baton/shared/codec/receipt'
import { decodeSigned, encodeSigned } from '@baton/shared/codec/transaction'
import { decodeChangeProof, encodeChangeProof } from '@baton/shared/core/ledger/proofs/change-proof'
import { decodeHistoryPage } from '@baton/shared/core/ledger/state/history-pages'
import { decodeStateHead, encodeStateHead } from '@baton/shared/core/ledger/state/state-pages'
import { sha256 } from '@baton/shared/crypto/hash-node'
import type { Result } from '@baton/shared/result'
import { OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { goldenBytes, plainBytes } from '../target.ts'

export function seeds() {
  const files = ['block', 'bundles', 'certificate', 'lost-keys', 'members', 'receipts', 'transactions']
  const samples = goldenBytes('log-entries', ...files.map((name) => `ledger-${name}`))
  const [bytes, hash] = [Uint8Array.of(1), new Uint8Array(32)]
  const header = [bytes, bytes, [[OPAQUE_JWS, OPAQUE_JWS]]]
  const pages = [
    [bytes, bytes, hash, hash, header, null],
    [[[bytes, hash, [bytes]]], header],
  ]
  // The files have most transactions without their signature.
  return [
    ...pages.map(encodeCanonical),
    ...samples,
    ...samples.map((bytes) => Buffer.concat([bytes, Buffer.alloc(64)])),
  ]
}

export function check(input: Buffer): void {
  const bytes = plainBytes(input)
  const roundTrip = <Value>(decoded: Result<Value>, encode: (value: Value) => Uint8Array) => {
    if (decoded.ok) assert.deepEqual(plainBytes(encode(decoded.value)), bytes)
  }
  roundTrip(decodeSigned(sha256, bytes), ({ transaction, signature }) => encodeSigned(transaction, signature))
  roundTrip(decodeBlock(sha256, bytes), encodeBlock)
  roundTrip(decodeStoredBlock(sha256, bytes), encodeBlock)
  roundTrip(decodeCertificate(bytes), encodeCertificate)
  roundTrip(decodeReceipt(bytes), encodeReceipt)
  roundTrip(decodeStateHead(bytes), encodeStateHead)
  roundTrip(decodeChangeProof(bytes), encodeChangeProof)
  decodeHistoryPage(bytes)
  const pair = decodePair(bytes)
  if (pair !== null) assert.deepEqual(encodePair(pair), bytes)
  for (const kind of ENTRY_KINDS) {
    // Entries of earlier versions lack fields, so the bytes may differ.
    const content = decodeContent(kind, bytes)
    if (content.ok) assert.deepEqual(decodeContent(kind, encodeContent(content.value)), content)
  }
}
