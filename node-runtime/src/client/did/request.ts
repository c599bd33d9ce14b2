/** DI6: what a resolution asks for, in its DID URL and in its options. */
import { isoDate } from '@baton/shared/base/iso-date'
import { quoted } from '../../platform/text/invisible.ts'
import { DidError } from './did-error.ts'
import type { KeyFormat } from './document.ts'
import { type Identifier, readIdentifier } from './identifier.ts'

export const LINKED_DATA = 'application/did+ld+json'
/** The first is preferred. */
const MEDIA_TYPES = [LINKED_DATA, 'application/did+json', 'application/did']
/** Nothing is cached, and no URL in a document is relative. */
const ALWAYS_MET = ['cache', 'noCache', 'expandRelativeUrls']

/** The options of W3C DID Resolution. */
export interface ResolutionOptions<Format extends KeyFormat = KeyFormat> {
  readonly versionId?: string | number | undefined
  /** Such as `2026-11-30T02:00:00Z`. */
  readonly versionTime?: string | undefined
  /** Default: `Multikey`. */
  readonly publicKeyFormat?: Format | undefined
}

/** At most one of them. `second` is a Unix time in seconds. */
export interface Wanted {
  readonly version?: number
  readonly second?: number
}

/** @throws DidError */
export function readRequest(
  didUrl: string,
  options: ResolutionOptions,
): { readonly id: Identifier; readonly wanted: Wanted } {
  const [, did = '', query = ''] = /^([^?#]*)(?:\?([^#]*))?/.exec(String(didUrl))!
  const id = readIdentifier(did)
  const inUrl = [...new URLSearchParams(query)]
  if (inUrl.length > 1) throw new DidError('invalidDidUrl', 'the DID URL has more than one parameter')
  const ofUrl = inUrl.map(([name, value]) => wantedBy(name, value))
  if (ofUrl[0] === null)
    throw new DidError('invalidDidUrl', 'the parameter of the DID URL is unknown, or its value is wrong')
  const ofOptions = (['versionId', 'versionTime'] as const).flatMap((name) => {
    if (options[name] === undefined) return []
    const wanted = wantedBy(name, options[name])
    if (wanted === null) throw new DidError('invalidOptions', `the value of the option ${name} is wrong`)
    if ((wanted.second ?? 0) > secondOf(Date.now())) throw new DidError('invalidOptions', `${name} is in the future`)
    return wanted
  })
  const [wanted, ...more] = [...ofUrl, ...ofOptions]
  // A dereferencer passes the parameter of the DID URL on as an option.
  if (more.some((one) => one?.version !== wanted?.version || one?.second !== wanted?.second))
    throw new DidError('invalidOptions', 'more than one version is asked for')
  return { id, wanted: wanted ?? {} }
}

function wantedBy(name: string, value: unknown): Wanted | null {
  if (typeof value !== 'string' && typeof value !== 'number') return null
  if (name === 'versionId') return /^[1-9]\d{0,8}$/.test(`${value}`) ? { version: Number(value) } : null
  const time = Date.parse(`${value}`)
  return name === 'versionTime' && time >= 0 && dateOf(time) === value ? { second: secondOf(time) } : null
}

/** @throws DidError for an option that would be ignored */
export function refuseUnknown(options: object): void {
  const known = ['accept', 'versionId', 'versionTime', 'publicKeyFormat', ...ALWAYS_MET]
  const [unknown] = Object.entries(options).find(([name, value]) => value !== undefined && !known.includes(name)) ?? []
  if (unknown !== undefined) throw new DidError('featureNotSupported', `the option ${quoted(unknown)} is not supported`)
}

/** @throws DidError */
export function keyFormatIn({ publicKeyFormat = 'Multikey' }: ResolutionOptions): KeyFormat {
  if (publicKeyFormat === 'Multikey' || publicKeyFormat === 'JsonWebKey') return publicKeyFormat
  throw new DidError('invalidOptions', 'publicKeyFormat is neither Multikey nor JsonWebKey', 'choose one of them')
}

/** @param accept as the header of HTTP: for each type, the most specific range that covers it counts (RFC 9110, section 12.5.1) @throws DidError */
export function mediaTypeFor(accept: unknown = LINKED_DATA): string {
  const ranges = (typeof accept === 'string' ? accept : '').split(',').map((item) => {
    const [range, ...parameters] = item.split(';').map((part) => part.trim().toLowerCase())
    return { range, weight: Number(parameters.find((one) => one.startsWith('q='))?.slice(2) ?? 1) }
  })
  const weightOf = (type: string) =>
    [type, 'application/*', '*/*'].flatMap((one) => ranges.find(({ range }) => range === one)?.weight ?? [])[0] ?? 0
  const [best] = MEDIA_TYPES.filter((type) => weightOf(type) > 0).sort((a, b) => weightOf(b) - weightOf(a))
  if (best !== undefined) return best
  throw new DidError('representationNotSupported', `choose from ${MEDIA_TYPES.join(', ')}`)
}

export function secondOf(ms: number): number {
  return Math.floor(ms / 1_000)
}

/** DID Core allows no fractions of a second. */
export function dateOf(ms: number): string {
  return isoDate(ms).replace(/\.\d+Z$/, 'Z')
}
