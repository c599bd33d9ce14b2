import type { Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { watchSilence } from '../../../node-runtime/src/platform/sockets/silent-socket.ts'

const SILENT_MS = 4_000

test('sockets are pinged at common moments, and none counts as silent before its limit', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const pingedAt = new Set<number>()
  const silences: number[] = []
  for (let sockets = 0; sockets < 30; sockets++) {
    const since = performance.now()
    watchSilence({ bytesRead: 0 } as Socket, {
      silentMs: SILENT_MS,
      ping: () => pingedAt.add(performance.now()),
      onSilent: () => silences.push(performance.now() - since),
    })
    vi.advanceTimersByTime(37)
  }
  vi.advanceTimersByTime(2 * SILENT_MS)
  expect(pingedAt.size).toBeLessThanOrEqual(5)
  expect(silences).toHaveLength(30)
  expect(Math.min(...silences)).toBeGreaterThanOrEqual(SILENT_MS)
  expect(Math.max(...silences)).toBeLessThanOrEqual(Math.ceil((7 * SILENT_MS) / 6))
})
