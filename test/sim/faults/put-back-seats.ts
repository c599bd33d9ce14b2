/** MJ1: an arbiter node comes back with an older copy of its seat, or of all its disks. */
import type { Random } from '../../support/world/random.ts'
import { mayBeOld } from './old-disks.ts'
import { pickMajority } from './rivals.ts'
import type { Fault, Stage } from './stage.ts'

export const putBackSeatFaults = {
  seatPutBack: {
    weight: 0.4,
    strike: (stage, random) => putBack(stage, random, false),
  },
  memberPutBack: {
    weight: 0.2,
    strike: (stage, random) => putBack(stage, random, true),
  },
} satisfies Record<string, Fault>

function putBack(stage: Stage, random: Random, withLog: boolean): string | null {
  const { world } = stage
  const majority = pickMajority(stage, random)
  if (majority === null) return null
  const host = random.pick(world.nodesOf(majority.cluster))
  const [seat, disk] = [majority.seatOf(host), host.disk.copy()]
  const [afterMs, deadFor] = [random.between(5, random.pick([50, 3_000])), random.between(1, 300)]
  stage.soon(afterMs, () => {
    if (!stage.mayFail(host) || (withLog && !mayBeOld(stage, host))) return
    stage.kill(host, deadFor)
    // All disks of a host are of the same time.
    if (majority.putBackOne(host, seat) && withLog) host.putBack(disk)
  })
  return `${host.node}, to its current state, in ${Math.round(afterMs)} ms`
}
