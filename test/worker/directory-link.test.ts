import { runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import type { UnixMs } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { failure, success } from '@baton/shared/base/result'
import type { Registry } from '@baton/shared/core/mastership/registry/types'
import { expect, test } from 'vitest'
import { durableSql } from '../../worker/src/adapters/sql.ts'
import { Usage } from '../../worker/src/metrics/usage.ts'
import { DirectoryLink } from '../../worker/src/objects/authority/network/directory-link.ts'
import type { Credentials } from '../../worker/src/objects/authority/registry/credentials.ts'
import type { DirectoryApi } from '../../worker/src/objects/directory-api.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { TestNode } from './test-node.ts'

test('[HI1] a grant that the directory does not take is an alert, also for the next instance of the object, until it is taken', async () => {
  const [cluster] = CLUSTERS
  await TestNode.online(cluster, 'a')
  await runInDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`), async (_, { storage }) => {
    const world = { now: 0, takes: false }
    const learn = async () => (world.takes ? success({}) : failure('INTERNAL', 'it is full'))
    const parts = {
      sql: durableSql(storage, new Usage()),
      directory: () => ({ learn }) as unknown as DirectoryApi,
      cluster: { cluster },
      clock: { wallNow: () => world.now as UnixMs },
    }
    const link = () => new DirectoryLink(parts, { of: async () => ({}) } as unknown as Credentials)
    const granted = { status: 'founded', nodes: new Map(), lastGrant: { generation: 9, epoch: 9 } }
    const alertsAfter = async (ms: number) => {
      world.now += ms
      await link().tell(() => granted as unknown as Registry)
      return link().stuck()
    }
    expect(await alertsAfter(0)).toEqual([])
    expect(await alertsAfter(LIMITS.stuckAfterMs)).toMatchObject([{ code: 'directory-stuck' }])
    world.takes = true
    expect(await alertsAfter(0)).toEqual([])
  })
})
