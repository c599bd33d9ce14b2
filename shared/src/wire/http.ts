/** The first part of the path is the version of an HTTP request (PV1). */
import { disagreement } from './versions.ts'

const HTTP_PROTOCOL = { min: 1, max: 1 } as const

/** Why `who` does not support the version in `path`; null when it does, or when the path has no version. */
export function httpDisagreement(path: string, who: string): string | null {
  const version = Number(/^\/v(\d{1,6})(?:\/|$)/.exec(path)?.[1] ?? HTTP_PROTOCOL.max)
  if (version >= HTTP_PROTOCOL.min && version <= HTTP_PROTOCOL.max) return null
  return disagreement('HTTP', { who, ...HTTP_PROTOCOL }, { who: 'the client', min: version, max: version })
}
