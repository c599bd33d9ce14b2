/** The alert for a process that keeps ending without an orderly stop. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { watchCrashes } from '../../../node-runtime/src/daemon/host/crashes.ts'
import { testNode } from '../../support/test-node.ts'

function host() {
  const dataFolder = mkdtempSync(join(tmpdir(), 'baton-crashes-'))
  onTestFinished(() => rmSync(dataFolder, { recursive: true, force: true }))
  const time = { now: 1e12 }
  const start = (afterMs = 12_000) => {
    time.now += afterMs
    const node = testNode({ config: { dataFolder }, clock: { wallNow: () => time.now } })
    return { stop: watchCrashes(node), alerts: () => node.alerts.reasons().map(({ code }) => code) }
  }
  return { dataFolder, time, start }
}

test('[DG2] the start after the fourth crash raises crash-loop, which ends when the first of them is ten minutes old', () => {
  const { time, start } = host()
  expect(Array.from({ length: 4 }, () => start().alerts()).flat()).toEqual([])
  const { alerts } = start()
  time.now += 600_000 - 3 * 12_000 - 1
  expect(alerts()).toEqual(['crash-loop'])
  time.now += 1
  expect(alerts()).toEqual([])
})

test('[DG2] an orderly stop is no crash, and forgets none', () => {
  const { start } = host()
  for (let count = 0; count < 5; count++) start().stop()
  for (let count = 0; count < 3; count++) start()
  start().stop()
  expect([start().alerts(), start().alerts()]).toEqual([[], ['crash-loop']])
})

test('[DG2] crashes that are far apart are no loop, also if the clock was set back between them', () => {
  for (const afterMs of [200_000, -200_000]) {
    const { start } = host()
    expect(Array.from({ length: 8 }, () => start(afterMs).alerts()).flat()).toEqual([])
  }
})

test('[DG2] a damaged or unwritable note of the crashes does not stop the node', () => {
  const { dataFolder, start } = host()
  writeFileSync(join(dataFolder, 'crashes.json'), '{"runs":tr')
  expect(Array.from({ length: 5 }, () => start().alerts()).flat()).toEqual(['crash-loop'])
  rmSync(dataFolder, { recursive: true })
  expect(start().alerts()).toEqual([])
})
