/**
 * Checks whether the process at the other end of an open WebSocket is alive: it must answer a ping that is sent now. Earlier messages prove nothing.
 */
import { WebSocket } from 'ws'

/** False when the link ends first, or after `boundMs`; null waits as long as the link is open. Never rejects. */
export function answers(webSocket: WebSocket, question: string, boundMs: number | null): Promise<boolean> {
  if (webSocket.readyState !== WebSocket.OPEN) return Promise.resolve(false)
  return new Promise((resolve) => {
    const onPong = (data: Buffer) => {
      if (data.toString('latin1') === question) finish(true)
    }
    const onClose = () => finish(false)
    // Node runs timers before it reads from sockets, so an answer that came while this process was busy still counts.
    const timer = boundMs === null ? undefined : setTimeout(() => setImmediate(finish, false), boundMs)
    function finish(answered: boolean): void {
      clearTimeout(timer)
      webSocket.off('pong', onPong)
      webSocket.off('close', onClose)
      resolve(answered)
    }
    webSocket.on('pong', onPong)
    webSocket.on('close', onClose)
    webSocket.ping(Buffer.from(question, 'latin1'))
  })
}
