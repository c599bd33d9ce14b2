import type { LogIndex } from '@baton/shared/base/ids'
import { unheldFor } from '@baton/shared/core/mastership/guard/held'
import { expect, test } from 'vitest'
import { A, B, type GuardBench, led } from './bench.ts'

/** The master has written two entries that its standby has not got yet. */
function sending(): { bench: GuardBench; acked: LogIndex } {
  const bench = led()
  const acked = bench.state(A).last.index
  for (const _ of [1, 2]) bench.step(A, { kind: 'append', entryKind: 'barrier', body: new Uint8Array() })
  return { bench, acked }
}

function isSuspectAfter(bench: GuardBench, ms: number): boolean {
  bench.wait(ms)
  bench.step(A, { kind: 'timer' })
  return bench.role(A).suspects.has(B)
}

test('[FL3 RG3] while an entry gets further, its standby is not suspected and its master is not stalled', () => {
  const { bench, acked } = sending()
  for (let reports = 0; reports < 10; reports++) {
    expect(isSuspectAfter(bench, 400)).toBe(false)
    bench.step(A, { kind: 'sending', peer: B, after: acked })
    expect(unheldFor(bench.state(A), bench.now)).toBe(0)
  }
  expect(isSuspectAfter(bench, 500)).toBe(true)
})

test('[FL3] a standby that reads later entries and acknowledges nothing is suspected in time', () => {
  const { bench, acked } = sending()
  bench.wait(400)
  bench.step(A, { kind: 'sending', peer: B, after: (acked + 1) as LogIndex })
  expect(isSuspectAfter(bench, 100)).toBe(true)
})

test('[RG4] the end of its link does not restart the wait for a silent standby', () => {
  const { bench } = sending()
  bench.wait(400)
  bench.unlink(A, B)
  expect(isSuspectAfter(bench, 100)).toBe(true)
})
