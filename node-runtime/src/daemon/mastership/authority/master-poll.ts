/** NW2, repair: asks for the master table regularly, because a broadcast may be lost. While a session brings the broadcasts, it asks less often. */

import type { ControlLink } from '@baton/shared/wire/control-link'
import type { Node } from '../../node.ts'

/** Each ± half, so that nodes that started together do not ask together. */
const EVERY_MS = 60_000
/** With a session, only one in so many polls is made. Each poll is a billed call of the directory. */
const SELDOM = 5

export function pollMasters(
  { job }: Pick<Node, 'job'>,
  control: Pick<ControlLink, 'pollMasters' | 'connected'>,
  everyMs: number = EVERY_MS,
): void {
  let left = 1 + Math.floor(Math.random() * SELDOM)
  job({ everyMs: () => everyMs * (0.5 + Math.random()) }, () => {
    left -= 1
    if (control.connected && left > 0) return
    left = SELDOM
    control.pollMasters()
  })
}
