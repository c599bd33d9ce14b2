import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { times } from '../../checks/long.ts'
import { seedOr } from '../../checks/seed.ts'
import { Random } from './random.ts'
import { isGood } from './simulated-cluster.ts'
import { SimulatedNetwork } from './simulated-network.ts'

interface Case {
  readonly seed: number
  readonly clusters: 4 | 7
  readonly byzantine: number
  readonly loss: number
  readonly events: number
}

const cases: fc.Arbitrary<Case> = fc
  .record({
    seed: fc.nat(),
    clusters: fc.constantFrom<4 | 7>(4, 7),
    faulty: fc.nat({ max: 2 }),
    loss: fc.constantFrom(0, 0.1, 0.3),
    events: fc.integer({ min: 50, max: 900 }),
  })
  .map(({ faulty, ...rest }) => ({ ...rest, byzantine: Math.min(faulty, (rest.clusters - 1) / 3) }))

function run({ seed, clusters, byzantine, loss, events }: Case): SimulatedNetwork {
  const network = new SimulatedNetwork(new Random(seed), { clusters, byzantine, loss })
  for (let event = 0; event < events; event += 1) {
    network.disturb()
    expect(network.decisions.size, 'two blocks decided').toBeLessThanOrEqual(1)
  }
  return network
}

test('[NW3 GU7] agreement, validity and termination hold with lost and reordered messages, new masters and f Byzantine clusters', {
  timeout: 60_000,
}, async () => {
  const seen = { switches: 0, equivocations: 0, rounds: 0, decidedBefore: 0 }
  await fc.assert(
    fc.property(cases, (drawn) => {
      const network = run(drawn)
      seen.decidedBefore += network.decisions.size
      expect(network.heal(200), 'the height ends after healing').toBe(true)
      expect(network.decisions.size, 'agreement').toBe(1)
      const [block] = network.decisions
      expect(isGood(block!) && network.proposed.has(block!), 'validity').toBe(true)
      seen.switches += network.switches
      for (const { state, equivocationsSeen } of network.honest) {
        seen.equivocations += equivocationsSeen
        if (state.kind === 'decided' && state.round > 0) seen.rounds += 1
      }
    }),
    { seed: seedOr(1), numRuns: times(150, 60), endOnFailure: true },
  )
  // Runs in which nothing happened would prove nothing.
  expect(Math.min(...Object.values(seen)), JSON.stringify(seen)).toBeGreaterThan(0)
})

interface Seeds {
  readonly first: number
  readonly end: number
}

/** The first of these seeds in which two different blocks are decided. */
function findDisagreement(
  { first, end }: Seeds,
  options: ConstructorParameters<typeof SimulatedNetwork>[1],
): number | null {
  for (let seed = first; seed < end; seed += 1) {
    const network = new SimulatedNetwork(new Random(seed), options)
    for (let event = 0; event < 900; event += 1) network.disturb()
    if (network.decisions.size > 1) return seed
  }
  return null
}

test('[NW3] negative control: f + 1 Byzantine clusters break agreement', { timeout: 60_000 }, () => {
  // The seed is 89. The search starts shortly before it and continues in case other changes have moved it.
  const seeds = { first: times(0, 85), end: 500 }
  expect(findDisagreement(seeds, { clusters: 4, byzantine: 2, switches: false })).not.toBeNull()
})

test('[GU7] negative control: without the lock of the predecessor, agreement breaks; with it, agreement holds in the same runs', {
  timeout: 60_000,
}, () => {
  const options = { clusters: 4, byzantine: 1, loss: 0.1 }
  // The seed is 339. The search starts shortly before it and continues in case other changes have moved it.
  const first = times(0, 320)
  const broken = findDisagreement({ first, end: 1_000 }, { ...options, lockTravels: false })
  expect(broken).not.toBeNull()
  expect(findDisagreement({ first, end: broken! + 1 }, options)).toBeNull()
})
