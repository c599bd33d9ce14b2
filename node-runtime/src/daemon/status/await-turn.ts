/** EL13: a node that is told to stop runs on until it has the turn. It asks in its own process, so it needs no route and no token. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Log } from '@baton/shared/base/log'
import type { AskToStop } from './can-stop.ts'

const LOOK_MS = 250
/** A yes must last this long. Kubernetes takes a pod out of its Services in that time. */
const STEADY_MS = 3_000

/** Resolves after `ms` at the latest. */
export async function awaitTurn(ask: AskToStop, ms: number, log: Log, pause: (ms: number) => Promise<void> = sleep) {
  const began = performance.now()
  for (let yesSince = began, isSaid = false; ; await pause(LOOK_MS)) {
    const why = await ask(true)
    const now = performance.now()
    if (why !== null) yesSince = now
    if (now - yesSince >= STEADY_MS) return
    if (now - began >= ms) {
      if (why !== null)
        log.warn({ event: 'stop-without-turn' }, `the wait is over, and this node stops although ${why}`)
      return
    }
    if (why === null || isSaid) continue
    isSaid = true
    log.info({ event: 'stop-waits' }, `this node runs on until its cluster can lose it: ${why}`)
  }
}
