/** MB6: the proof that the chain has executed a change of its members, and how a node stores changes and proofs. */
import { encodeCanonical } from '../../../base/codec/cbor.ts'
import { decodeFields } from '../../../base/codec/decode-fields.ts'
import type { FieldReader } from '../../../base/codec/field-reader.ts'
import type { Result } from '../../../base/result.ts'
import type { ExecutedChange } from '../../../formats/members/change.ts'
import { encodeChange, executedChangeSchema, readChange } from '../../../formats/members/change-codec.ts'
import type { ChainReader, LedgerWrite } from '../store.ts'
import { SYSTEM_PREFIX } from '../types.ts'
import { type DecidedHeader, readDecidedHeader, writeDecidedHeader } from './decided-header.ts'

export interface ChangeProof {
  readonly executed: ExecutedChange
  /** Of the block after the change. The set before the change has decided it. */
  readonly announcement: DecidedHeader
}

/** The form in which a proof is stored and sent. */
export function encodeChangeProof({ executed, announcement }: ChangeProof): Uint8Array {
  return encodeCanonical([encodeChange(executed), writeDecidedHeader(announcement)])
}

/** Decodes bytes from any source and never throws. Verifies nothing: `followChanges` does. */
export function decodeChangeProof(bytes: Uint8Array): Result<ChangeProof> {
  return decodeFields(bytes, (fields: FieldReader) => ({
    executed: readChange(fields, executedChangeSchema),
    announcement: fields.array(readDecidedHeader),
  }))
}

/** Not in the state tree, because nodes have different certificates of one block. */
export function changeProofKey(number: number): string {
  return `${SYSTEM_PREFIX}proven-change/${number}`
}

export function writeChangeProof(number: number, proof: Uint8Array): LedgerWrite {
  return { kind: 'state', key: changeProofKey(number), value: proof }
}

/** The encoded proofs of the changes after number `after`, in their order. A change has one as soon as the block after it is executed. */
export function* storedChangeProofs(reader: Pick<ChainReader, 'stateValue'>, after: number): Iterable<Uint8Array> {
  for (let number = after + 1; ; number++) {
    const proof = reader.stateValue(changeProofKey(number))
    if (proof === null) return
    yield proof
  }
}
