import type { Instant, LogIndex, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { expect, test } from 'vitest'
import { eventLog } from '../../../node-runtime/src/daemon/status/event-log.ts'

test('[GU5] a master says once a minute of each follower that it is behind, however often the follower asks', () => {
  const lines: string[] = []
  let now = 0
  const log = { info: ({ peer }: { peer: string }) => void lines.push(`${now} ${peer}`) } as unknown as Log
  const logEvent = eventLog(log, () => now as Instant)
  for (; now < 90_000; now += 500) {
    for (const peer of ['b', 'c']) logEvent({ kind: 'guard-behind', peer: peer as NodeId, last: now as LogIndex })
  }
  expect(lines).toEqual(['0 b', '0 c', '60000 b', '60000 c'])
})
