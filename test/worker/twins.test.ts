import { evictDurableObject, runInDurableObject } from 'cloudflare:test'
import { env } from 'cloudflare:workers'
import { LIMITS } from '@baton/shared/base/limits'
import type { ProcessInstance } from '@baton/shared/formats/statements/session-proof'
import type { FromAuthority } from '@baton/shared/wire/control'
import { expect, test } from 'vitest'
import { authorityClock } from '../../worker/src/adapters/authority-clock.ts'
import { EventLog } from '../../worker/src/adapters/event-log.ts'
import { durableSql } from '../../worker/src/adapters/sql.ts'
import { Usage } from '../../worker/src/metrics/usage.ts'
import { Attempts } from '../../worker/src/objects/authority/sessions/attempts.ts'
import { CLOSE } from '../../worker/src/objects/authority/sessions/sockets.ts'
import { CLUSTERS, NETWORK } from './network.ts'
import { eventsOf } from './operator-client.ts'
import { TestNode } from './test-node.ts'

const [C1, C2, C3, C4, C5, C6] = CLUSTERS

const instance = (id: string): ProcessInstance => ({ id, place: `10.0.0.${id}:7000 on host-${id}` })

/** Two processes with the key of one node. The first has a session. */
async function twins(cluster: (typeof CLUSTERS)[number]): Promise<[TestNode, TestNode]> {
  const [first, second] = [await TestNode.make(cluster, 'a'), await TestNode.make(cluster, 'a')]
  await first.connect({ instance: instance('1') })
  return [first, second]
}

/** From now on, the node answers pings at once, as a running process does. Returns the places of its twins, in order. */
function running(node: TestNode): readonly string[] {
  const places: string[] = []
  node.socket?.addEventListener('message', ({ data }) => {
    const message = JSON.parse(data as string) as FromAuthority
    if (message.t !== 'twin') return
    places.push(message.place)
    node.send({ t: 'here', question: message.question })
  })
  return places
}

test('[ID9] a second process is refused while the first one answers; the first keeps its session and learns of it', async () => {
  const [first, second] = await twins(C1)
  const told = running(first)
  second.source = '192.0.2.7'
  for (let i = 0; i < LIMITS.attemptsPerSource + 2; i++) {
    await second.open()
    await second.hello({ instance: instance('2') })
    // The reason is given every time: the limit on attempts does not hide it.
    const refused = await second.take('refused')
    expect(refused.code).toBe('IDENTITY_IN_USE')
    expect(refused.why).toContain('runs at 10.0.0.1:7000 on host-1')
    await expect.poll(() => second.closed?.code).toBe(CLOSE.refused)
  }
  expect(new Set(told)).toEqual(new Set(['10.0.0.2:7000 on host-2, heard from 192.0.2.7']))
  expect(first.closed).toBeUndefined()
  expect((await first.report()).t).toBe('heard')
  const events = (await eventsOf(C1)).filter(({ event }) => event === 'session-refused')
  expect(events[0]).toMatchObject({ who: first.node, code: 'IDENTITY_IN_USE' })
  expect(events).toHaveLength(LIMITS.attemptsPerSource)
})

test('[ID9] a process that does not answer loses its place, and is refused when it comes back', async () => {
  const [first, second] = await twins(C2)
  await second.connect({ instance: instance('2') })
  await first.take('twin')
  await expect.poll(() => first.closed?.code).toBe(CLOSE.superseded)
  running(second)
  await first.open()
  await first.hello({ instance: instance('1') })
  expect(await first.take('refused')).toMatchObject({ code: 'IDENTITY_IN_USE' })
})

test('[ID9] a session that ends while it is being checked makes room at once', async () => {
  const [first, second] = await twins(C3)
  await second.open()
  await second.hello({ instance: instance('2') })
  await first.take('twin')
  first.disconnect()
  await second.take('welcome')
})

test('[ID9] a process that does not identify itself gets no session, and ends none', async () => {
  const [first, second] = await twins(C4)
  await second.open()
  await second.hello({ instance: undefined })
  expect(await second.take('refused')).toMatchObject({ code: 'CHALLENGE_INVALID' })
  expect((await first.report()).t).toBe('heard')
})

test('[ID9] the process behind a session is still known after the object has hibernated', async () => {
  const [first, second] = await twins(C5)
  await evictDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${C5}`))
  running(first)
  await second.open()
  await second.hello({ instance: instance('2') })
  expect(await second.take('refused')).toMatchObject({ code: 'IDENTITY_IN_USE' })
})

test('[ID9, RG11] such a refusal is an alert, and other refusals are not', async () => {
  await twins(C6)
  await runInDurableObject(env.CLUSTER_AUTHORITY.getByName(`${NETWORK}/${C6}`), (_, state) => {
    const sql = durableSql(state.storage, new Usage())
    const entered: (string | null)[] = []
    const alerts = { enter: (_seq: number, code: string | null) => void entered.push(code) }
    const attempts = new Attempts(sql, authorityClock(), new EventLog(sql, () => undefined), alerts)
    const refused = { event: 'session-refused', who: `${C6}-a`, why: 'a test', evidence: null } as const
    attempts.refused('192.0.2.7', { ...refused, code: 'IDENTITY_IN_USE' })
    attempts.refused('192.0.2.7', { ...refused, code: 'CHALLENGE_INVALID' })
    expect(entered).toEqual(['identity-in-use', null])
  })
})
