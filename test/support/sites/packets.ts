/**
 * The wires between the sites, as a thread of its own so that the run cannot delay them. Every IP packet that leaves a namespace arrives here as
 * a UDP datagram, and goes on to the namespace of its destination, late or never. The kernel's `netem` would do, but not every kernel has it.
 */
import { createSocket } from 'node:dgram'
import { parentPort } from 'node:worker_threads'
import { Random } from '../world/random.ts'
import { placeOf, portOf, SWITCH_PORT, type Way, type WireCommand, type WireState } from './places.ts'

/** A narrow wire drops a packet that would wait for longer than this, as the buffer of a router does. */
const BUFFER_MS = 200
const SOCKET_BYTES = 4 * 1024 * 1024
const [TCP, SYN, ACK] = [6, 0x02, 0x10]
const random = new Random(1)

class Wire {
  state: WireState = { cut: false, closed: false, lost: 0, delayMs: 0, bitsPerSecond: Number.POSITIVE_INFINITY }
  bytes = 0
  /** The table of a stateful firewall: the connections whose opening it has seen. */
  readonly connections = new Set<string>()
  readonly #port: number
  readonly #underWay: { readonly packet: Buffer; readonly at: number }[] = []
  #busyUntil = 0

  constructor(port: number) {
    this.#port = port
  }

  take(packet: Buffer): void {
    const now = performance.now()
    const { cut, lost, delayMs, bitsPerSecond } = this.state
    if (cut || random.chance(lost) || this.#busyUntil - now > BUFFER_MS) return
    this.bytes += packet.length
    this.#busyUntil = Math.max(now, this.#busyUntil) + (8_000 * packet.length) / bitsPerSecond
    if (this.#underWay.push({ packet, at: this.#busyUntil + delayMs }) === 1) this.#deliver()
  }

  #deliver(): void {
    while (this.#underWay.length > 0) {
      const { packet, at } = this.#underWay[0]!
      const leftMs = at - performance.now()
      if (leftMs > 0) {
        setTimeout(() => this.#deliver(), leftMs)
        return
      }
      this.#underWay.shift()
      socket.send(packet, this.#port, '127.0.0.1')
    }
  }
}

const wires = new Map<Way, Wire>()

function wireOf(way: Way): Wire {
  const wire = wires.get(way) ?? new Wire(portOf(way[1]!))
  wires.set(way, wire)
  return wire
}

/** The first packet of a connection opens both directions. */
function passesFirewall(packet: Buffer, there: Wire, back: Wire): boolean {
  if (packet[9] !== TCP) return true
  const header = 4 * (packet[0]! & 0x0f)
  const [source, destination] = [packet.readUInt16BE(header), packet.readUInt16BE(header + 2)]
  const flags = packet[header + 13]!
  if (there.state.closed && (flags & (SYN | ACK)) === SYN) return false
  if (flags & SYN) {
    there.connections.add(`${source} ${destination}`)
    back.connections.add(`${destination} ${source}`)
  }
  return there.connections.has(`${source} ${destination}`)
}

const socket = createSocket({ type: 'udp4', recvBufferSize: SOCKET_BYTES })

socket.on('message', (packet) => {
  if (packet[0]! >> 4 !== 4) return
  const [from, to] = [placeOf(packet.subarray(12, 16)), placeOf(packet.subarray(16, 20))]
  if (from === undefined || to === undefined) return
  const wire = wireOf(`${from}${to}`)
  if (passesFirewall(packet, wire, wireOf(`${to}${from}`))) wire.take(packet)
})

/** Each command is answered with the bytes that its wires have carried. */
parentPort!.on('message', ({ ways, change, forget }: WireCommand) => {
  const chosen = ways.map(wireOf)
  for (const wire of chosen) {
    wire.state = { ...wire.state, ...change }
    if (forget) wire.connections.clear()
  }
  parentPort!.postMessage(chosen.reduce((sum, { bytes }) => sum + bytes, 0))
})

socket.bind(SWITCH_PORT, '127.0.0.1', () => parentPort!.postMessage(0))
