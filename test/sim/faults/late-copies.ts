/** Claims, reshapes and registry views arrive a second time, later, when the registry may have changed. */
import { FAITHFUL } from './edges.ts'
import type { Fault } from './stage.ts'

export const lateCopyFaults = {
  lateCopies: {
    weight: 0.1,
    strike: (stage, random) => {
      const lateness = random.between(0.2, 1)
      stage.world.setEdgeAdversity({ ...FAITHFUL, lateness })
      stage.during(random.between(1_000, 5_000), () => stage.world.setEdgeAdversity(FAITHFUL))
      return `${(100 * lateness).toFixed(0)} % of claims, reshapes and views arrive again later`
    },
  },
} satisfies Record<string, Fault>
