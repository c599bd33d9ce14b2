import { expect, test } from 'vitest'
import { Lateness } from '../../../node-runtime/src/platform/lateness.ts'
import { PROBE_MS } from '../../../node-runtime/src/platform/processor-wait.ts'

test('[FL1] a wait of the thread counts before its probe has run, and soon no more after it', () => {
  const lateness = new Lateness()
  expect(lateness.ms(5_000)).toBe(0)
  lateness.probe(5_000)
  expect(lateness.ms(5_000 + PROBE_MS)).toBe(0)
  expect(lateness.ms(5_300)).toBe(300)
  const counted: number[] = []
  for (let now = 5_300; now < 6_000; now += PROBE_MS) {
    lateness.probe(now)
    counted.push(lateness.ms(now))
  }
  expect([counted[0], counted[10], counted.at(-1)]).toEqual([300, 300, 0])
})

test('[FL5] an outage of a minute counts for less than two seconds after it', () => {
  const lateness = new Lateness()
  lateness.probe(0)
  for (let now = 60_000; now < 62_000; now += PROBE_MS) lateness.probe(now)
  expect(lateness.ms(62_000)).toBe(0)
})
