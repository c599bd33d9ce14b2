/** Disks that are lost or put back without warning. The oracle of copies says what must survive. */
import { renameSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Copy, findCopies, hasBlock, isDropping, reachOf, span } from './copies.ts'
import type { Host } from './host.ts'
import { backup, CONFIG, dailyBackup, newDisk } from './host-operations.ts'
import type { OperationKind, Scene, Stage } from './kinds.ts'
import { cachedCall } from './ledger-operations.ts'
import { get, say, system, within } from './process.ts'
import type { Service } from './service.ts'
import { ReportedFork, Violation } from './violation.ts'
import type { World } from './world.ts'

/** From a copy to the disaster. An archive gets two files in this time. */
const DAY_MS = 10_000
/** Longer than a node waits for its peers before it goes on alone. */
const HEAD_START_MS = 30_000
const FORK_REPORT_MS_MAX = 60_000

/** The order of starting, by the roles before the disaster. Empty: all at once. */
const ORDERS = ['', 'masters,others', 'others,masters']
const ORDERS_WITH_PLANE = [
  '',
  ...['masters,others', 'others,masters'].flatMap((order) =>
    [0, 1, 2].map((at) => order.split(',').toSpliced(at, 0, 'plane').join()),
  ),
]
const ALONE = { only: 'ledger', isAlone: true } as const

export const DISASTERS: Readonly<Record<string, OperationKind>> = {
  'restore-all': { ...ALONE, targets: [], variants: ORDERS, after: 'backup', lasts: true, stages: restoreAll },
  'lost-disk': { ...ALONE, targets: ['node'], lasts: true, stages: (scene) => [() => loseDisks(scene, () => null)] },
  'wrong-standby': { ...ALONE, targets: ['cluster'], after: 'module', stages: wrongStandby },
  snapshot: { ...ALONE, targets: ['node', 'cluster'], variants: ORDERS, stages: snapshots },
  'snapshot-all': { ...ALONE, targets: [], variants: [...ORDERS, 'others,copies'], stages: snapshots },
  'old-plane': { ...ALONE, targets: ['node'], variants: ORDERS_WITH_PLANE, stages: (scene) => losePlane(scene, true) },
  'empty-plane': {
    ...ALONE,
    targets: ['node'],
    variants: ORDERS_WITH_PLANE,
    stages: (scene) => losePlane(scene, false),
  },
}

/** Every disk is lost. A host without a backup starts empty. */
function restoreAll(scene: Scene): readonly Stage[] {
  const { world, hosts } = scene
  const first = hosts.some((host) => host.backup) ? [] : [backup(world, hosts[0]!)]
  return [...first, () => loseDisks(scene, (host) => host.backup)]
}

/** A standby computes a wrong result. Before the operator comes, its master is restored from a backup. */
function wrongStandby(scene: Scene): readonly Stage[] {
  const { world, cluster, clients } = scene
  const withRole = async (role: string) => (await world.resolve(`${cluster}/${role}`))[0]!
  const emptyCache = async () => {
    for (const action of ['charge', 'raise']) await clients!.call(action)
    await (await withRole('standby')).restart()
    await within(HEAD_START_MS, () => clients!.isServed())
  }
  const loseMaster = async () => {
    const master = await withRole('master')
    await backup(world, master)()
    await sleep(DAY_MS)
    await loseDisks({ ...scene, hosts: [master] }, (host) => host.backup)
  }
  return [emptyCache, ...cachedCall(scene), loseMaster]
}

/** The hosts boot from yesterday's snapshots. Archives and daily backups have gone on meanwhile. */
function snapshots(scene: Scene): readonly Stage[] {
  const { world, hosts } = scene
  const folderOf = (host: Host) => world.path(`snapshot-${host.name}`)
  const daily = hosts.filter((host) => host.dailyBackups.length > 0).map((host) => dailyBackup(world, host))
  const take = async () => {
    for (const host of hosts) {
      rmSync(folderOf(host), { recursive: true, force: true })
      host.whilePaused(() => system('cp', '-a', '--sparse=always', host.data, folderOf(host)))
      rmSync(`${folderOf(host)}/other-program`, { force: true })
    }
    await sleep(DAY_MS)
  }
  return [...daily, take, ...daily, () => loseDisks(scene, folderOf, hosts.length === world.hosts.length)]
}

/** The target is off for a day. Then a power cut takes the disk of the control plane. No node loses data, so every write must survive. */
function losePlane({ world, hosts, variant, clients }: Scene, hasBackup: boolean): readonly Stage[] {
  const [data, copy] = [world.path('control-plane/data'), world.path(`plane-${world.nextNumber()}`)]
  const lose = async () => {
    await hosts[0]!.powerOff()
    await sleep(DAY_MS)
    const groups = await inOrder(world, world.services, variant)
    await Promise.all(world.services.map((service) => service.powerOff()))
    rmSync(data, { recursive: true })
    if (hasBackup) renameSync(copy, data)
    for (const group of groups) {
      await Promise.all(group.map((service) => service.start()))
      const isPartial = world.controlPlane.runs && world.hosts.some(({ runs }) => runs) && group !== groups.at(-1)
      if (isPartial) await within(HEAD_START_MS, () => clients!.isServed())
    }
  }
  return [...(hasBackup ? [() => world.must('control-plane', 'backup', data, '--out', copy)] : []), lose]
}

