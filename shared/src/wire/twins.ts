/** ID9: texts about two processes with one identity. */
import type { ProcessInstance } from '../formats/statements/session-proof.ts'

/** The place that a process reports, and the host it connects from if that differs. For a cloned machine only the latter differs. */
export function placeOf({ place }: ProcessInstance, host: string): string {
  const heardFrom = host.replace(/^::ffff:/, '')
  return host === 'unknown' || place.startsWith(heardFrom) ? place : `${place}, heard from ${heardFrom}`
}

/** Sent to the refused process and written to the log. */
export function twinRefusal(node: string, earlier: string, newcomer: string): string {
  return `another process with the key of ${node} already runs at ${earlier}, so the later one at ${newcomer} is refused`
}
