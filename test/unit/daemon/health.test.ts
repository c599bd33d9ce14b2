import type { Instant, UnixMs } from '@baton/shared/base/ids'
import { expect, test } from 'vitest'
import { type HealthPorts, healthOf, reasonsOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { NO_ALERTS } from '../../support/samples/no-alerts.ts'
import { settledWorld } from '../../support/world/settled.ts'

const [host] = settledWorld().hosts.values()

/** A node without any problem. */
const WELL: HealthPorts = {
  state: host!.state,
  links: { isHeard: () => true },
  now: host!.clock.now() as Instant,
  wallNow: 0 as UnixMs,
  patienceMs: 500,
  authorityConnected: true,
  authorityRefuses: null,
  revoked: null,
  majority: null,
  ...NO_ALERTS,
}

function codes(authorityConnected: boolean, majorityUp: boolean | null) {
  const majority = majorityUp === null ? null : { up: majorityUp, why: 'c1-n3 cannot be reached' }
  const said = reasonsOf({ ...WELL, authorityConnected, majority })
  return said.filter(({ code }) => code === 'authority-down' || code === 'no-majority')
}

test('[MJ1] the effect of a lost control plane depends on the kind of arbiter', () => {
  expect(codes(true, null)).toEqual([])
  expect(codes(false, null)).toMatchObject([
    { code: 'authority-down', why: expect.stringContaining('a failover has to wait') },
  ])
  expect(codes(false, true)).toMatchObject([
    { code: 'authority-down', why: expect.stringContaining('continue without it') },
  ])
  expect(codes(true, false)).toMatchObject([
    { code: 'no-majority', why: expect.stringContaining('a failover has to wait') },
  ])
  expect(codes(true, true)).toEqual([])
})

test('a disk that fills up and a wrong clock are only warnings: a load balancer keeps sending requests', () => {
  const warnings = [
    { code: 'disk-fills', why: 'the disk' },
    { code: 'clock-off', why: 'the clock' },
  ] as const
  expect(healthOf(warnings)).toEqual({ healthy: true, reasons: [], warnings })
  const stalled = { code: 'stalled', why: 'x' } as const
  expect(healthOf([...warnings, stalled])).toEqual({ healthy: false, reasons: [stalled], warnings })
})

test('[ID8] a revoked node says that it is revoked, not that the control plane is away', () => {
  const said = reasonsOf({ ...WELL, authorityConnected: false, revoked: 'host stolen' })
  expect(said).toMatchObject([{ code: 'revoked', why: expect.stringContaining('revoked: host stolen') }])
  expect(healthOf(said).healthy).toBe(false)
})

test('before the first grant, the loss of the control plane is not called harmless', () => {
  const { state } = WELL
  const unled = { ...state, election: { ...state.election, own: null } }
  expect(reasonsOf({ ...WELL, state: unled, authorityConnected: false })).toContainEqual({
    code: 'authority-down',
    why: 'the control plane is out of reach: without it no node can become master',
  })
})

test('a node that the control plane refuses names the reason of the refusal', () => {
  const said = reasonsOf({ ...WELL, authorityConnected: false, authorityRefuses: 'its clock is wrong' })
  expect(said).toMatchObject([
    { code: 'authority-down', why: expect.stringContaining('its clock is wrong'), cause: 'refused' },
  ])
})

test('while the chain has stalled, no reason says that it continues, and a load balancer keeps sending requests', () => {
  const chainAlert = 'no block since noon'
  const said = reasonsOf({ ...WELL, chainAlert })
  expect(healthOf(said)).toEqual({ healthy: true, reasons: [], warnings: [{ code: 'chain-stands', why: chainAlert }] })
  const lost = { authorityConnected: false, majority: { up: false, why: 'c1-n3 cannot be reached' } }
  for (const { why } of reasonsOf({ ...WELL, ...lost, chainAlert })) expect(why).not.toContain('the chain continues')
})

test('[RG10] a pause that a colleague has forgotten is shown until it ends, as a warning, with its name and the command that ends it', () => {
  const { state } = WELL
  const pause = { by: 'Ann', why: 'firewall', until: Date.parse('2026-12-22T21:45:00Z') as UnixMs }
  const paused = { ...state, election: { ...state.election, view: { ...state.election.view!, pause } } }
  const at = (wallNow: number) => healthOf(reasonsOf({ ...WELL, state: paused, wallNow: wallNow as UnixMs }))
  const why = expect.stringMatching(
    /^Ann has paused switches \(firewall\).* until 2026-12-22T21:45:00.000Z.* baton resume c1$/,
  )
  expect(at(pause.until - 1)).toMatchObject({ healthy: true, warnings: [{ code: 'paused', why }] })
  expect(at(pause.until).warnings).toEqual([])
})

test.each([
  ['it has no log of its cluster yet', 0, 'log-lost'],
  ['its data is a backup of 2026-01-01', 9, 'log-lost'],
  ["block 5 differs from this node's chain", 9, undefined],
])('[DG4] only an empty or restored log counts as lost: %s', (resync, index, cause) => {
  const { log, guard } = WELL.state
  const state = { ...WELL.state, log: { ...log, resync }, guard: { ...guard, last: { ...guard.last, index } } } as never
  expect(reasonsOf({ ...WELL, state }).find(({ code }) => code === 'resync')!.cause).toBe(cause)
})
