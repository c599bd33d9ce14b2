import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { makeReceivables } from '../../../node-runtime/src/trial/local-network/load/receivables.ts'

type Line = { put: { key: string; value: string; ifVersion: number } }
const lines = makeReceivables()

test('the sample is that of the released versions', () => {
  expect(hash('sha256', `${lines.join('\n')}\n`)).toBe(
    '0dc7e6bd9257efa8a8293ce6ce7726cefe714b1b49a3f18e50bbc4b1c8494071',
  )
})

test('there are enough transactions for every fault to happen under load', () => {
  expect(lines.length).toBeGreaterThanOrEqual(6_000)
})

test('the lines of each receivable have consecutive versions, starting with its issue', () => {
  const versions = new Map<string, number>()
  const states = new Set<string>()
  for (const line of lines) {
    const { key, value, ifVersion } = (JSON.parse(line) as Line).put
    expect(ifVersion, key).toBe(versions.get(key) ?? 0)
    versions.set(key, ifVersion + 1)
    states.add((JSON.parse(value) as { status: string }).status)
  }
  expect([...states].sort()).toEqual(['issued', 'settled', 'transferred'])
})

test('the first and second line of a receivable are far apart, so that waiting for the first costs no time', () => {
  const seen = new Map<string, number>()
  let nearest = Number.POSITIVE_INFINITY
  for (const [position, line] of lines.entries()) {
    const { key } = (JSON.parse(line) as Line).put
    nearest = Math.min(nearest, position - (seen.get(key) ?? Number.NEGATIVE_INFINITY))
    seen.set(key, position)
  }
  expect(nearest).toBeGreaterThan(32)
})
