import { describe, expect, test } from 'vitest'
import { CLUSTERS, NETWORK } from './network.ts'
import { act, eventsOf, view } from './operator-client.ts'
import { threeNodes } from './test-node.ts'

const clusters = CLUSTERS[Symbol.iterator]()
const fresh = () => clusters.next().value!

describe('views for operators', () => {
  test('[RG2] the explanation says which node a failover would choose, and what is missing', async () => {
    const [a, b, c] = await threeNodes(fresh())
    await a.report()
    type Told = { couldFailOver: boolean; to: string; lines: string[]; alerts: { code: string }[] }
    const told = async () => (await view(a.cluster, '/explain')).json<Told>()
    await expect.poll(async () => (await told()).couldFailOver).toBe(true)
    const good = await told()
    expect(good).toMatchObject({ to: b.node, alerts: [] })
    expect(good.lines[0]).toMatch(`Yes: if ${a.node} dies, ${b.node} takes over at once`)
    b.disconnect()
    await c.take('sessionClosed')
    const bad = await told()
    expect(bad).toMatchObject({ couldFailOver: false, to: null, alerts: [{ code: 'no-failover' }] })
    // The master says nothing in this test, so it may already count as silent.
    expect(bad.lines[0]).toMatch(/^NO: .*c1-a.* take over/)
    expect(bad.lines.join(' ')).toContain(`${b.node} could not take over: it has no session with the arbiter`)
  })

  test('[RG11] a request that waits for events is answered at once with the next one', async () => {
    const [a] = await threeNodes(fresh())
    const last = (await eventsOf(a.cluster)).length
    const asked = performance.now()
    const next = view(a.cluster, `/events?after=${last}&wait=20`)
    await act(a.cluster, 'pause', { forMs: 60_000 })
    const page = await (await next).json<{ events: { event: { event: string } }[] }>()
    expect(page.events.map(({ event }) => event.event)).toEqual(['paused'])
    expect(performance.now() - asked).toBeLessThan(10_000)
    expect(await (await view(a.cluster, `/events?after=${last + 1}&wait=1`)).json()).toMatchObject({ events: [] })
    expect((await view(a.cluster, '/events?wait=3600')).status).toBe(400)
  })

  test('[RG11] the log can be read backwards from its end, and pages without `before` are as they were', async () => {
    const [a] = await threeNodes(fresh())
    type Page = { events: { seq: number }[]; next: number | null; previous?: number | null }
    const page = async (query: string) => (await view(a.cluster, `/events?${query}`)).json<Page>()
    const whole = await page('after=0')
    expect(whole).not.toHaveProperty('previous')
    const read: number[] = []
    for (let before: number | null = Number.MAX_SAFE_INTEGER; before !== null;) {
      const { events, previous } = await page(`before=${before}&limit=2`)
      read.unshift(...events.map(({ seq }) => seq))
      before = previous ?? null
    }
    expect(read.length).toBeGreaterThan(2)
    expect(read).toEqual(whole.events.map(({ seq }) => seq))
  })

  test('the metrics are in the text format of Prometheus, with a gauge for each alert', async () => {
    const [a, b] = await threeNodes(fresh())
    await act(a.cluster, 'evict', { id: 'e-1', node: b.node })
    const text = await (await view(a.cluster, '/metrics')).text()
    const labels = `network="${NETWORK}",cluster="${a.cluster}"`
    expect(text).toContain(`baton_cluster_epoch{${labels}} 1\n`)
    expect(text).toContain(`baton_cluster_barred_nodes{${labels}} 1\n`)
    expect(text).toContain(`baton_cluster_can_fail_over{${labels}} 0\n`)
    expect(text).toContain(`baton_alert{${labels},code="no-failover"} 1\n`)
    for (const line of text.trim().split('\n')) {
      expect(line).toMatch(/^(# (HELP|TYPE) baton_\w+ .+|baton_\w+\{[^}]*\} -?\d+(\.\d+)?)$/)
    }
  })
})
