import type { Height, Instant, LogIndex, NodeId } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import { expect, test } from 'vitest'
import { eventLog } from '../../../node-runtime/src/daemon/status/event-log.ts'

const ASKING = [
  ['a master says once a minute of each follower that it is behind', { kind: 'guard-behind', last: 1 as LogIndex }],
  ['a node says once a minute from whom it fetches', { kind: 'catching-up', from: 1 as Height, to: 9 as Height }],
] as const

test.each(ASKING)('[GU5] %s, however often the blocks are asked for', (_title, event) => {
  const lines: string[] = []
  let now = 0
  const log = { info: ({ peer }: { peer: string }) => void lines.push(`${now} ${peer}`) } as unknown as Log
  const logEvent = eventLog(log, () => now as Instant)
  for (; now < 90_000; now += 500) {
    for (const peer of ['b', 'c']) logEvent({ ...event, peer: peer as NodeId })
  }
  expect(lines).toEqual(['0 b', '0 c', '60000 b', '60000 c'])
})
