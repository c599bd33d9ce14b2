/** What the resolver itself has found. It is a class, so that no error in the answer of a node can pass for it. */
import { BatonError } from '@baton/shared/base/errors'

const KINDS = {
  invalidDid: {
    code: 'BAD_REQUEST',
    remedy:
      'write did:baton:NETWORK:MEMBER:NAME in lower case. NAME has up to 128 letters and digits, with . _ - between them',
  },
  invalidDidUrl: {
    code: 'BAD_REQUEST',
    remedy: 'give at most one of ?versionId=2 and ?versionTime=2026-11-30T02:00:00Z',
  },
  invalidOptions: {
    code: 'BAD_REQUEST',
    remedy: "give at most one of versionId: '2' and versionTime: '2026-11-30T02:00:00Z'",
  },
  featureNotSupported: { code: 'BAD_REQUEST', remedy: 'leave the option out' },
  representationNotSupported: { code: 'BAD_REQUEST', remedy: 'accept application/did+json' },
  notFound: { code: 'NOT_FOUND', remedy: 'check the DID and the genesis' },
  invalidDidDocument: {
    code: 'NOT_FOUND',
    remedy: 'tell its controller: see shared/formats/did-method.md',
  },
} as const

export class DidError extends BatonError {
  /** `error` in the metadata of the resolution. */
  readonly kind: keyof typeof KINDS

  constructor(kind: keyof typeof KINDS, message: string, remedy: string = KINDS[kind].remedy) {
    super(KINDS[kind].code, message, { remedy })
    this.kind = kind
  }
}
