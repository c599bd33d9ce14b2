import { ALERTS } from '@baton/shared/insight/alerts'
import { expect, test } from 'vitest'
import { healthOf } from '../../../node-runtime/src/daemon/status/health.ts'
import { C1B } from '../../support/samples/fixed-network.ts'
import { testNode } from '../../support/test-node.ts'

test('a message has exactly one handler: a second is refused, and a missing one is named', () => {
  const node = testNode()
  expect(node.unhandled()).toContain('arbiter')
  node.onPeer('arbiter', () => {})
  expect(node.unhandled()).not.toContain('arbiter')
  expect(() => node.onPeer('arbiter', () => {})).toThrow('two features have registered arbiter')
})

test('a link waits only for a handler that returns a promise', () => {
  const node = testNode()
  const results: unknown[] = [7, Promise.resolve()]
  node.onPeer('arbiter', () => results.shift())
  const deliver = () => node.deliver(C1B, { t: 'arbiter', message: '' })
  expect([deliver(), deliver()]).toEqual([undefined, expect.any(Promise)])
})

test('a field of the status has one reader', () => {
  expect(() => testNode().status('stuck', () => [])).toThrow('two features have registered stuck')
})

test('the alert of a feature reaches /health as its row says', () => {
  const node = testNode({ state: () => ({}) })
  node.alert('disk-fills', () => 'little space')
  node.alert('no-standby', () => 'alone')
  node.alert('revoked', () => null)
  expect(healthOf(node.alerts.reasons())).toEqual({
    healthy: false,
    reasons: [{ code: 'no-standby', why: 'alone' }],
    warnings: [{ code: 'disk-fills', why: 'little space' }],
  })
})

test('[HI1] stuck background work keeps no master from going home, and pages only if it may lock a client out', () => {
  const stuck = Object.values(ALERTS).filter(({ effect }) => effect !== undefined)
  expect(stuck).toHaveLength(14)
  for (const row of stuck) {
    const notify = row === ALERTS['reload-stuck'] ? 'page' : 'warn'
    expect(row).toMatchObject({ health: 'warning', notify, blocksHome: false })
  }
})
