/** What the members of a network lose at once. Nothing limits these draws. */
import { Random } from '../../support/world/random.ts'

const STREAM = 1_018

/** `lost`: the host never returns. */
export type Fate = 'kept' | 'empty' | 'old' | 'lost'

export interface Loss {
  /** `backup`: a frozen copy, as old as the old disks. `spare`: an empty one, while the first still runs for a while. */
  readonly registry: 'kept' | 'empty' | 'backup' | 'spare'
  /** The fates of the master, its standby and the third node. */
  readonly disks: readonly [Fate, Fate, Fate]
  /** The place in `disks` of a node whose archive has all blocks. */
  readonly archive?: number
}

export interface Disaster {
  /** What happens in the struck clusters between the old copies and the loss. `removal`: the masters go on alone. */
  readonly histories: readonly ('nothing' | 'failover' | 'removal' | 'recovering' | 'recovery' | 'fallback')[]
  /** By cluster, from the first. The other clusters lose nothing. */
  readonly losses: readonly Loss[]
  /** The nodes that keep their disks restart too. */
  readonly isPowerCut: boolean
  readonly isDirectoryLost: boolean
  /** The longest delay of a start, and of the links of a node after its start. */
  readonly startMs: number
  readonly linksMs: number
}

/** Independent draws would rarely give these: one site fails, or all hosts boot from snapshots. */
const COMMON_FATES: readonly Loss['disks'][] = [
  ['empty', 'kept', 'kept'],
  ['old', 'old', 'old'],
]

export function drawDisaster(seed: number, clusters: number): Disaster {
  const random = new Random(seed * 1_024 + STREAM)
  const drawLoss = (): Loss => {
    const fate = () => random.pick(['kept', 'kept', 'empty', 'empty', 'old', 'old', 'lost'] as const)
    return {
      registry: random.pick(['kept', 'empty', 'empty', 'backup', 'spare'] as const),
      disks: random.chance(0.5) ? [fate(), fate(), fate()] : random.pick(COMMON_FATES),
      ...(random.chance(0.3) && { archive: random.pick([0, 1, 2, 2]) }),
    }
  }
  // One failed storage system treats all members alike.
  const common = random.chance(0.5) ? drawLoss() : null
  const struck = random.chance(0.6) ? clusters : 1 + random.integer(clusters)
  const earlier = random.pick([[], [], ['failover'], ['recovery'], ['fallback']] as const)
  return {
    histories: [...earlier, random.pick(['nothing', 'nothing', 'removal', 'removal', 'recovering'] as const)],
    losses: Array.from({ length: struck }, () => common ?? drawLoss()),
    isPowerCut: random.chance(0.5),
    isDirectoryLost: random.chance(0.5),
    startMs: random.pick([0, 1_000, 8_000]),
    linksMs: random.pick([0, 1_000, 4_000]),
  }
}
