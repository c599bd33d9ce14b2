/** The database of a real object fails with the words that Cloudflare uses for an exceeded limit. */
import { runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { expect, test, vi } from 'vitest'
import { CLOSE } from '../../worker/src/objects/authority/sessions/sockets.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { stopClock } from './stopped-clock.ts'
import { threeNodes } from './test-node.ts'

const [C1, C2, C3, C4] = CLUSTERS

function run(cluster: ClusterId, sql: string): Promise<void> {
  const authority = env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
  return runInDurableObject(authority, (_object, { storage }) => void storage.sql.exec(sql))
}

function refuseWrites(cluster: ClusterId, message: string, on = 'events'): Promise<void> {
  const raise = `SELECT RAISE(ABORT, '${message.replaceAll("'", "''")}')`
  return run(cluster, `CREATE TRIGGER over_limit BEFORE INSERT ON ${on} BEGIN ${raise}; END`)
}

test.each<[string, ClusterId, RegExp]>([
  ['Exceeded allowed rows written in Durable Objects free tier.', C1, /free plan .*rows written.* Workers Paid$/],
  ["Exceeded the account's spending cap for Durable Objects.", C2, /has reached its spending limit/],
])('[CP5] a session and a request learn of "%s", and change nothing', async (exception, cluster, why) => {
  const [master, standby, third] = await threeNodes(cluster)
  const syncSet = [master.node, standby.node, third.node]
  const reshape = await master.signedReshape(syncSet)
  await refuseWrites(cluster, exception)

  master.send({ t: 'reshape', request: 100, reshape })
  expect(await master.take('refused')).toMatchObject({ code: 'UNREACHABLE', why: expect.stringMatching(why) })
  await expect.poll(() => master.closed?.code).toBe(CLOSE.refused)
  const answer = await master.post('reshapes', reshape)
  expect(answer.status).toBe(503)
  expect(await answer.json()).toMatchObject({ error: 'UNREACHABLE', message: expect.stringMatching(why) })

  await run(cluster, 'DROP TRIGGER over_limit')
  expect((await master.connect()).state?.syncSet).toHaveLength(2)
  expect(await master.reshape(syncSet)).toMatchObject({ ok: true })
})

test('[CP5] any other exception stays an internal error', async () => {
  const [master, standby, third] = await threeNodes(C3)
  const reshape = await master.signedReshape([master.node, standby.node, third.node])
  await refuseWrites(C3, 'Exceeded something else')
  expect(await (await master.post('reshapes', reshape)).json()).toMatchObject({ error: 'INTERNAL' })
})

test('[RG14] a quiet authority finds that its disk is full, and gives no session until it can write', async () => {
  stopClock()
  const [master, standby] = await threeNodes(C4)
  await refuseWrites(C4, 'SQLITE_FULL', "meta WHEN NEW.key = 'probed-at'")
  vi.mocked(Date.now).mockReturnValue(Date.now() + LIMITS.probeEveryMs)
  standby.send({ t: 'getMasters' })
  const refusal = { code: 'UNREACHABLE', why: expect.stringContaining('cannot store a decision') }
  expect(await standby.take('refused')).toMatchObject(refusal)
  await standby.open()
  await standby.hello()
  expect(await standby.take('refused')).toMatchObject(refusal)
  await run(C4, 'DROP TRIGGER over_limit')
  expect((await standby.connect()).state?.master).toBe(master.node)
})
