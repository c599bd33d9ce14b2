/** DI2, DI3: resolves a DID as W3C DID Core describes it, at present or at an earlier version or time. */

import { setTimeout as sleep } from 'node:timers/promises'
import { messageOf } from '@baton/shared/base/errors'
import { isoDate } from '@baton/shared/base/iso-date'
import { z } from 'zod'
import type { BatonClient } from '../baton-client.ts'
import * as takes from '../call-arguments.ts'
import { DidError } from './did-error.ts'
import { type DidDocument, documentOf } from './document.ts'
import { type Identifier, readIdentifier } from './identifier.ts'
import { type DidHistory, type DidReadOptions, isDeactivated, proveVersions } from './versions.ts'

const NEXT_BLOCK_PAUSE_MS = 200
const LINKED_DATA = 'application/did+ld+json'
const MEDIA_TYPES = [LINKED_DATA, 'application/did+json', 'application/did']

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

export type DidResolution = {
  /** The answer is proven for the state of this height, which a block of this date certifies. */
  didResolutionMetadata: { contentType: string; provenHeight: number; provenAt: string }
  didDocument: DidDocument
  didDocumentMetadata: DidDocumentMetadata
}

export type FailedResolution = {
  didResolutionMetadata: { error: string; message: string }
  didDocument: null
  didDocumentMetadata: Record<string, never>
}

/** At most one of them. `second` is a Unix time in seconds. */
export interface Wanted {
  readonly version?: number
  readonly second?: number
}

export interface ResolverOptions extends DidReadOptions {
  /** False refuses `versionId` and `versionTime`. For a verifier that resolves whatever a token names as its issuer. Default: true. */
  readonly earlierVersions?: boolean
}

const RESOLVER_OPTIONS = takes.STATE_OPTIONS.extend({ earlierVersions: z.unknown().optional() })

/**
 * The entry for `new Resolver(…)` of `did-resolver`. It never rejects.
 * @param client with `genesis`
 */
export function getResolver(client: BatonClient, given: ResolverOptions = {}) {
  const { earlierVersions = true, ...options } = takes.options(given, RESOLVER_OPTIONS)
  async function baton(
    _did: string,
    { didUrl }: { readonly didUrl: string },
    _resolver?: unknown,
    { accept = LINKED_DATA }: { readonly accept?: string } = {},
  ): Promise<DidResolution | FailedResolution> {
    if (!MEDIA_TYPES.includes(accept))
      return failed('representationNotSupported', `choose from ${MEDIA_TYPES.join(', ')}`)
    try {
      const { id, wanted } = readDidUrl(didUrl)
      if (!earlierVersions && Object.keys(wanted).length > 0)
        throw new DidError('invalidDidUrl', 'this resolver gives only the present version')
      const resolved = await resolveAt(client, id, wanted, options)
      return { ...resolved, didResolutionMetadata: { ...resolved.didResolutionMetadata, contentType: accept } }
    } catch (error) {
      return failed(error instanceof DidError ? error.kind : 'internalError', messageOf(error))
    }
  }
  return { baton }
}

function failed(error: string, message: string): FailedResolution {
  return { didResolutionMetadata: { error, message }, didDocument: null, didDocumentMetadata: {} }
}

/**
 * @param client with `genesis`
 * @param didUrl a DID, perhaps with `?versionId=2` or `?versionTime=2026-11-30T02:00:00Z`
 * @throws BatonError BAD_REQUEST; NOT_FOUND; as `provenHistory`
 */
export async function resolveDid(
  client: BatonClient,
  didUrl: string,
  options?: DidReadOptions,
): Promise<DidResolution> {
  const { id, wanted } = readDidUrl(didUrl)
  return resolveAt(client, id, wanted, takes.options(options, takes.STATE_OPTIONS))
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

function readDidUrl(didUrl: string): { readonly id: Identifier; readonly wanted: Wanted } {
  const [, did = '', query = ''] = /^([^?#]*)(?:\?([^#]*))?/.exec(String(didUrl))!
  const id = readIdentifier(did)
  const [[name, value] = [], ...more] = new URLSearchParams(query)
  if (name === undefined || value === undefined) return { id, wanted: {} }
  if (more.length > 0) throw new DidError('invalidDidUrl', 'the DID URL has more than one parameter')
  if (name === 'versionId' && /^[1-9]\d{0,8}$/.test(value)) return { id, wanted: { version: Number(value) } }
  const time = Date.parse(value)
  if (name === 'versionTime' && time >= 0 && dateOf(time) === value) return { id, wanted: { second: secondOf(time) } }
  throw new DidError('invalidDidUrl', 'the parameter of the DID URL is unknown, or its value is wrong')
}

export function secondOf(ms: number): number {
  return Math.floor(ms / 1_000)
}

/** DID Core allows no fractions of a second. */
export function dateOf(ms: number): string {
  return isoDate(ms).replace(/\.\d+Z$/, 'Z')
}
