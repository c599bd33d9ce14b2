/** DI2, DI3: resolves a DID as W3C DID Core describes it, at present or at an earlier version or time. */

import { messageOf } from '@baton/shared/base/errors'
import * as z from 'zod'
import type { BatonClient } from '../baton-client.ts'
import * as takes from '../call-arguments.ts'
import { checkedFields } from '../own-fields.ts'
import { sleep } from '../waiting.ts'
import { DidError } from './did-error.ts'
import { type DidDocument, documentOf, type KeyFormat, withJwks } from './document.ts'
import type { Identifier } from './identifier.ts'
import {
  dateOf,
  keyFormatIn,
  LINKED_DATA,
  mediaTypeFor,
  type ResolutionOptions,
  readRequest,
  refuseUnknown,
  secondOf,
  type Wanted,
} from './request.ts'
import { type DidHistory, type DidReadOptions, isDeactivated, proveVersions } from './versions.ts'

const NEXT_BLOCK_PAUSE_MS = 200

export type DidDocumentMetadata = {
  created: string
  updated?: string
  versionId: string
  nextUpdate?: string
  nextVersionId?: string
  /** Whether the DID is deactivated now, whichever version was asked for. */
  deactivated?: true
  /** The transaction that wrote this version. */
  transaction: string
}

export type DidResolution<Format extends KeyFormat = 'Multikey'> = {
  /** The answer is proven for the state of this height, which a block of this date certifies. */
  didResolutionMetadata: { contentType: string; provenHeight: number; provenAt: string }
  didDocument: DidDocument<Format>
  didDocumentMetadata: DidDocumentMetadata
}

export type FailedResolution = {
  didResolutionMetadata: { error: string; message: string }
  didDocument: null
  didDocumentMetadata: Record<string, never>
}

export interface ResolverOptions<Format extends KeyFormat = 'Multikey'> extends DidReadOptions {
  /** False refuses `versionId` and `versionTime`. For a verifier that resolves whatever a token names as its issuer. Default: true. */
  readonly earlierVersions?: boolean
  /** For resolutions that do not say it. Default: `Multikey`. */
  readonly publicKeyFormat?: Format
}

type CallOptions<Format extends KeyFormat> = ResolutionOptions<Format> & { readonly accept?: string }

const RESOLVER_OPTIONS = takes.STATE_OPTIONS.extend({
  // The text "false" would count as true.
  earlierVersions: z.custom((given) => typeof given !== 'string', 'must be true or false').optional(),
  publicKeyFormat: z.enum(['Multikey', 'JsonWebKey']).optional(),
})
/** `readRequest` and `keyFormatIn` check these. */
const RESOLVE_OPTIONS = takes.STATE_OPTIONS.extend({
  versionId: z.unknown().optional(),
  versionTime: z.unknown().optional(),
  publicKeyFormat: z.unknown().optional(),
})
/** A call that cannot honor them refuses them, or it would answer with the present keys. */
export const VERSION_OPTIONS = ['versionId', 'versionTime']

type MethodResolver<Format extends KeyFormat> = {
  baton: (
    did: string,
    parsed: { readonly didUrl: string },
    resolver?: unknown,
    options?: CallOptions<Format>,
  ) => Promise<DidResolution<Format> | FailedResolution>
}

/**
 * The entry for `new Resolver(…)` of `did-resolver`. It never rejects.
 * @param client with `genesis`
 */
