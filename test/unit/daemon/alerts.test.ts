import type { NodeEvent } from '@baton/shared/core/node/io'
import type { AlertMessage } from '@baton/shared/formats/alert'
import { hasTrait } from '@baton/shared/insight/alerts'
import { describe, expect, test } from 'vitest'
import type { Node } from '../../../node-runtime/src/daemon/node.ts'
import { type Alerts, alertByEvents } from '../../../node-runtime/src/daemon/status/alerts.ts'
import { healthOf, type Reason } from '../../../node-runtime/src/daemon/status/health.ts'
import { createMetrics } from '../../../node-runtime/src/platform/metrics/metrics.ts'
import { testNode } from '../../support/test-node.ts'
import { settledWorld } from '../../support/world/settled.ts'

const QUARANTINED: Reason = { code: 'quarantined', why: 'barred from election by order o-1' }

const WELL = settledWorld().host('c1-n2').state

class Stage {
  now = 1_000
  reasons: readonly Reason[] = []
  state = WELL
  readonly posted: AlertMessage[] = []
  readonly logged: string[] = []
  readonly metrics = createMetrics('test')
  readonly node: Node
  readonly alerts: Alerts

  constructor() {
    const say = (fields: object) => void this.logged.push(String((fields as { event: string }).event))
    this.node = testNode({
      config: { genesis: { network: 'net' }, cluster: 'c1', node: 'c1-n1' },
      state: () => this.state,
      clock: { now: () => this.now, wallNow: () => this.now },
      metrics: this.metrics,
      log: { error: say, info: say },
    })
    this.alerts = this.node.alerts
    this.alerts.watchAll(() => this.reasons)
    alertByEvents(this.node)
    this.node.on('alert', (message) => this.posted.push(message))
  }

  look(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 1_000) this.alerts.look()
    this.alerts.look()
  }

  async gauge(code: string): Promise<string | undefined> {
    return new RegExp(`^baton_alert\\{code="${code}"\\} (\\d)$`, 'm').exec(await this.metrics.render())?.[1]
  }
}

