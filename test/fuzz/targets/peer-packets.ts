/** The packets in which frames of peers travel (FL1). Each three bytes of the input are a byte of flags and a length. */
import assert from 'node:assert/strict'
import { LIMITS } from '@baton/shared/base/limits'
import type { Lane } from '@baton/shared/formats/peer-messages'
import { Flow } from '@baton/shared/wire/flow'

const LANES: readonly Lane[] = ['urgent', 'chain', 'background']
/** Its second byte tells a lateness, and is no part of a frame. */
const RECEIPT = 16
const STEPS_MAX = 24
const ZEROS = new Uint8Array(LIMITS.peerFrameBytes)

interface Step {
  readonly flags: number
  readonly length: number
}

export function seeds() {
  return [Uint8Array.of(0, 0, 9, 5, 16, 0, 9, 0, 1, 16, 0, 0), Uint8Array.of(6, 255, 255, 6, 255, 255, 2, 255, 255)]
}

export function check(input: Buffer): void {
  const steps = Array.from({ length: Math.min(STEPS_MAX, Math.floor(input.length / 3)) }, (_, at) => {
    return { flags: input[3 * at]!, length: input.readUInt16BE(3 * at + 1) }
  })
  receiveAnything(steps)
  sendAndReceive(steps)
}

function flow(write: (packet: Uint8Array) => void, onFrame: (frame: Uint8Array) => void): Flow {
  let now = 0
  return new Flow({
    now: () => now++,
    progressMs: 5,
    lateMs: () => now % 8,
    write,
    onFrame,
    onArriving: () => undefined,
  })
}

/** The highest lengths stand for megabytes. No lane keeps or delivers more than one frame may have. */
function receiveAnything(steps: readonly Step[]): void {
  const kept = [0, 0, 0, 0]
  let delivered = 0
  const receiver = flow(
    () => undefined,
    (frame) => (delivered = frame.length),
  )
  receiver.send(ZEROS.subarray(0, 50_000), { lane: 'chain' })
  for (const { flags, length } of steps) {
    const packet = ZEROS.slice(0, 1 + (length < 0xfffe ? length : 50 * length))
    packet[0] = flags
    delivered = -1
    if (!receiver.receive(packet)) return
    const bytes = kept[flags & 3]! + (flags === RECEIPT ? 0 : packet.length - 1)
    assert.ok(bytes <= LIMITS.peerFrameBytes && [-1, bytes].includes(delivered))
    kept[flags & 3] = delivered < 0 ? bytes : 0
  }
}

/** Every frame arrives whole, once, and in the order of its lane. */
function sendAndReceive(steps: readonly Step[]): void {
  const wire: (() => boolean)[] = []
  const arrived: Uint8Array[] = []
  const sender: Flow = flow((packet) => wire.push(() => receiver.receive(packet)), assert.fail as () => never)
  const receiver: Flow = flow(
    (packet) => wire.push(() => sender.receive(packet)),
    (frame) => arrived.push(frame),
  )
  const deliver = (packets: number) => {
    for (let left = packets; left > 0 && wire.length > 0; left--) assert.ok(wire.shift()!())
  }
  const laneOf = (frame: Uint8Array) => steps[frame[0]!]!.flags % LANES.length
  const sent = steps.map(({ flags, length }, at) => {
    const frame = new Uint8Array(1 + length).fill(at)
    sender.send(frame, { lane: LANES[laneOf(frame)]!, yields: (flags & 4) !== 0 })
    deliver(flags >> 4)
    return frame
  })
  deliver(Number.POSITIVE_INFINITY)
  const byLane = (frames: readonly Uint8Array[]) => frames.toSorted((a, b) => laneOf(a) - laneOf(b))
  assert.deepEqual(byLane(arrived), byLane(sent))
}