/** @param mayFork no disk shows that it is old, so the first nodes cannot know of a copy that only a later node was told about */
async function loseDisks(scene: Scene, sourceOf: (host: Host) => string | null, mayFork = false): Promise<void> {
  const { world, hosts, variant, clients } = scene
  const [first = [], later = []] = await inOrder(world, hosts, variant)
  await Promise.all(hosts.map((host) => host.powerOff()))
  // The manual says to mount the archives first, and a new disk is not full.
  for (const fault of world.faults)
    if (fault.act !== 'fix-network' && fault.hosts.some((host) => hosts.includes(host))) world.undo(fault)
  for (const host of hosts) {
    newDisk(world, host)
    const source = sourceOf(host)
    if (source !== null) host.fillDisk(source)
    for (const file of world.modules) await world.mustOn(host, 'application', 'install', file, ...CONFIG)
  }
  const told = judgeLoss(scene)
  await Promise.all(first.map((host) => host.start()))
  if (later.length === 0) return
  await within(HEAD_START_MS, () => clients!.isServed())
  const known = told.filter((copy) => copy.hosts.some((host) => first.includes(host)))
  const reach = reachOf(known, [])
  const hasForked = mayFork && (await world.height()) > reach && hasBlock(told, reach + 1)
  await Promise.all(later.map((host) => host.start()))
  if (hasForked) await judgeFork(world, told, reach)
}

/** Excuses only what no surviving copy has. Returns the copies that Baton was told about. */
function judgeLoss({ world, clients }: Scene): readonly Copy[] {
  world.copies = findCopies(world)
  const told = world.copies.filter(({ hosts, blocks }) => hosts.length > 0 && blocks.size > 0)
  for (const { kind, place, blocks } of told) say(`  left: blocks ${span([...blocks.keys()])} in the ${kind} ${place}`)
  const reach = reachOf(told, world.unrepeatable)
  const kept = world.copies.filter((copy) => !isDropping(copy))
  for (let height = 1; height <= reach; height++) if (!hasBlock(kept, height)) world.lostBlocks.add(height)
  // New blocks take the heights above the last one that is left.
  const top = reachOf(told, [])
  world.unrepeatable = world.unrepeatable
    .filter(({ after }) => after < top)
    .map(({ after, latest }) => ({ after, latest: Math.min(latest, top) }))
  clients!.giveUpAbove(reach)
  return told
}

/** Baton cannot prevent this fork. It must report the fork, and keep the blocks above `common`. */
async function judgeFork(world: World, before: readonly Copy[], common: number): Promise<never> {
  for (const fault of world.faults) world.undo(fault)
  await Promise.all(world.services.map((service) => (service.isFrozen ? service.restart() : service.start())))
  const healths = () => Promise.all(world.hosts.map(({ api }) => get(`http://${api}/health`)))
  if (!(await within(FORK_REPORT_MS_MAX, async () => JSON.stringify(await healths()).includes('"cause":"fork"'))))
    throw new Violation('data', `the chain has forked after block ${common}, and no node reports a fork`)
  await sleep(DAY_MS)
  // A rotation may refuse, but must not delete the other side.
  for (const host of world.hosts) for (const _ of host.dailyBackups) await dailyBackup(world, host)().catch(() => null)
  const now = findCopies(world)
  const isKept = (height: number) =>
    before.some(
      ({ blocks }) => blocks.has(height) && now.some((copy) => copy.blocks.get(height) === blocks.get(height)),
    )
  const gone = before.flatMap(({ blocks }) => [...blocks.keys()]).filter((height) => height > common && !isKept(height))
  if (gone.length > 0) throw new Violation('data', `the blocks ${span(gone)} of one side of a fork are deleted`)
  throw new ReportedFork(`the chain has forked after block ${common}; Baton reports it, and both sides are kept`)
}

/** The groups that start one after the other. Call it while the masters still run. */
async function inOrder<T extends Service>(world: World, services: readonly T[], order: string): Promise<T[][]> {
  const masters: string[] = (await world.statuses()).filter(({ role }) => role === 'master').map(({ node }) => node)
  const copies = world.hosts
    .filter(({ series, settings }) => series ?? settings['archive.folder'])
    .map(({ name }) => name)
  const named = Object.entries({ masters, copies, plane: [world.controlPlane.name] })
  const groupOf = ({ name }: T) =>
    named.find(([group, names]) => order.includes(group) && names.includes(name))?.[0] ?? 'others'
  return order
    .split(',')
    .map((group) => services.filter((service) => group === '' || groupOf(service) === group))
    .filter((group) => group.length > 0)
}
