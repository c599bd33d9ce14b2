/** PV1 on the peer link: each side sends its range of protocol versions in a header of the upgrade request or of the answer. */
import type { IncomingHttpHeaders } from 'node:http'
import { agreedVersion, disagreement, type ProtocolRange } from '@baton/shared/wire/versions'

export const PROTOCOL_HEADER = 'x-baton-protocol'

export function formatRange({ min, max }: ProtocolRange): string {
  return `${min}-${max}`
}

export type AgreedProtocol =
  { readonly ok: true; readonly protocol: number } | { readonly ok: false; readonly why: string }

/** @param who name of the other side, for the reason */
export function agreeOn(ours: ProtocolRange, headers: IncomingHttpHeaders, who: string): AgreedProtocol {
  const said = headers[PROTOCOL_HEADER]
  const match = /^(\d{1,6})-(\d{1,6})$/.exec(String(said))
  if (match === null) return { ok: false, why: `malformed range of protocol versions: ${said}` }
  const theirs = { min: Number(match[1]), max: Number(match[2]) }
  const protocol = agreedVersion(ours, theirs)
  if (protocol !== null) return { ok: true, protocol }
  return { ok: false, why: disagreement('peer', { who: 'this node', ...ours }, { who, ...theirs }) }
}
