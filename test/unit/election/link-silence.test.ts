import { TIMING_PRESETS, type TimingPreset } from '@baton/shared/formats/genesis/genesis'
import { linkSilenceMs } from '@baton/shared/formats/genesis/waits'
import { expect, test } from 'vitest'
import { GENESIS } from '../../support/samples/fixed-network.ts'

function limitWith(...presets: TimingPreset[]): number {
  const cluster = GENESIS.clusters[0]!
  const clusters = presets.map((preset) => ({ ...cluster, policy: { ...cluster.policy, ...TIMING_PRESETS[preset] } }))
  return linkSilenceMs({ clusters })
}

test('[EL1] a link may be silent for twice the longest masterTtl of the network, and at least 3 s', () => {
  expect([limitWith('lan'), limitWith('metro'), limitWith('lan', 'wan', 'metro')]).toEqual([3_000, 4_000, 10_000])
})