export function getResolver<Format extends KeyFormat = 'Multikey'>(
  client: BatonClient,
  given?: ResolverOptions<Format>,
): MethodResolver<Format>
/** `ReturnType` takes the last signature. */
export function getResolver(client: BatonClient, given?: ResolverOptions): MethodResolver<'Multikey'>
export function getResolver<Format extends KeyFormat>(
  client: BatonClient,
  given: ResolverOptions<Format> = {},
): MethodResolver<Format> {
  const settings = checkedFields(RESOLVER_OPTIONS, given, 'options', VERSION_OPTIONS) as ResolverOptions<Format>
  const { earlierVersions = true, publicKeyFormat, ...reading } = settings
  async function baton(
    _did: string,
    { didUrl }: { readonly didUrl: string },
    _resolver?: unknown,
    asked: CallOptions<Format> = {},
  ): Promise<DidResolution<Format> | FailedResolution> {
    try {
      const options = asked ?? {}
      const contentType = mediaTypeFor(options.accept)
      const { id, wanted } = readRequest(didUrl, options)
      refuseUnknown(options)
      const format = keyFormatIn({ publicKeyFormat: options.publicKeyFormat ?? publicKeyFormat })
      if (!earlierVersions && Object.keys(wanted).length > 0) {
        const kind = /^[^#]*\?/.test(didUrl) ? 'invalidDidUrl' : 'featureNotSupported'
        throw new DidError(kind, 'this resolver gives only the present version')
      }
      const resolved = inFormat<Format>(await resolveAt(client, id, wanted, reading), format)
      return { ...resolved, didResolutionMetadata: { ...resolved.didResolutionMetadata, contentType } }
    } catch (error) {
      return failed(error instanceof DidError ? error.kind : 'internalError', messageOf(error))
    }
  }
  return { baton }
}

/**
 * The two functions of W3C DID Core 1.0, section 7.1, where only a representation has a `contentType`. They never reject.
 * @param client with `genesis`
 */
export function getCoreResolver<Format extends KeyFormat = 'Multikey'>(
  client: BatonClient,
  given: ResolverOptions<Format> = {},
) {
  const { baton } = getResolver(client, given)
  return {
    async resolve(didUrl: string, options: ResolutionOptions<Format> = {}) {
      const resolved = await baton(didUrl, { didUrl }, null, options)
      if (resolved.didDocument === null) return resolved
      const { contentType: _, ...didResolutionMetadata } = resolved.didResolutionMetadata
      return { ...resolved, didResolutionMetadata }
    },
    async resolveRepresentation(didUrl: string, options: CallOptions<Format> = {}) {
      const { didDocument, ...metadata } = await baton(didUrl, { didUrl }, null, options)
      return { ...metadata, didDocumentStream: didDocument === null ? '' : JSON.stringify(didDocument) }
    },
  }
}

function failed(error: string, message: string): FailedResolution {
  return { didResolutionMetadata: { error, message }, didDocument: null, didDocumentMetadata: {} }
}

/**
 * @param client with `genesis`
 * @param didUrl a DID, perhaps with `?versionId=2` or `?versionTime=2026-11-30T02:00:00Z`
 * @throws BatonError BAD_REQUEST; NOT_FOUND; as `provenHistory`
 */
export function resolveDid<Format extends KeyFormat = 'Multikey'>(
  client: BatonClient,
  didUrl: string,
  given?: DidReadOptions & ResolutionOptions<Format>,
): Promise<DidResolution<Format>>
/** `ReturnType` takes the last signature. */
export function resolveDid(client: BatonClient, didUrl: string, given?: DidReadOptions): Promise<DidResolution>
export async function resolveDid<Format extends KeyFormat>(
  client: BatonClient,
  didUrl: string,
  given?: DidReadOptions & ResolutionOptions<Format>,
): Promise<DidResolution<Format>> {
  const options = takes.options(given, RESOLVE_OPTIONS)
  const { id, wanted } = readRequest(didUrl, options)
  const format = keyFormatIn(options)
  return inFormat(await resolveAt(client, id, wanted, options), format)
}

function inFormat<Format extends KeyFormat>(resolved: DidResolution, format: KeyFormat): DidResolution<Format> {
  const { didDocument } = resolved
  return {
    ...resolved,
    didDocument: format === 'Multikey' ? didDocument : withJwks(didDocument),
  } as DidResolution<Format>
}

/** @internal */
export async function resolveAt(
  client: BatonClient,
  id: Identifier,
  wanted: Wanted,
  options: DidReadOptions,
): Promise<DidResolution> {
  const history = await historyBeyond(client, id, wanted.second, options)
  const { versions, height, time } = history
  const index = versions.findLastIndex((one) =>
    wanted.version === undefined
      ? secondOf(one.time) <= (wanted.second ?? Number.POSITIVE_INFINITY)
      : one.version === wanted.version,
  )
  const [version, next] = [versions[index], versions[index + 1]]
  if (version === undefined) {
    throw new DidError(
      'notFound',
      `${id.did} has no such version: it was created at ${dateOf(versions[0]!.time)}, and the last is ${versions.length}`,
    )
  }
  if (version.value === null)
    throw new DidError('invalidDidDocument', `version ${version.version} of ${id.did} is no list of keys`)
  return {
    didResolutionMetadata: { contentType: LINKED_DATA, provenHeight: height, provenAt: dateOf(time) },
    didDocument: documentOf(id.did, version.value),
    didDocumentMetadata: {
      created: dateOf(versions[0]!.time),
      ...(index > 0 && { updated: dateOf(version.time) }),
      versionId: String(version.version),
      ...(next && { nextUpdate: dateOf(next.time), nextVersionId: String(next.version) }),
      ...(isDeactivated(history) && { deactivated: true }),
      transaction: version.transaction,
    },
  }
}

/** Dates of blocks never fall, so a state that is certified after that second has every version of it. */
async function historyBeyond(client: BatonClient, id: Identifier, second: number | undefined, options: DidReadOptions) {
  if (second !== undefined && second > secondOf(Date.now()))
    throw new DidError(
      'invalidDidUrl',
      'the time is in the future',
      'give an earlier time, or check the clock of this host',
    )
  let history: DidHistory = await proveVersions(client, id, options)
  while (second !== undefined && secondOf(history.time) <= second) {
    await sleep(NEXT_BLOCK_PAUSE_MS)
    history = await proveVersions(client, id, { ...options, minHeight: history.height + 1 })
  }
  return history
}
