/** `did:baton:NETWORK:MEMBER:NAME`, and the records that it stands for. */
import { type ClusterId, NAME_PATTERN } from '@baton/shared/base/ids'
import { quoted } from '../../platform/text/invisible.ts'
import { DidError } from './did-error.ts'

const IDENTITY_NAME = /^[a-z0-9](?:[a-z0-9._-]{0,126}[a-z0-9])?$/

export interface Identifier {
  readonly did: string
  readonly network: string
  readonly member: ClusterId
  readonly namespace: string
  /** The keys of its two records. */
  readonly record: string
  readonly statusRecord: string
  /** The DID URL of its status list. */
  readonly statusUrl: string
}

/** Null unless the text is exactly such a DID. */
export function identifierIn(did: unknown): Identifier | null {
  if (typeof did !== 'string') return null
  const [scheme, method, network = '', member = '', name = '', ...more] = did.split(':', 6)
  const isValid = scheme === 'did' && method === 'baton' && more.length === 0
  if (!isValid || !NAME_PATTERN.test(network) || !NAME_PATTERN.test(member) || !IDENTITY_NAME.test(name)) return null
  const namespace = `${member}.did`
  const record = `${namespace}/${name}`
  return {
    did,
    network,
    member: member as ClusterId,
    namespace,
    record,
    statusRecord: `${record}/status`,
    statusUrl: `${did}/status`,
  }
}

/** @throws DidError */
export function readIdentifier(did: string): Identifier {
  const identifier = identifierIn(did)
  if (identifier !== null) return identifier
  throw new DidError('invalidDid', `${quoted(String(did))} is not a DID of Baton`)
}

export function remedyForControllers({ record }: Identifier): string {
  return `sign with a key of a controller: \`baton query record ${record}\` shows them as writers`
}