describe('an alert', () => {
  test('[SG10] that is hidden is not raised by an event either', () => {
    const stage = new Stage()
    stage.alerts.hide((code) => hasTrait(code, 'of-ledger'))
    stage.alerts.raise({ code: 'recovery-fallback', why: '' })
    expect([stage.alerts.reasons(), stage.posted]).toEqual([[], []])
  })

  test('[RG9] is an event, a metric, a reason in /health and a message, once, until it ends', async () => {
    const stage = new Stage()
    stage.reasons = [QUARANTINED]
    expect(stage.alerts.reasons()).toEqual([QUARANTINED])
    stage.look(10_000)
    expect(stage.logged).toEqual(['alert-raised'])
    expect(await stage.gauge('quarantined')).toBe('1')
    const told = { format: 'baton-alert/1', network: 'net', cluster: 'c1', node: 'c1-n1', code: 'quarantined' }
    expect(stage.posted).toMatchObject([{ ...told, raised: true, why: QUARANTINED.why }])
    stage.reasons = []
    stage.look(1_000)
    expect(stage.logged).toEqual(['alert-raised', 'alert-ended'])
    expect(await stage.gauge('quarantined')).toBe('0')
    expect(stage.posted.map(({ raised }) => raised)).toEqual([true, false])
    expect(new Set(stage.posted.map(({ id }) => id)).size).toBe(2)
  })

  test('[RC3] is raised at once for a fallback, says what to check, and leaves the master to its load balancer', async () => {
    const stage = new Stage()
    stage.node.emit('event', {
      kind: 'recovery-fallback',
      token: { generation: 0, epoch: 2 },
      missing: ['c1-n2'],
    } as never)
    const why = expect.stringMatching(/log of c1-n2\. Check whether a disk/)
    expect(stage.posted).toMatchObject([{ code: 'recovery-fallback', raised: true, why }])
    stage.look(60_000)
    expect(await stage.gauge('recovery-fallback')).toBe('1')
    expect(healthOf(stage.alerts.reasons())).toMatchObject({ healthy: true, warnings: [{ code: 'recovery-fallback' }] })
  })

  test('is not raised for a pause, which an operator wanted, although /health shows it', () => {
    const stage = new Stage()
    stage.reasons = [{ code: 'paused', why: 'Ann has paused switches' }]
    stage.look(10_000)
    expect(stage.alerts.reasons()).toEqual(stage.reasons)
    expect(stage.posted).toEqual([])
  })

  test('is not raised for problems that last only a moment', () => {
    const stage = new Stage()
    for (let blip = 0; blip < 5; blip += 1) {
      stage.reasons = [{ code: 'authority-down', why: 'a reconnect' }]
      stage.look(2_000)
      stage.reasons = []
      stage.look(1_000)
    }
    expect(stage.posted).toEqual([])
  })

  const { guard, log, results, chain } = WELL
  const { token } = guard
  const { height, result } = chain.tip
  test.each([
    ['recovery-stuck', { kind: 'recovery-stuck', token, height, missing: [] }, { recovery: {} }],
    ['old-disk', { kind: 'log-outdated', token, why: 'x' }, { log: { ...log, resync: 'x' } }],
    [
      'old-disk',
      { kind: 'guard-cut-refused', peer: 'c1-n1' },
      { guard: { ...guard, role: { ...guard.role, contradicted: true } } },
    ],
    [
      'differs-from-network',
      { kind: 'differs-from-certificate', height, why: 'x' },
      { results: { ...results, differing: {} } },
    ],
    [
      'differs-from-master',
      { kind: 'differs-from-master', height, own: result },
      { guard: { ...guard, token: { ...token, epoch: 0 } } },
    ],
  ])('[HI6, RC4] %s is raised at once by %j, and lasts exactly as long as its cause', (code, event, cause) => {
    const stage = new Stage()
    stage.state = { ...WELL, ...cause } as typeof WELL
    stage.node.emit('event', event as NodeEvent)
    stage.node.emit('event', event as NodeEvent)
    expect(stage.posted).toMatchObject([{ code, raised: true }])
    stage.look(700_000)
    expect(stage.alerts.reasons()).toMatchObject([{ code }])
    stage.state = WELL
    expect(stage.alerts.reasons()).toEqual([])
    stage.look(0)
    expect(stage.posted.map(({ raised }) => raised)).toEqual([true, false])
  })

  test("[GU4] says when the result of this node differs from its master's, and what to do when it differs from the network's", () => {
    const stage = new Stage()
    stage.state = { ...WELL, results: { ...results, differing: { at: height, told: height } } }
    const [own, master] = ['a'.repeat(64), 'b'.repeat(64)] as never[]
    stage.node.emit('event', { kind: 'differs-from-master', height: 7 as never, own: own!, master: master! })
    stage.node.emit('event', {
      kind: 'differs-from-certificate',
      height: 8 as never,
      fault: 'result' as never,
      why: 'x',
    })
    expect(stage.alerts.reasons()).toMatchObject([
      { code: 'differs-from-master', why: expect.stringContaining('another result at height 7') },
      { code: 'differs-from-network', why: expect.stringContaining('baton rebuild') },
    ])
  })

  test('[HI6] about an occurrence ends after ten minutes', () => {
    const stage = new Stage()
    stage.alerts.raise({ code: 'signed-twice', why: 'a block proves it' })
    stage.now += 599_000
    stage.alerts.look()
    expect(stage.posted).toHaveLength(1)
    stage.now += 2_000
    stage.alerts.look()
    expect(stage.posted.map(({ raised }) => raised)).toEqual([true, false])
  })
})

test('problems are named in the order of the table, whichever feature has registered first', () => {
  const { node } = new Stage()
  node.alert('disk-fills', () => 'the disk')
  node.alert('clock-off', () => null)
  node.alert('no-standby', () => 'alone')
  expect(node.alerts.reasons()).toEqual([
    { code: 'no-standby', why: 'alone' },
    { code: 'disk-fills', why: 'the disk' },
  ])
})

test('[MB43] a node of a former member names only that, and the problems of its engine', () => {
  const { node } = new Stage()
  for (const code of ['disk-fills', 'former-member', 'engine-behind'] as const) node.alert(code, () => 'x')
  expect(node.alerts.reasons().map(({ code }) => code)).toEqual(['engine-behind', 'former-member'])
})

test('[DG2] a fault that is too short for an alert is reported when it repeats', () => {
  const stage = new Stage()
  for (let times = 0; times < 5; times++) {
    expect(stage.alerts.reasons()).toEqual([])
    stage.reasons = [{ code: 'stalled', why: 'it waits' }]
    stage.look(1_000)
    stage.reasons = []
    stage.look(30_000)
  }
  expect(stage.posted).toMatchObject([{ code: 'slow-node', why: expect.stringContaining('stalled 5 times') }])
  stage.look(600_000)
  expect(stage.alerts.reasons()).toEqual([])
})
