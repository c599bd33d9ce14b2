import { runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { LIMITS } from '@baton/shared/base/limits'
import { type ActiveAlert, alertOf } from '@baton/shared/core/mastership/registry/alerts'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import { type AlertMessage, signAlert } from '@baton/shared/formats/alert'
import type { DiagnosisSummary } from '@baton/shared/formats/diagnosis-summary'
import { afterEach, expect, test, vi } from 'vitest'
import type { Backstop } from '../../worker/src/adapters/backstop.ts'
import { writeMeta } from '../../worker/src/adapters/meta.ts'
import { durableSql } from '../../worker/src/adapters/sql.ts'
import { type Env, readConfig } from '../../worker/src/env.ts'
import { Usage } from '../../worker/src/metrics/usage.ts'
import { AlertPost } from '../../worker/src/objects/authority/operators/alert-post.ts'
import { LastingAlerts } from '../../worker/src/objects/authority/operators/lasting-alerts.ts'
import { ClusterAuthority } from '../../worker/src/objects/cluster-authority.ts'
import { CLUSTERS, NETWORK, testBindings } from './network.ts'
import { act } from './operator-client.ts'
import { threeNodes } from './test-node.ts'

const SECRET = 'a secret of sixteen or more'
const clusters = CLUSTERS[Symbol.iterator]()

afterEach(() => void vi.restoreAllMocks())

interface Post {
  readonly post: AlertPost
  readonly taken: { readonly body: string; readonly signature: string }[]
  readonly wakes: number[]
  readonly waiting: () => number
  now: number
  diagnose: () => Promise<DiagnosisSummary>
}

/** Runs `work` with the alerts of a cluster's own database. The receiver answers first with `statuses`, then accepts everything. */
async function withPost(statuses: readonly number[], work: (post: Post) => Promise<void>): Promise<void> {
  const cluster = clusters.next().value!
  await threeNodes(cluster)
  await act(cluster, 'pause', { forMs: 60_000, why: 'an event to speak of' })
  const answers = [...statuses]
  await runInDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`), async (_, state) => {
    const sql = durableSql(state.storage, new Usage())
    const taken: Post['taken'] = []
    const wakes: number[] = []
    vi.spyOn(globalThis, 'fetch').mockImplementation(async (_url, init) => {
      const headers = init?.headers as Record<string, string>
      taken.push({ body: String(init?.body), signature: headers['x-baton-signature']! })
      const status = answers.shift() ?? 200
      if (status === 0) throw new Error('no route')
      return new Response('', { status })
    })
    const post: Post = {
      taken,
      wakes,
      now: 10_000,
      diagnose: () => Promise.reject(new Error('the directory is away')),
      waiting: () => sql.all<{ count: number }>('SELECT count(*) AS count FROM alerts')[0]!.count,
      post: new AlertPost({
        sql,
        network: NETWORK,
        cluster,
        webhook: { url: 'https://alerts.test/hook', secret: SECRET },
        backstop: { wakeAt: (at: number) => void wakes.push(at) } as unknown as Backstop,
        now: () => post.now,
        diagnose: () => post.diagnose(),
      }),
    }
    await work(post)
  })
}

test('[DG2] an alert has the diagnosis of the directory, and leaves without one that does not come', async () => {
  await withPost([], async (post) => {
    post.diagnose = async () => {
      const answer = await env.NETWORK_DIRECTORY.getByName(NETWORK).diagnosis()
      return answer.ok ? answer.value : Promise.reject(answer)
    }
    post.post.enter(1, 'cluster-frozen')
    await post.post.deliver()
    post.diagnose = () => new Promise(() => {})
    post.post.enter(1, 'cluster-frozen')
    await post.post.deliver()
    const [first, second] = post.taken.map(({ body }) => JSON.parse(body) as AlertMessage)
    expect(first!.diagnosis).toMatchObject({ cause: 'no-master', text: expect.stringContaining('has no master') })
    expect([second!.code, second!.diagnosis]).toEqual(['cluster-frozen', undefined])
  })
})

const FROZEN = { event: 'frozen', who: 'ann', why: 'a test', code: null, evidence: null } as unknown as RegistryEvent

test('[RG11] an alert is posted with its event and a signature, and other events are not posted', async () => {
  await withPost([], async ({ post, taken, waiting }) => {
    post.enter(1, alertOf({ ...FROZEN, event: 'paused' }))
    expect(waiting()).toBe(0)
    post.enter(2, alertOf(FROZEN))
    await post.deliver()
    expect(waiting()).toBe(0)
    expect(taken).toHaveLength(1)
    const message = JSON.parse(taken[0]!.body) as AlertMessage
    expect(message).toMatchObject({ format: 'baton-alert/1', network: NETWORK, node: null, code: 'cluster-frozen' })
    expect(message.id).toMatch(/\/2$/)
    expect(taken[0]!.signature).toBe(await signAlert(SECRET, taken[0]!.body))
  })
})

test('[HI1] a post to a failing receiver is repeated by the alarm, and is an alert itself until the receiver is back', async () => {
  const always = Array.from({ length: LIMITS.alertAttempts }, (_, attempt) => (attempt % 2 === 0 ? 500 : 0))
  await withPost(always, async (stage) => {
    stage.post.enter(1, alertOf(FROZEN))
    await stage.post.deliver()
    expect(stage.taken).toHaveLength(1)
    // One alarm in case this instance ends during the attempt, and one for the next attempt.
    expect(stage.wakes).toEqual([stage.now + LIMITS.alertAttemptMs, stage.now + 1_000])
    await stage.post.deliver()
    expect(stage.taken).toHaveLength(1)
    for (let attempt = 2; attempt <= LIMITS.alertAttempts; attempt += 1) {
      stage.now = stage.wakes.at(-1)!
      await stage.post.deliver()
      expect(stage.taken).toHaveLength(attempt)
    }
    expect(stage.post.stuck()).toMatchObject([{ code: 'webhook-stuck' }])
    stage.now = stage.wakes.at(-1)!
    await stage.post.deliver()
    expect([stage.waiting(), stage.post.stuck()]).toEqual([0, []])
    expect(new Set(stage.taken.map(({ body }) => body)).size).toBe(1)
  })
})

test('after its last attempt, a post gives way to a newer one', async () => {
  await withPost(Array(2 * LIMITS.alertAttempts).fill(500), async (stage) => {
    for (const seq of [1, 2]) stage.post.enter(seq, alertOf(FROZEN))
    for (let attempt = 1; attempt <= LIMITS.alertAttempts; attempt += 1) {
      await stage.post.deliver()
      stage.now = stage.wakes.at(-1)!
    }
    expect(stage.waiting()).toBe(1)
  })
})

test('[RG11] an alarm that fires while an alert is being posted sets another alarm, in case this instance ends', async () => {
  await withPost([], async (stage) => {
    stage.post.enter(1, alertOf(FROZEN))
    const underWay = stage.post.deliver()
    stage.now += LIMITS.alertAttemptMs
    await stage.post.deliver()
    expect(stage.wakes).toEqual([stage.now, stage.now + LIMITS.alertAttemptMs])
    await underWay
    expect(stage.taken).toHaveLength(1)
  })
})

test('the queue is limited: the oldest alerts are dropped', async () => {
  await withPost([], async ({ post, waiting }) => {
    for (let seq = 1; seq <= LIMITS.alertsWaiting + 5; seq += 1) post.enter(seq, alertOf(FROZEN))
    expect(waiting()).toBe(LIMITS.alertsWaiting)
  })
})

test('a webhook without a secret, or with an invalid address, is a configuration error', async () => {
  const bindings = (await testBindings()) as unknown as Env
  const hook = { ALERT_WEBHOOK: 'https://alerts.test/hook', ALERT_WEBHOOK_SECRET: SECRET }
  expect(await readConfig({ ...bindings, ...hook })).toMatchObject({
    ok: true,
    config: { webhook: { url: hook.ALERT_WEBHOOK, secret: SECRET } },
  })
  expect(await readConfig(bindings)).toMatchObject({ ok: true, config: { webhook: null } })
  for (const wrong of [
    { ...hook, ALERT_WEBHOOK_SECRET: 'short' },
    { ...hook, ALERT_WEBHOOK: 'alerts.test' },
  ]) {
    expect(await readConfig({ ...bindings, ...wrong })).toMatchObject({ ok: false, error: { code: 'CONFIG_INVALID' } })
  }
  // `wrangler dev` drops a secret that is not listed there.
  expect(await readConfig({ ...bindings, ALERT_WEBHOOK: hook.ALERT_WEBHOOK })).toMatchObject({
    error: { remedy: expect.stringContaining('`required`') },
  })
})

test('[HI1] a state that lasts is raised once, also by the next instance of the object, and a short one is not', async () => {
  const cluster = clusters.next().value!
  await threeNodes(cluster)
  await runInDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`), (_, { storage }) => {
    const [usage, wakes, raised] = [new Usage(), [] as number[], [] as string[]]
    const [sql, world] = [durableSql(storage, usage), { now: 0, active: [] as ActiveAlert[] }]
    const instance = () =>
      new LastingAlerts({
        sql,
        backstop: { wakeAt: (at) => void wakes.push(at) },
        now: () => world.now,
        active: () => world.active,
        raise: ({ code }) => void raised.push(code),
      })
    const after = (ms: number, ...codes: ActiveAlert['code'][]) => {
      Object.assign(world, { now: world.now + ms, active: codes.map((code) => ({ code, why: '' })) })
      instance().look()
      return raised.splice(0)
    }
    const long = LIMITS.stuckAfterMs
    expect([after(0, 'no-failover'), after(long - 1, 'no-failover'), after(1)]).toEqual([[], [], []])
    expect(wakes).toContain(long)
    expect([after(0, 'no-failover'), after(long, 'no-failover')]).toEqual([[], ['no-failover']])
    const written = usage.rowsWritten
    expect(after(long, 'no-failover')).toEqual([])
    expect(usage.rowsWritten).toBe(written)
    expect(after(0, 'directory-stuck')).toEqual(['directory-stuck'])
    instance().raised('cluster-frozen')
    expect([after(0, 'cluster-frozen'), after(long, 'cluster-frozen')]).toEqual([[], []])
  })
})

test('[HI1] directory-stuck reaches the webhook', async () => {
  const cluster = clusters.next().value!
  await threeNodes(cluster)
  await runInDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${cluster}`), async (_, state) => {
    const posted: AlertMessage[] = []
    vi.spyOn(globalThis, 'fetch').mockImplementation(async (_url, init) => {
      posted.push(JSON.parse(String(init?.body)))
      return new Response('')
    })
    const hook = { ALERT_WEBHOOK: 'https://alerts.test/hook', ALERT_WEBHOOK_SECRET: SECRET }
    const object = new ClusterAuthority(state, { ...env, ...hook } as Env)
    await vi.waitFor(async () => expect(await object.status(cluster)).toMatchObject({ ok: true }))
    writeMeta(durableSql(state.storage, new Usage()), 'directory-fails-since', String(Date.now() - LIMITS.stuckAfterMs))
    await object.alarm()
    await vi.waitFor(() => expect(posted).toMatchObject([{ code: 'directory-stuck', cluster, raised: true }]), 10_000)
  })
})
