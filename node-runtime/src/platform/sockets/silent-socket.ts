/** Notices that the other side of a connection has fallen silent. A lost host or a firewall closes nothing, and TCP waits for many minutes. */
import type { Socket } from 'node:net'

export interface SilenceOptions {
  /** A function is asked again at each look. */
  readonly silentMs: number | (() => number)
  /**
   * Called at regular times, to send something that the other side must answer. Without it, the other side must send by itself.
   * @param isQuiet there was no sign of life since the last call
   */
  readonly ping?: (isQuiet: boolean) => void
  /** What the other side must answer next, if anything. While it stays the same, other bytes are no sign of life. */
  readonly awaited?: () => string | null
  /** Called at most once. */
  readonly onSilent: () => void
}

/** Silence is counted in looks, not by the clock, so that a stall of this process is not blamed on the other side. */
const LOOKS = 6
const LOOKS_PER_PING = 2

/**
 * Watches the socket until it closes. Every byte that arrives counts, so a long frame on a narrow link is no silence. The receiver of such a frame
 * must ping although it is not quiet: the pings of the sender of such a frame wait behind the frame, so the sender would hear nothing.
 */
export function watchSilence(socket: Socket, { silentMs, ping, awaited, onSilent }: SilenceOptions): void {
  const signOfLife = () => awaited?.() ?? socket.bytesRead
  let lastSign = signOfLife()
  let looks = 0
  let quietLooks = 0
  let signAt = 0
  /** Waking the process costs more than a look, so sockets with the same limit share their moments. That shortens pauses, and the last one makes up for it. */
  function lookLater(): void {
    const [now, limitMs] = [performance.now(), typeof silentMs === 'number' ? silentMs : silentMs()]
    if (quietLooks === 0) signAt = now
    const sharedAt = (Math.round((now * LOOKS) / limitMs + 1) * limitMs) / LOOKS
    const at = quietLooks === LOOKS - 1 ? Math.max(sharedAt, signAt + limitMs) : sharedAt
    setTimeout(look, Math.ceil(at) - Math.floor(now)).unref()
  }
  function look(): void {
    if (socket.destroyed) return
    const sign = signOfLife()
    quietLooks = sign === lastSign ? quietLooks + 1 : 0
    lastSign = sign
    if (quietLooks >= LOOKS) onSilent()
    else {
      lookLater()
      if (++looks % LOOKS_PER_PING === 0) ping?.(quietLooks >= LOOKS_PER_PING)
    }
  }
  lookLater()
}
