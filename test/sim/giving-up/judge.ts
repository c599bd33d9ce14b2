/**
 * RC5: every node is restored from a backup that is older than changes of the members and of policies, and the operators continue the chain. Then the
 * members, the directory and a client must know one history: that on the disk of a master.
 */
import type { ClusterId, Epoch, Generation, Hash, Height, Jws } from '@baton/shared/base/ids'
import { continuationsOf, type KnownMembers } from '@baton/shared/core/membership/known-members'
import { isGivenUp, isLeading, tipHeight } from '@baton/shared/core/node/state'
import { listUpTo, newestSet, presentIn } from '@baton/shared/formats/members/member-list'
import { describeWorld } from '../../support/world/checks.ts'
import type { Host } from '../../support/world/host.ts'
import { StoredProofs } from '../../support/world/node-members.ts'
import type { PlannedChange } from '../../support/world/plan.ts'
import { Random } from '../../support/world/random.ts'
import type { World } from '../../support/world/world.ts'
import type { Stage } from '../faults/stage.ts'
import type { Stuck } from '../run/liveness.ts'
import type { GivingUp } from './spec.ts'

const WITHIN_MS = 40_000
const LOOK_MS = 250

export function giveUpAndJudge(stage: Stage, seed: number, plan: GivingUp): Stuck | null {
  const { world } = stage
  for (const [cause, why] of demands(stage, new Random(seed * 16 + 12), plan)) {
    for (let ms = 0; ms < WITHIN_MS && why() !== null && !world.watch.hasVerdict; ms += LOOK_MS) world.run(LOOK_MS)
    if (world.watch.hasVerdict) return null
    const left = why()
    if (left !== null) return { cause, sentences: [`${cause}: ${left}`], world: describeWorld(world) }
  }
  return null
}

/** What must come true, and why it is not true yet. */
type Demand = readonly [cause: string, why: () => string | null]

function* demands(stage: Stage, random: Random, { kept, lost, later, away }: GivingUp): Generator<Demand> {
  const { world, hosts } = stage
  const client = new StoredProofs(listUpTo(world.members.furthest().chain.members, 0))
  const agree = (among: readonly Host[]): Demand => [
    'RC5 all know one history',
    () => disagreement(world, among, client),
  ]

  yield* changes(world, kept)
  world.run(3_000)
  yield agree(hosts)
  if (newestSet(client.known.longest).voters.length > 1) {
    const before = client.known
    client.offer(lieOfFounder())
    yield ['RC5 one member gives up nothing', () => (client.known === before ? null : 'the client believes c1')]
  }

  // The line of a rehearsal, which the node has stored before it had that block.
  const first = hosts[0]!
  first.feed({ kind: 'continued', continuations: [lieOfFounder().continuation] })
  world.run(LOOK_MS)
  yield ['RC5 a continuation from another block stops no node', () => (isGivenUp(first.state) ? first.node : null)]

  const backups = new Map<Host, Host['disk']>()
  // The others take no blocks from a member whose removal they know, so its backup is not the newest.
  const isRemoved = ({ cluster }: Host) => lost.some((one) => one.kind === 'ejected' && one.cluster === cluster)
  for (const host of hosts.toSorted((a, b) => Number(isRemoved(b)) - Number(isRemoved(a)))) {
    world.run(random.pick([0, 0, 400]))
    backups.set(host, Object.assign(host.disk.copy(), { resync: { needed: true, why: 'its data is a backup' } }))
  }
  yield* changes(world, lost)
  world.policies.sign('c1', { switchesPerHour: 3_000 })
  world.policies.tellEverybody('c1')
  world.run(3_000)
  yield agree(hosts)
  const givenUp = client.lines()

  const oldBlocks = new Map(hosts[0]!.disk.blocks)
  world.watch.givesUpBlocks()
  const restored = hosts.filter(({ cluster }) => cluster !== away)
  // A master that was only paused still leads when it returns.
  const isPaused = random.chance(0.5)
  for (const host of hosts) {
    if (isPaused && !restored.includes(host)) world.freeze(host.node)
    else world.kill(host.node)
  }
  for (const host of hosts) {
    const { proofs } = host
    if (!restored.includes(host)) world.members.lost.add(host)
    else host.putBack(backups.get(host)!)
    // Only the database was replaced.
    if (random.chance(0.5)) host.proofs = proofs
  }
  for (const { node } of restored) world.start(node)
  world.policies.tellEverybody('c1')
  world.run(2_000)
  // The log in a backup may have the decision of a block that its node had not executed yet.
  const height = Math.max(...restored.map(({ state }) => tipHeight(state)))
  stage.told('restoreAll', `the newest backup has block ${height}${away === null ? '' : `; ${away} stays away`}`)
  operateUntilRecovered(world, random, new Set(restored.map(({ cluster }) => cluster)))
  yield [
    'RC5 the chain continues',
    () => (tipHeight(world.members.furthest()) > height + 2 ? null : `not above ${height}`),
  ]
  yield* changes(world, later)
  yield agree(restored)

  const returning = hosts.filter((host) => !restored.includes(host))
  for (const { node } of returning) {
    if (isPaused) world.thaw(node)
    else world.start(node)
  }
  const goesOn = ({ state }: Host) => !isGivenUp(state) || isLeading(state) || state.election.role.kind === 'master'
  yield ['RC5 a node with the given-up chain is stopped', () => returning.find(goesOn)?.node ?? null]
  // As from a node that has not heard of the continuation.
  client.take(givenUp)
  const { proofs } = client.known
  yield [
    'RC5 a given-up change stays void',
    () =>
      proofs.length === world.members.furthest().chain.members.changes.length
        ? null
        : `the client has ${proofs.length} changes`,
  ]
  world.run(3_000)
  yield agree(restored)
  // It is above the newest backup if a log there had a proposal for the next block.
  const seen = continuationsOf(client.known)
  const isRight =
    seen.length === 1 && seen[0]!.height >= height && oldBlocks.get(seen[0]!.height)?.hash === seen[0]!.block
  yield ['RC5 a client sees the last block that is kept', () => (isRight ? null : `it has ${JSON.stringify(seen)}`)]
}

