/** GU4: the log of a node with wrong results grows with the chain. Its later decided heights stay on its disk, and are read again when they are due. */

import { LIMITS } from '../../../base/limits.ts'
import { type CurrentStep, setLog } from '../current-step.ts'
import { NO_FACTS } from '../facts.ts'
import { tipHeight } from '../state.ts'
import { loggedDecisions, logOf } from './logged-blocks.ts'
import type { LogState } from './types.ts'

/**
 * Drops the heights from `first` to `newest`, and any after those that are only on the disk already. The next block stays, and so does the newest
 * decision, which shows how far the cluster has voted (RC1).
 */
export function leaveOnDisk(
  { acts, bodies, decided, onDisk }: Pick<LogState, 'acts' | 'bodies' | 'decided' | 'onDisk'>,
  tip: number,
  first: number,
  newest: number,
) {
  const from = Math.max(tip + 2, Math.min(first, onDisk?.from ?? first))
  const goes = (height: number) => height >= from && height <= newest && decided.get(height)?.index !== null
  return {
    acts: acts.filter(({ content }) => !goes(content.height)),
    bodies: new Map([...bodies].filter(([, { block }]) => !goes(block.header.height))),
    decided: new Map([...decided].filter(([height]) => !goes(height) || height === newest)),
    onDisk:
      from > newest ? onDisk : { from: Math.min(from, onDisk?.from ?? from), to: Math.max(newest, onDisk?.to ?? 0) },
  }
}

/** Loads one range of blocks, if the next one was left on the disk. A block that the log lacks is fetched (GU5). */
export function readAgain(step: CurrentStep): void {
  const { onDisk } = step.state.log
  let next = tipHeight(step.state) + 1
  if (onDisk === null || onDisk.from > next) return
  const [bodies, decided] = [new Map(step.state.log.bodies), new Map(step.state.log.decided)]
  const end = next + LIMITS.blockRange
  let bytes = 0
  for (const { body, logged, decision } of loggedDecisions(logOf(step), step.context.hash, next)) {
    if (!bodies.has(body.hash)) bodies.set(body.hash, { block: body, facts: NO_FACTS, logged })
    const unverified = { index: decision.index, certificate: decision.decoded, certified: false, asked: false }
    if (!decided.has(next)) decided.set(next, unverified)
    bytes += body.bytes.length
    if (++next === end || bytes >= LIMITS.blockRangeBytes) break
  }
  setLog(step, { bodies, decided, onDisk: next > onDisk.to ? null : { from: next, to: onDisk.to } })
}
