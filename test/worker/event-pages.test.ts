import { runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, test } from 'vitest'
import { appendEvent, lastEvent, readEvents } from '../../worker/src/adapters/event-log.ts'
import { durableSql } from '../../worker/src/adapters/sql.ts'
import { Usage } from '../../worker/src/metrics/usage.ts'
import { pageOf } from '../../worker/src/routes/responses.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { threeNodes } from './test-node.ts'

test('[HI5] a page of the largest events ends early, and names the next one', async () => {
  const [cluster] = CLUSTERS
  await threeNodes(cluster!)
  await runInDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`), (_, state) => {
    const sql = durableSql(state.storage, new Usage())
    const before = lastEvent(sql)
    const fitting = LIMITS.eventPageCharacters / LIMITS.evidenceCharacters
    const event = { event: 'large', evidence: 'e'.repeat(LIMITS.evidenceCharacters) }
    for (let count = 0; count <= fitting; count++) appendEvent(sql, 1 as UnixMs, event)
    const pageAfter = (seq: number) => pageOf(readEvents(sql, seq, LIMITS.eventsPerPage), LIMITS.eventsPerPage)
    expect(pageAfter(before).next).toBe(before + fitting)
    expect(pageAfter(before + fitting)).toMatchObject({ events: [{ seq: before + fitting + 1 }], next: null })
  })
})