function* changes(world: World, planned: readonly PlannedChange[]): Generator<Demand> {
  for (const change of planned) {
    let why: string | null = JSON.stringify(change)
    world.members.change(change, () => {
      why = null
    })
    yield ['a change is made', () => why]
  }
}

/** What `baton recovery continue` does, for each cluster at its own pace. */
function operateUntilRecovered(world: World, random: Random, clusters: ReadonlySet<ClusterId>): void {
  for (const cluster of clusters) {
    const from = { channel: 'an operator', request: 1 }
    const authority = world.authorities.get(cluster)!
    const operator = { kind: 'operator', from, by: 'ops', why: 'all disks are lost' } as const
    const end = () => {
      if (world.masterOf(cluster) === null) world.after(LOOK_MS, end)
      else
        world.after(random.between(0, 2_000), () => authority.input({ ...operator, action: { act: 'end-recovery' } }))
    }
    const { node } = random.pick(world.nodesOf(cluster))
    // A late member finds a proposal that was made before its token.
    world.after(random.between(0, 3_000) * random.pick([1, 1, 5]), () => {
      authority.input({ ...operator, action: { act: 'allow-data-loss', node } })
      end()
    })
  }
}

/** The founder c1 says alone that the chain continues from its first block. If it has founded the network alone, its vote certifies that. */
function lieOfFounder() {
  const signers = [{ cluster: 'c1' as ClusterId, generation: 1 as Generation, epoch: 99 as Epoch }]
  const [block, next] = ['0'.repeat(64) as Hash, '1'.repeat(64) as Hash]
  return { line: 'a lie' as Jws, continuation: { height: 1 as Height, block, next, time: 0, signers } }
}

/** The client asks the directory meanwhile. */
function disagreement(world: World, among: readonly Host[], client: StoredProofs): string | null {
  const { chain } = world.members.furthest()
  const present = presentIn(newestSet(chain.members)).map(({ cluster }) => cluster)
  const hosts = among.filter(({ cluster }) => present.includes(cluster))
  const { directory } = world
  client.take(directory.proofs.lines())
  const truth = JSON.stringify([chain.members.changes, continuationsOf(client.known).map(({ next }) => next)])
  const differs = (known: KnownMembers) =>
    JSON.stringify([known.proven.changes, continuationsOf(known).map(({ next }) => next)]) !== truth ||
    known.longest.changes.length !== known.proven.changes.length
  if (differs(directory.proofs.known)) return 'the directory knows other changes'
  if (differs(client.known)) return 'the client knows other changes'
  if (newestSet(directory.state.members).hash !== newestSet(chain.members).hash) return 'the audit has other members'
  for (const host of hosts) {
    if (!host.alive || isGivenUp(host.state)) return `${host.node} is stopped`
    if (host.state.chain.tip.hash !== chain.tip.hash) return `${host.node} has another last block`
    if (differs(world.membership.of(host).proofs.known)) return `${host.node} knows other changes`
  }
  return null
}
