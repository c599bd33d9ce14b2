/**
 * Agreement on a protocol version (PV1). Each side sends the range that it supports, and both use the highest common
 * version. A program supports its own version and that of the last release, so nodes and authority can be upgraded one by one, in any order.
 */

/** Both ends are included. */
export interface ProtocolRange {
  readonly min: number
  readonly max: number
}

/** `who` names the side in a sentence: `this node`, `the authority`. */
export interface Speaker extends ProtocolRange {
  readonly who: string
}

/** The highest version that both sides support, or null. */
export function agreedVersion(a: ProtocolRange, b: ProtocolRange): number | null {
  const version = Math.min(a.max, b.max)
  return version >= Math.max(a.min, b.min) ? version : null
}

export const WAY_TO_UPGRADE =
  'Nodes upgrade one by one only from one release to the next; to skip a release, stop all nodes first'

/** Why two sides have no common version, and how to upgrade the older one. */
export function disagreement(link: string, a: Speaker, b: Speaker): string {
  const behind = a.max < b.max ? a : b
  return `${speaks(a, ` ${link}`)}, ${speaks(b)}: upgrade ${behind.who}. ${WAY_TO_UPGRADE}`
}

function speaks({ who, min, max }: Speaker, link = ''): string {
  return `${who} speaks version ${min === max ? max : `${min} to ${max}`}${link === '' ? '' : ` of the${link} protocol`}`
}
