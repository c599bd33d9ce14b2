/** The namespaces of a run, their addresses, and the wires between them. */

/** Nodes run at `x` and `y`, the control plane and a relay at `z`, and members behind a firewall at `v` and `w`. `o` is the run itself, which observes over wires that never fail. */
export const PLACES = ['x', 'y', 'z', 'o', 'v', 'w'] as const
export type Place = (typeof PLACES)[number]

/** One direction of a wire: `xy` carries what x sends to y. */
export type Way = `${Place}${Place}`

export interface WireState {
  /** Packets vanish. Nothing tells the sender. */
  readonly cut: boolean
  /** A firewall drops the packets that would open a connection in this direction. */
  readonly closed: boolean
  /** The share of the packets that vanish at random. */
  readonly lost: number
  readonly delayMs: number
  readonly bitsPerSecond: number
}

export interface WireCommand {
  readonly ways: readonly Way[]
  readonly change?: Partial<WireState>
  readonly forget?: true
}

/** Reserved for tests of networks (RFC 2544). No namespace of a run has a route to anything else. */
const PREFIX = '198.18.0.'
export const SWITCH_PORT = 9_000

export function addressOf(place: string): string {
  return `${PREFIX}${numberOf(place)}`
}

export function placeOf(address: Uint8Array): Place | undefined {
  return PLACES.find((place) => addressOf(place) === address.join('.'))
}

/** The UDP port that takes the packets for this place. */
export function portOf(place: string): number {
  return SWITCH_PORT + numberOf(place)
}

function numberOf(place: string): number {
  return 1 + PLACES.indexOf(place as Place)
}
