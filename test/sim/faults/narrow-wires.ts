/** The wire between the sites becomes narrow, and a client writes large records at once. Only seeds with this fault have a wire, and flow control. */
import type { Fault } from './stage.ts'

export const WIDE_MBIT = 1_000

export const narrowWireFaults = {
  narrowBurst: {
    weight: 0.3,
    strike: (stage, random) => {
      const { world } = stage
      const { wire } = world
      if (wire === null) return null
      const records = 1 + random.integer(8)
      wire.mbit = random.pick([2, 10, 50])
      for (let n = 0; n < records; n++) world.submit(random.pick(stage.hosts).node, `large${n}`, 'v'.repeat(20_000))
      stage.during(random.between(500, 4_000), () => wire.widen(WIDE_MBIT))
      return `${records} records over ${wire.mbit} Mbit/s`
    },
  },
} satisfies Record<string, Fault>
