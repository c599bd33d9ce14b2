/** What frames carry as bytes. Whatever is hashed or signed has one encoding. */

import assert from 'node:assert/strict'
import { encodeCanonical } from '@baton/shared/base/codec/cbor'
import { decodePair, encodePair } from '@baton/shared/base/codec/number-pair'
import { sha256 } from '@baton/shared/base/crypto/hash-node'
import type { Result } from '@baton/shared/base/result'
import { decodeBlock, decodeStoredBlock } from '@baton/shared/core/chain/codec/block'
import { decodeCertificate, encodeCertificate } from '@baton/shared/core/chain/codec/certificate'
import { decodeReceipt, encodeReceipt } from '@baton/shared/core/chain/codec/receipt'
import { decodeSigned } from '@baton/shared/core/chain/codec/transaction'
import { decodeChangeProof, encodeChangeProof } from '@baton/shared/core/chain/proofs/change-proof'
import { decodeHistoryPage } from '@baton/shared/core/chain/state/history-pages'
import { decodeStateHead, encodeStateHead } from '@baton/shared/core/chain/state/state-pages'
import { decodeContent, encodeContent } from '@baton/shared/formats/log/content-codec'
import { ENTRY_KINDS } from '@baton/shared/formats/log/entry-codec'
import { OPAQUE_JWS } from '../../support/samples/fixed-network.ts'
import { encodeBlock, encodeSigned } from '../../support/whole-forms.ts'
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
