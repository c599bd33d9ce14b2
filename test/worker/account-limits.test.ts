/** The database of a real object fails with the words that Cloudflare uses for an exceeded limit. */
import { runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { ClusterId } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { CLOSE } from '../../worker/src/objects/authority/sessions/sockets.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { threeNodes } from './test-node.ts'

const [C1, C2, C3] = CLUSTERS

function run(cluster: ClusterId, sql: string): Promise<void> {
  const authority = env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`)
  return runInDurableObject(authority, (_object, { storage }) => void storage.sql.exec(sql))
}

function refuseWrites(cluster: ClusterId, message: string): Promise<void> {
  const raise = `SELECT RAISE(ABORT, '${message.replaceAll("'", "''")}')`
  return run(cluster, `CREATE TRIGGER over_limit BEFORE INSERT ON events BEGIN ${raise}; END`)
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
