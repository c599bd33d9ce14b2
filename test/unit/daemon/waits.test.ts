/** RG2, RC3: what an operator reads about each wait after a restart, in the health of the node and from the arbiter. */

import type { ClusterId, Instant, UnixMs } from '@baton/shared/base/ids'
import { activeAlerts, alertOf } from '@baton/shared/core/mastership/registry/alerts'
import type { RegistryEvent } from '@baton/shared/core/mastership/registry/messages'
import { explain } from '@baton/shared/core/mastership/registry/operators/explain'
import { explainWait } from '@baton/shared/core/mastership/registry/operators/explain-wait'
import { explainCluster } from '@baton/shared/insight/explain-cluster'
import { switchesIn } from '@baton/shared/insight/switches'
import { reportSchema } from '@baton/shared/wire/control-schemas'
import { expect, test } from 'vitest'
import { reasonsOf, syncSetOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { waitOf } from '../../../node-runtime/src/daemon/status/wait.ts'
import { NO_ALERTS } from '../../support/samples/no-alerts.ts'
import type { WorldOptions } from '../../support/world/network.ts'
import type { WorldObserver } from '../../support/world/observer.ts'
import { killCluster, operate, recovers, recoveryEnds, worldToRecover } from '../../support/world/recovering.ts'
import type { World } from '../../support/world/world.ts'

const C1 = 'c1' as ClusterId

/** The event log of c1 in each world. */
const EVENTS = new WeakMap<World, readonly RegistryEvent[]>()

function recordedWorld(options: Partial<WorldOptions>): World {
  const log: RegistryEvent[] = []
  const ignore = () => undefined
  const observer: WorldObserver = {
    stepped: ignore,
    audited: ignore,
    stopped: ignore,
    registryStepped: ({ cluster }, _before, _input, { events }) => void (cluster === C1 && log.push(...events)),
  }
  const world = worldToRecover({ codec: false, observer, ...options })
  EVENTS.set(world, log)
  return world
}

/** All nodes of c1 stop, and the named ones start again. */
function restarted(
  nodes: readonly string[],
  options: Partial<WorldOptions> = {},
  before?: (world: World) => void,
): World {
  const world = recordedWorld(options)
  world.run(3_000)
  killCluster(world, 'c1')
  before?.(world)
  for (const node of nodes) world.start(node)
  world.run(1_500)
  return world
}

const withoutArbiter = (world: World) => world.cutEdge()

/** The problems of a node by their codes, beside those of its connection with the control plane. */
function health(world: World, node: string): Record<string, string> {
  const { state, clock } = world.host(node)
  const outside = { authorityConnected: true, authorityRefuses: null, revoked: null, majority: null, ...NO_ALERTS }
  const time = { now: clock.now() as Instant, wallNow: 0 as UnixMs, patienceMs: 500 }
  const reasons = reasonsOf({ state, links: { isHeard: () => true }, ...time, ...outside })
  return Object.fromEntries(reasons.map(({ code, why }) => [code, why]))
}

function told(world: World) {
  const { state, clock } = world.authorities.get(C1)!
  const context = { now: clock.now(), wallClock: clock.wall() as UnixMs }
  const explanation = explain(state, context)
  const alerts = activeAlerts(state, explanation, context).map(({ code }) => code)
  return { ...explanation, alerts, text: explanation.lines.join('\n') }
}

const eventsIn = (world: World) => EVENTS.get(world)!
const lastSwitch = (world: World) =>
  switchesIn(
    eventsIn(world)
      .map((event, seq) => ({ seq, at: seq, event }))
      .reverse() as never,
  )[0]

test('[RG2] without the arbiter, a follower names the node that it has not heard, and the master the logs that it lacks', () => {
  const world = restarted(['c1-n1', 'c1-n2'], {}, withoutArbiter)
  expect(health(world, 'c1-n2')).toEqual({
    restarted: expect.stringMatching(
      /until the arbiter, or c1-n3, has told it .* Start c1-n3, or bring the arbiter back/,
    ),
  })
  expect(health(world, 'c1-n1').returning).toMatch(/log of c1-n2, c1-n3\. .*holds up c1-n2.* Start c1-n3, or bring/)
  world.start('c1-n3')
  world.run(1_500)
  expect([health(world, 'c1-n2'), health(world, 'c1-n3')]).toEqual([{}, {}])
})

test('[RG2] a resumed master warns that it needs every node, names the ordinary node that holds it up, and shows no sync set of its own', () => {
  const world = restarted(['c1-n1', 'c1-n2', 'c1-n3'], {}, withoutArbiter)
  expect(health(world, 'c1-n1')).toEqual({ 'needs-every-node': expect.stringContaining('Stop none of them') })
  expect(syncSetOf(world.host('c1-n1').state)).toEqual([])
  world.kill('c1-n3')
  world.submit('c1-n1', 'key')
  world.run(1_500)
  expect(health(world, 'c1-n1')).toEqual({
    stalled: expect.stringMatching(/cannot vote without c1-n3\. Start c1-n3, or/),
  })
  world.mendEdge()
  expect(world.run(10_000, () => Object.keys(health(world, 'c1-n1')).length === 0)).toBe(true)
})

test('[RG2] the master of a signer names its standby, not the ordinary node, and one command, and so does the arbiter', () => {
  const world = restarted(['c1-n1'], { signs: true, clusters: 1 })
  const words = /log of c1-n2\.\sStart c1-n2.*on the host of (c1-n1|this master): baton cometbft confirm-fenced/s
  expect(health(world, 'c1-n1').returning).toMatch(words)
  expect(told(world).text).toMatch(words)
  expect(told(world).lines[0]).toMatch(/^NO: c1 does not vote now/)
  operate(world, 'c1', { act: 'fence', nodes: ['c1-n2' as never] })
  recovers(world, 'c1-n1')
  world.run(1_000)
  // SG10: the validator does not wait for the recovery of Baton's own chain.
  const { state, clock } = world.authorities.get(C1)!
  const engines = [
    { node: world.host('c1-n1').state.config.election.node, kind: 'cometbft', problem: null, chain: null },
  ] as const
  const context = { now: clock.now(), wallClock: clock.wall() as UnixMs }
  const { lines, alerts } = explainCluster(C1, state, context, engines, null, true)
  expect(world.host('c1-n1').state.recovery).not.toBeNull()
  expect([...lines, ...alerts.map(({ code }) => code), ...Object.keys(health(world, 'c1-n1'))].join()).not.toMatch(
    /recovering|baton recovery/,
  )
})

test('[RG2] a restarted standby whose claim is refused names its master, and is not counted on', () => {
  const world = restarted(['c1-n2'], { policy: { recovery: 'operator' } })
  const words = /master c1-n1\.\sStart c1-n1.*baton fence c1-n1.*baton recovery continue c1/s
  expect(health(world, 'c1-n2').restarted).toMatch(words)
  const { text, couldFailOver, switchover, alerts } = told(world)
  expect(text).toMatch(words)
  expect(text).toContain('c1-n2 could not take over: it has restarted')
  expect(text).not.toContain('cometbft')
  expect([couldFailOver, switchover.to, alerts]).toEqual([false, null, ['no-failover']])
})

test('[RC2] a recovery names the missing log and the block that ends it, and raises no alert of the control plane', () => {
  const world = recordedWorld({ heartbeatBlockMs: 2_500 })
  killCluster(world, 'c1')
  world.start('c1-n1')
  const host = recovers(world, 'c1-n1')
  expect(world.run(2_000, () => told(world).text.includes('with block'))).toBe(true)
  const last = Number(/with block (\d+)/.exec(told(world).text)![1])
  expect(health(world, 'c1-n1').recovering).toContain('votes that c1-n2 had logged. Start c1-n2')
  recoveryEnds(world, host)
  expect(host.state.chain.tip.height).toBe(last)
  expect(eventsIn(world).flatMap((event) => alertOf(event) ?? [])).toEqual([])
  expect(lastSwitch(world)).toMatchObject({ from: 'c1-n1', to: 'c1-n1', cause: 'restart-recovery', fallback: false })
})

test('[RC3] a fallback comes when it was announced, and is an alert and a mark in the list of switches', () => {
  const world = restarted(['c1-n2'], { clusters: 1, nodes: 2 })
  const host = recovers(world, 'c1-n2')
  world.run(500)
  expect(told(world).text).toMatch(/Otherwise, in \d s, the master goes on with the logs that it has/)
  const leftMs = waitOf(host.state, host.clock.now() as Instant)!.fallbackMs!
  expect(world.run(leftMs - 50, () => host.state.recovery === null)).toBe(false)
  recoveryEnds(world, host, 1_000)
  expect(eventsIn(world).flatMap((event) => alertOf(event) ?? [])).toEqual(['recovery-fallback'])
  expect(lastSwitch(world)).toMatchObject({ to: 'c1-n2', cause: 'restart-recovery', fallback: true })
})

test('[RG2] a routine restart leaves no problem and no alert, and is listed as what it is', () => {
  const world = restarted(['c1-n1', 'c1-n2', 'c1-n3'])
  expect(world.nodesOf('c1').map(({ node }) => health(world, node))).toEqual([{}, {}, {}])
  expect(told(world)).toMatchObject({ couldFailOver: true, alerts: [] })
  expect(lastSwitch(world)).toMatchObject({ epoch: 2, from: 'c1-n1', to: 'c1-n1', cause: 'own' })
})

test('[PV2] a report with a wait of a later version still counts', () => {
  const heard = { heardMasterMs: null, heardSyncSetMs: null }
  const report = {
    report: 1,
    token: { generation: 0, epoch: 1 },
    role: 'master',
    stalled: false,
    durableIndex: 1,
    height: 1,
    policy: 0,
    ...heard,
  }
  const waits = { kind: 'logs', on: ['c1-n2'], away: [], arbiter: true, recovery: 'signer' }
  expect(reportSchema.parse({ ...report, waits })).toEqual({ ...report, waits })
  expect(reportSchema.parse({ ...report, waits: { ...waits, kind: 'new' } })).toEqual(report)
})

test('[RC3] a fallback that nothing can forestall is announced without an alternative', () => {
  const wait = { kind: 'recovery', on: [], away: [], arbiter: true, recovery: 'automatic', isNeeded: true } as const
  expect(explainWait({ ...wait, fallbackMs: 5_000 }, 'c1-n3', C1).ends).toEqual([expect.stringMatching(/^In 5 s, /)])
})
