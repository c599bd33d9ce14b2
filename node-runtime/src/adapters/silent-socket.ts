/** Notices that the other side of a connection has fallen silent. A lost host or a firewall closes nothing, and TCP waits for many minutes. */
import type { Socket } from 'node:net'

export interface SilenceOptions {
  readonly silentMs: number
  /** Sends something that the other side must answer. Without it, the other side must send by itself. */
  readonly ping?: () => void
  /** Called at most once. */
  readonly onSilent: () => void
}

/** Silence is counted in looks, not by the clock, so that a stall of this process is not blamed on the other side. */
const LOOKS = 6
const LOOKS_PER_PING = 2

/**
 * Watches the socket until it closes. Every byte that arrives counts, so a long frame on a narrow link is no silence. Pings leave also while bytes
 * arrive: the pings of the sender of such a frame wait behind the frame, so the sender would hear nothing.
 */
export function watchSilence(socket: Socket, { silentMs, ping, onSilent }: SilenceOptions): void {
  let { bytesRead } = socket
  let looks = 0
  let withoutReading = 0
  const timer = setInterval(() => {
    withoutReading = socket.bytesRead === bytesRead ? withoutReading + 1 : 0
    bytesRead = socket.bytesRead
    if (socket.destroyed) clearInterval(timer)
    else if (withoutReading >= LOOKS) {
      clearInterval(timer)
      onSilent()
    } else if (++looks % LOOKS_PER_PING === 0) ping?.()
  }, silentMs / LOOKS).unref()
}
