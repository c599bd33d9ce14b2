import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { roundTimeIn } from '../../../node-runtime/src/daemon/engines/cometbft/round-time.ts'
import {
  estimatePeerHeight,
  Standstill,
  type Symptom,
} from '../../../node-runtime/src/daemon/engines/cometbft/standstill.ts'

const SDK = { firstMs: 10_000, growthMs: 1_500 }
const STEP_MS = 500
const HOUR_MS = 3_600_000

function watched(symptom: Symptom, time = SDK) {
  let now = 0
  const standstill = new Standstill(time, () => now)
  standstill.shows(symptom)
  /** Null when it is not so within an hour. */
  const msUntil = (isSo: () => unknown) => {
    for (const from = now; now - from < HOUR_MS; now += STEP_MS) if (isSo()) return now - from
    return null
  }
  return { standstill, msUntil }
}

test('[SG6] a round lasts as long as the timeouts of the folder say', () => {
  const home = mkdtempSync(join(tmpdir(), 'baton-home-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  expect(roundTimeIn(home)).toEqual(SDK)
  mkdirSync(join(home, 'config'))
  const timeouts = 'timeout_commit = "1m30s"\ntimeout_propose = "1.5s"\ntimeout_prevote_delta = "250ms"'
  writeFileSync(join(home, 'config/config.toml'), `[consensus]\n${timeouts}\n`)
  expect(roundTimeIn(home)).toEqual({ firstMs: 93_500, growthMs: 1_250 })
})

test('[SG6] a chain has stalled when a whole round has passed since the last request, and later rounds are longer', () => {
  const { standstill, msUntil } = watched('none')
  expect(msUntil(() => standstill.hasStalled)).toBe(10_000)
  standstill.asked(4)
  expect(msUntil(() => standstill.hasStalled)).toBe(16_000)
  expect(msUntil(() => standstill.takeRestart(true))).toBeNull()
  standstill.shows('busy')
  expect(standstill.hasStalled).toBe(false)
})

test.each([
  ['halted', [1, 2, 4, 8]],
  ['silent', [30, 60, 120, 240]],
  ['outrun', [30, 60, 120, 240]],
  ['busy', [60, 120, 240, 480, 600, 600]],
] as const)(
  '[SG6] a process that is %s starts again with a growing pause, until it has a new block',
  (symptom, seconds) => {
    const { standstill, msUntil } = watched(symptom)
    const next = () => msUntil(() => standstill.takeRestart(false))! / 1_000
    expect(seconds.map(next)).toEqual(seconds)
    standstill.newBlock()
    expect(next()).toBe(seconds[0])
  },
)

test.each(['busy', 'halted'] as const)(
  '[SG6] when all processes are %s, a standby gives up before its master',
  (symptom) => {
    const [standby, master] = [false, true].map((isMaster) => {
      const { standstill, msUntil } = watched(symptom)
      return msUntil(() => !standstill.isExcused(isMaster))!
    })
    expect(standby).toBe(symptom === 'busy' ? 30_000 : 0)
    expect(master).toBeGreaterThan(standby!)
  },
)

test('[SG6] a process that has hung is not ready before it has been well for a round', () => {
  const { standstill, msUntil } = watched('busy')
  msUntil(() => standstill.takeRestart(false))
  expect(standstill.isExcused(false)).toBe(false)
  standstill.shows('none')
  expect(msUntil(() => standstill.isTrusted())).toBe(10_000)
})

test('[SG4] a process that gets new blocks and stays behind is excused for one round only', () => {
  const { standstill, msUntil } = watched('outrun')
  const lacks = (blocks: number) => () => {
    standstill.newBlock()
    return !standstill.mayLack(blocks)
  }
  expect(msUntil(lacks(1))).toBeNull()
  expect(msUntil(lacks(2))).toBe(10_000)
  standstill.isTrusted()
  expect(msUntil(() => !standstill.mayLack(2))).toBe(1_000)
})

test('[SG4] a few peers that claim a far height do not count against a process with a fresh block', () => {
  const { standstill } = watched('none')
  const after = (ageMs: number) => estimatePeerHeight([9_000, 101, 100, 101, 9_000], standstill.isFresh(ageMs))
  expect([11_000, 20_000, -HOUR_MS].map(after)).toEqual([101, 9_000, 9_000])
  expect([estimatePeerHeight([100, 140], true), estimatePeerHeight([], true)]).toEqual([140, 0])
})

test('[SG6] a refused vote is a reason for a restart only until the process has got a signature', () => {
  const standstill = new Standstill({ firstMs: 10_000, growthMs: 0 }, () => 0)
  standstill.asked(0, 8)
  standstill.newBlock()
  expect([7, 8].map((decided) => standstill.lacksSignature(decided))).toEqual([true, false])
  standstill.asked(0, null)
  expect(standstill.lacksSignature(7)).toBe(false)
})
