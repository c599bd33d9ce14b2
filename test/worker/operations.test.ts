import type { ClusterId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { describe, expect, test } from 'vitest'
import { CLUSTERS } from './network.ts'
import { act, eventsOf, view } from './operator-client.ts'
import { TestNode, threeNodes } from './test-node.ts'

const clusters = CLUSTERS[Symbol.iterator]()
const fresh = () => clusters.next().value!

async function statusOf(cluster: ClusterId): Promise<unknown> {
  return (await view(cluster)).json()
}

describe('acts', () => {
  test('[RG9] a forced switch: the order bars the master, the standby takes over, and `clear` lifts the bar; the log has every step', async () => {
    const [a, b] = await threeNodes(fresh())
    const ordered = await act(a.cluster, 'order', { id: 'o-1', node: a.node, why: 'wrong results' })
    expect(ordered.status).toBe(200)
    expect(await ordered.json()).toMatchObject({
      ok: true,
      dryRun: false,
      state: { bars: [a.node], quarantine: [{ node: a.node, cause: 'operator', why: 'wrong results' }] },
      events: [{ event: 'ordered' }],
    })
    await b.seeState((state) => state.orders.length === 1)
    expect(await b.claim({ kind: 'ordered', order: 'o-1' })).toMatchObject({ ok: true, state: { master: b.node } })
    const repeated = await act(a.cluster, 'order', { id: 'o-1', node: a.node })
    expect(await repeated.json()).toMatchObject({ ok: true, events: [{ event: 'operator-repeated' }] })
    expect((await act(a.cluster, 'clear', { node: a.node })).status).toBe(200)
    await b.seeState((state) => state.bars.length === 0 && state.quarantine?.length === 0)
    const kinds = (await eventsOf(a.cluster)).map(({ event }) => event)
    expect(kinds.slice(-4)).toEqual(['ordered', 'granted', 'operator-repeated', 'bar-lifted'])
    const [event] = (await eventsOf(a.cluster)).filter((each) => each.event === 'ordered')
    expect(event).toMatchObject({
      who: 'ann the owner',
      why: 'wrong results',
      evidence: { kind: 'operator', action: { act: 'order', id: 'o-1' }, role: 'owner', token: 'token-of-owner' },
    })
  })

  test('[RG9] a master that was disconnected gets the order with its next session, because the order is on disk', async () => {
    const [a, b] = await threeNodes(fresh())
    await act(a.cluster, 'pause', { forMs: 60_000 })
    a.disconnect()
    await b.take('sessionClosed')
    await act(a.cluster, 'order', { id: 'o-1', node: a.node })
    const welcome = await a.connect()
    expect(welcome.state).toMatchObject({ orders: [{ id: 'o-1', node: a.node }], bars: [a.node] })
    // A report based on an older version is answered with the state again.
    expect((await a.report()).version).toBe(welcome.state?.version)
  })

  test('[EL8] a switchover at a time in the past is refused, with the time of both clocks; a few seconds are allowed', async () => {
    const [a] = await threeNodes(fresh())
    const clock = Date.now()
    const late = await act(a.cluster, 'switchover', { id: 's-1', at: clock - 60_000, clock })
    const { error, message } = await late.json<{ error: string; message: string }>()
    expect([late.status, error]).toEqual([400, 'BAD_REQUEST'])
    expect(message).toContain(`${new Date(clock - 60_000).toISOString()}, has passed: the clock of the arbiter says `)
    expect(message).toContain(`that of the operator ${new Date(clock).toISOString()}`)
    expect(await (await act(a.cluster, 'switchover', { id: 's-1', at: clock - 1_000 })).json()).toMatchObject({
      ok: true,
    })
  })

  test('[EL8] a planned switchover: all nodes learn of it, the named standby claims, and no node is quarantined', async () => {
    const [a, b] = await threeNodes(fresh())
    const asked = await act(a.cluster, 'switchover', { id: 's-1', to: b.node })
    expect(await asked.json()).toMatchObject({ ok: true, state: { switchover: { to: b.node, due: true } } })
    await b.seeState((state) => state.switchover?.due === true)
    await a.report()
    const claimed = await b.claim({ kind: 'planned', switchover: 's-1' })
    expect(claimed).toMatchObject({ ok: true, state: { master: b.node, bars: [], switchover: null } })
    expect((await eventsOf(a.cluster)).slice(-2).map(({ event }) => event)).toEqual(['granted', 'switchover-done'])
  })

  test('[EL9] the master asks for a planned switchover in its session, and the events say why', async () => {
    const [a, b] = await threeNodes(fresh())
    const why = `${a.cluster} fails back to site y`
    const home = { t: 'switchover', token: a.known, id: 'h-1', to: b.node, why } as const
    expect(await b.ask(home)).toMatchObject({ ok: false, code: 'NOT_CURRENT_MASTER' })
    expect(await a.ask(home)).toMatchObject({ ok: true, state: { master: a.node, switchover: { to: b.node, why } } })
    await b.seeState((state) => state.switchover?.due === true)
    expect(await b.claim({ kind: 'planned', switchover: 'h-1' })).toMatchObject({ ok: true, state: { master: b.node } })
    expect((await eventsOf(a.cluster)).slice(-3)).toMatchObject([
      { event: 'switchover-due', who: a.node, why },
      { event: 'granted', why: `planned by ${a.node}: ${why}` },
      { event: 'switchover-done', who: a.node, why },
    ])
  })

  test('[EL8] an impossible operation gets status 409 with the reason and the state; an unknown object gets 404', async () => {
    const [a, , c] = await threeNodes(fresh())
    const outside = await act(a.cluster, 'switchover', { id: 's-1', to: c.node })
    expect(outside.status).toBe(409)
    const why = `${c.node} is not in the sync set: the master picks a new standby while the present one is stopped. Ask baton can-stop there first`
    expect(await outside.json()).toMatchObject({ error: 'NOT_ELECTABLE', message: why, state: { master: a.node } })
    expect((await act(a.cluster, 'clear', { node: 'c1-zz' })).status).toBe(200)
    expect((await act(a.cluster, 'order', { id: 'o-9', node: 'c1-zz' })).status).toBe(404)
    const stale = await act(a.cluster, 'order', { id: 'o-9', node: a.node, against: 1 })
    expect(stale.status).toBe(409)
    expect(await stale.json()).toMatchObject({ error: 'STALE_VERSION' })
  })

  test('[RG10] a pause delays an election until it ends', async () => {
    const [a, b] = await threeNodes(fresh())
    await act(a.cluster, 'pause', { forMs: 60_000, why: 'firewall work' })
    await b.seeState((state) => state.pause !== null)
    a.disconnect()
    await b.take('sessionClosed')
    const held = await b.claim({ kind: 'refused' })
    expect(held).toMatchObject({ ok: false, code: 'PAUSED', why: expect.stringContaining('firewall work') })
    await act(a.cluster, 'resume')
    await b.seeState((state) => state.pause === null)
    expect(await b.claim({ kind: 'refused' })).toMatchObject({ ok: true, state: { master: b.node } })
  })

  test('a dry run reports the result and changes nothing, not even the log', async () => {
    const [a] = await threeNodes(fresh())
    const before = await statusOf(a.cluster)
    const events = (await eventsOf(a.cluster)).length
    const answer = await act(a.cluster, 'order', { id: 'o-1', node: a.node, dryRun: true })
    expect(await answer.json()).toMatchObject({
      dryRun: true,
      state: { bars: [a.node] },
      events: [{ event: 'ordered' }],
    })
    expect((await act(a.cluster, 'end-recovery', { dryRun: true })).status).toBe(200)
    expect(await statusOf(a.cluster)).toMatchObject({ state: (before as { state: object }).state })
    expect(await eventsOf(a.cluster)).toHaveLength(events)
  })

  test('[RG8] a registry without a master is frozen and restored through the same routes, with an answer', async () => {
    const cluster = fresh()
    const frozen = await act(cluster, 'freeze')
    expect(await frozen.json()).toMatchObject({ ok: true, state: null, events: [{ event: 'frozen' }] })
    await TestNode.online(cluster, 'b')
    expect((await act(cluster, 'fence', { nodes: [] })).status).toBe(200)
    expect((await act(cluster, 'pause', { forMs: 1 })).status).toBe(409)
  })

  test('a body that does not fit the schema is refused before it reaches the registry', async () => {
    const cluster = fresh()
    for (const [name, body] of [
      ['order', { id: 'o-1' }],
      ['pause', { forMs: -1 }],
      ['pause', { forMs: LIMITS.pauseMs + 1 }],
      ['freeze', { why: ' ' }],
      ['freeze', { why: 'x'.repeat(LIMITS.operatorTextCharacters + 1) }],
      ['clear', { node: 'NO NAME' }],
    ] as const) {
      const answer = await act(cluster, name, body)
      expect(answer.status, JSON.stringify(body)).toBe(400)
      expect(await answer.json()).toMatchObject({ error: 'BAD_REQUEST' })
    }
  })
})
