import { runDurableObjectAlarm, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, test } from 'vitest'
import { Backstop } from '../../worker/src/adapters/backstop.ts'
import { durableSql } from '../../worker/src/adapters/sql.ts'
import { Usage, type UsageCounts } from '../../worker/src/metrics/usage.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { bearer, operatorToken } from './operator-client.ts'
import { clusterUrl, get, ORIGIN, threeNodes } from './test-node.ts'

const [C1, C2, C3] = CLUSTERS
const authorityOf = (cluster: ClusterId) => env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
const directory = () => env.NETWORK_DIRECTORY.getByName(NETWORK)

async function usageOf(cluster: ClusterId): Promise<UsageCounts> {
  const usage = await authorityOf(cluster).usage(cluster)
  if (!usage.ok) throw new Error(usage.why)
  return usage.value
}

async function directoryUsage(): Promise<UsageCounts> {
  const usage = await directory().usage()
  if (!usage.ok) throw new Error(usage.why)
  return usage.value
}

test('rows are counted as the platform counts them, including alarms among the written ones', async () => {
  await runInDurableObject(authorityOf(C3), (_object, { storage }) => {
    const usage = new Usage()
    const sql = durableSql(storage, usage)
    sql.run('CREATE TABLE counted (id INTEGER PRIMARY KEY, value TEXT)')
    const before = usage.counts
    for (const value of ['a', 'b', 'c']) sql.run('INSERT INTO counted (value) VALUES (?)', value)
    expect(sql.all('SELECT value FROM counted')).toHaveLength(3)
    sql.run('UPDATE counted SET value = ? WHERE id > 1', 'd')
    expect(usage.rowsWritten - before.rowsWritten).toBe(5)
    expect(usage.rowsRead - before.rowsRead).toBeGreaterThanOrEqual(3)
    const backstop = new Backstop(storage, usage)
    backstop.wakeAt(Date.now() + 60_000)
    backstop.wakeAt(Date.now() + 70_000)
    expect(usage.rowsWritten - before.rowsWritten).toBe(6)
  })
})

test('[RG3] a report costs one frame, but no request and no row; the log length is written once a minute', async () => {
  const [, b] = await threeNodes(C1)
  await b.report()
  let durableIndex = 0
  const twentyReports = async () => {
    const before = await usageOf(C1)
    for (let count = 0; count < 20; count += 1) await b.report({ durableIndex: ++durableIndex as never })
    const after = await usageOf(C1)
    const [messages, requests] = [after.messages - before.messages, after.requests - before.requests]
    return { messages, requests, rows: after.rowsWritten - before.rowsWritten <= 1 ? 'at most one' : 'more' }
  }
  // The reading itself is a request, and the row is the alarm that will write the log lengths. The grant is still being
  // broadcast for a while, which can only add to the count.
  await expect.poll(twentyReports).toEqual({ messages: 20, requests: 1, rows: 'at most one' })
  expect(LIMITS.reportWriteMs).toBe(60_000)
  const { requests } = await usageOf(C1)
  await runDurableObjectAlarm(authorityOf(C1))
  expect((await usageOf(C1)).requests - requests).toBe(2)
})

test('[NW2, ID8] a poll is one call of the directory while nothing has changed', async () => {
  const [a] = await threeNodes(C2)
  const poll = async () => {
    a.inbox = []
    a.send({ t: 'getMasters' })
    await a.take('masters')
  }
  const callsOfFive = async () => {
    const before = await directoryUsage()
    for (let count = 0; count < 5; count += 1) await poll()
    return (await directoryUsage()).requests - before.requests
  }
  // The reading itself is one call. The grants above are still being broadcast for a while, which can only add to the count.
  await expect.poll(callsOfFive, { timeout: 15_000 }).toBe(5 + 1)
})

test('the counters of a cluster and of the directory are available to viewers in the text format of Prometheus', async () => {
  const headers = bearer(await operatorToken(C1, 'viewer'))
  for (const [url, labels] of [
    [clusterUrl(C1, '/metrics'), `network="${NETWORK}",cluster="${C1}"`],
    [`${ORIGIN}/v1/networks/${NETWORK}/metrics`, `network="${NETWORK}"`],
  ] as const) {
    expect((await get(url)).status).toBe(401)
    const text = await (await get(url, { headers })).text()
    expect(text).toContain('# TYPE baton_edge_requests_total counter\n')
    for (const name of ['requests', 'messages', 'rows_read', 'rows_written']) {
      expect(text).toMatch(new RegExp(`^baton_edge_${name}_total\\{${labels}\\} \\d+$`, 'm'))
    }
  }
})
