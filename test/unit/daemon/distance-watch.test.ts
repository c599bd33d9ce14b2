import type { Instant } from '@baton/shared/base/ids'
import { TIMING_PRESETS, type TimingPreset } from '@baton/shared/formats/genesis/genesis'
import type { LinkedPeer } from '@baton/shared/wire/peer-links'
import { expect, test } from 'vitest'
import { DistanceWatch } from '../../../node-runtime/src/daemon/status/distance-watch.ts'

/** @param links round trips by node; the first letter of its name is its site */
function watch(preset: TimingPreset, links: Record<string, number | null>, planeMs = 30, needsControlPlane = true) {
  let now = 0
  const distances = new DistanceWatch({
    timing: () => TIMING_PRESETS[preset],
    links: {
      open: () => Object.keys(links).map((node) => ({ node, certificate: { site: node[0] } }) as LinkedPeer),
      roundTripMs: (node) => links[node] ?? null,
    },
    control: { roundTripMs: planeMs },
    needsControlPlane,
    now: () => now as Instant,
  })
  const alertAfter = (ms: number) => {
    distances.alert()
    now += ms
    return distances.alert()
  }
  return { distances, alertAfter }
}

test('[EL1] the slowest link of each site counts, and one that is not measured yet does not', () => {
  const { distances } = watch('lan', { y1: 30.04, y2: 31.26, x1: 0.2, z1: null })
  const sites = [
    { site: 'x', ms: 0.2 },
    { site: 'y', ms: 31.3 },
  ]
  expect(distances.roundTrips()).toEqual({ sites, controlPlaneMs: 30 })
})

test.each([
  ['fast', 4, null],
  ['fast', 32, /The preset lan fits$/],
  ['lan', 32, null],
  ['metro', 82, null],
  ['lan', 82, /^the round trip to site y takes 82 ms, but the timings allow 50 ms: .* The preset metro fits$/],
  ['lan', 200, /The preset wan fits$/],
  ['wan', 300, /No preset allows for that$/],
] as const)('[EL1] with %s and a round trip of %i ms, the warning is %s', (preset, ms, warning) => {
  expect(watch(preset, { y1: ms }, ms).alertAfter(60_000)).toEqual(warning && expect.stringMatching(warning))
})

test('[EL1] a far control plane counts only where it is the arbiter', () => {
  expect(watch('lan', { y1: 1 }, 200).alertAfter(60_000)).toMatch(/control plane takes 200 ms.* metro fits$/)
  expect(watch('lan', { y1: 1 }, 200, false).alertAfter(60_000)).toBeNull()
})

test('[EL1] slow answers for some seconds raise no warning, and a warning ends with its cause', () => {
  const links = { y1: 900 }
  const { alertAfter } = watch('lan', links)
  expect(alertAfter(10_000)).toBeNull()
  expect(alertAfter(10_000)).not.toBeNull()
  links.y1 = 30
  expect(alertAfter(0)).toBeNull()
  links.y1 = 900
  expect(alertAfter(10_000)).toBeNull()
})
