import { LIMITS } from './limits.ts'

/** LM6: the bytes that these queues of links take from what they share. A queue that is within its own part never depends on the others. */
export function beyondOwnQueues(queues: readonly number[]): number {
  return queues.reduce((sum, bytes) => sum + Math.max(0, bytes - LIMITS.peerQueueBytes), 0)
}
