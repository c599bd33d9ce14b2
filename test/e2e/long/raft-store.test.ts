/** The unchanged Raft of etcd on Baton's log, under seeded faults for `BATON_RAFT_MINUTES`. A seed gives the faults, and not their timing. */
import { execFileSync } from 'node:child_process'
import { cpSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { waitFor } from '../../../node-runtime/src/trial/local-network/wait.ts'
import { seedOr } from '../../checks/seed.ts'
import { E2eNetwork } from '../../support/e2e/network.ts'
import { enginePid, takingPart } from '../../support/engines/guarded.ts'
import { MEMBERS, RaftStore } from '../../support/engines/raft-store.ts'
import { Random } from '../../support/world/random.ts'

const FAULTS_MS = Number(process.env.BATON_RAFT_MINUTES ?? 3) * 60_000
const BOUND_MS = 90_000

interface Scene {
  readonly network: E2eNetwork
  readonly store: RaftStore
  readonly random: Random
  /** The member that the fault hits, and its master. */
  readonly cluster: string
  readonly master: string
}

/** After each fault, the store must serve before any dead node is started. */
const FAULTS: Readonly<Record<string, (scene: Scene) => Promise<unknown>>> = {
  'a master is killed': ({ network, master }) => network.node(master).kill(),
  'a standby is killed': ({ network, cluster, master }) =>
    network.nodes.find(({ files }) => files.cluster === cluster && files.node !== master)!.kill(),
  'a program is killed': async ({ network, master }) => signal(enginePid(network, master), 'SIGKILL'),
  'both nodes of a member are killed': ({ network, cluster }) =>
    Promise.all(network.nodes.filter(({ files }) => files.cluster === cluster).map((node) => node.kill())),
  'two masters are killed at once': ({ network, cluster, random }) => {
    const other = random.pick(MEMBERS.filter((one) => one !== cluster))
    return killMasters(network, [cluster, other])
  },
  'the leader is killed, and then a member that has just voted': async ({ network, store: { wire } }) => {
    const masters = await Promise.all(MEMBERS.map((cluster) => takingPart(network, cluster)))
    wire.voter = null
    await network.node(masters[wire.leader.member - 1]!).kill()
    const voter = await waitFor('a vote', BOUND_MS, () => wire.voter ?? undefined, 1)
    await network.node(masters[voter - 1]!).kill()
  },
  'a master is frozen beside its running program': async (scene) => {
    scene.network.node(scene.master).freeze()
    await sleep(scene.random.between(0, 5_000))
    scene.network.node(scene.master).thaw()
  },
  'a master and its program are frozen, and wake up beside their successors': async (scene) => {
    scene.network.node(scene.master).freeze()
    await outlive(scene, true)
    scene.network.node(scene.master).thaw()
  },
  'a master is killed, and its program lives on': async (scene) => {
    await killOnlyBaton(scene)
    await outlive(scene, false)
  },
  'a master is killed, and its frozen program wakes up beside its successor': async (scene) => {
    signal(enginePid(scene.network, scene.master), 'SIGSTOP')
    await killOnlyBaton(scene)
    await outlive(scene, true)
  },
}

test('[WL1, WL2, WL6] under faults, Raft loses no acknowledged write, and no member votes twice in a term', {
  timeout: 2 * FAULTS_MS + 480_000,
}, async () => {
  const { network, store } = await loseAllMasters(false)
  const random = new Random(seedOr(1))
  const end = performance.now() + FAULTS_MS
  let [checked, faults] = [0, 0]
  let left: string[] = []
  // Each kind comes once before any comes again, and at least once in the shortest run.
  while (performance.now() < end || faults < Object.keys(FAULTS).length) {
    await heal(network)
    if (left.length === 0) left = Object.keys(FAULTS)
    const [fault] = left.splice(random.integer(left.length), 1) as [string]
    const cluster = random.pick(MEMBERS)
    console.log(`${++faults}: ${fault} (${cluster}), in term ${store.wire.leader.term}`)
    await FAULTS[fault]!({ network, store, random, cluster, master: await takingPart(network, cluster) })
    await store.serves()
    const { length } = store.acknowledged
    expect(await store.lost(checked), fault).toEqual([])
    expect([...store.wire.doubleVotes], fault).toEqual([])
    checked = length
  }
  await heal(network)
  expect(await store.lost()).toEqual([])
  expect([...store.wire.doubleVotes]).toEqual([])
  console.log(`${faults} faults, ${store.acknowledged.length} acknowledged writes, ${store.wire.votes.size} votes`)
})

test('[WL1] the control: with local disks and no fence, both checks fail', async () => {
  const { store } = await loseAllMasters(true)
  expect(await store.lost()).not.toEqual([])
  expect([...store.wire.doubleVotes]).not.toEqual([])
})

/** Member 1 is elected, all masters die, and another member is elected. Members that have forgotten the first election repeat its term. */
async function loseAllMasters(hasLocalDisks: boolean) {
  const store = new RaftStore()
  onTestFinished(() => store.close())
  store.wire.barred = [2, 3]
  const network = await E2eNetwork.start({
    clusters: [2, 2, 2],
    preset: 'metro',
    policy: { switchesPerHour: 3_600, settleTimeMs: 5_000, recoverAfterMs: 10_000 },
    prepare: (files) => store.prepare(files, hasLocalDisks),
  })
  onTestFinished(async ({ task }) => {
    try {
      if (task.result?.state !== 'fail') return
      const kept = `${network.folder}-failed`
      cpSync(network.folder, kept, {
        recursive: true,
        filter: (path) => !path.endsWith('/data') && !path.endsWith('.sock'),
      })
      console.error(`the logs of the nodes and programs are in ${kept}`)
    } finally {
      await network.stop()
    }
  })
  store.keepWriting()
  await store.serves()
  store.wire.barred = [1]
  await killMasters(network, MEMBERS)
  await waitFor('another leader', BOUND_MS, () => store.wire.leader.member !== 1)
  await store.serves()
  store.wire.barred = []
  return { network, store }
}

async function killMasters(network: E2eNetwork, clusters: readonly string[]): Promise<void> {
  const masters = await Promise.all(clusters.map((cluster) => network.master(cluster)))
  await Promise.all(masters.map(({ name }) => network.node(name).kill()))
}

/** The node's guard shell would kill the program when the node dies. */
async function killOnlyBaton({ network, master }: Scene): Promise<void> {
  const node = network.node(master)
  const pid = enginePid(network, master)
  const children = execFileSync('ps', ['-ww', '-o', 'pid=,args=', '--ppid', `${node.pid}`], { encoding: 'utf8' })
  const guard = children.split('\n').find((line) => line.includes(` baton-guard ${pid} `))
  expect(guard, children).toBeDefined()
  signal(Number.parseInt(guard!, 10), 'SIGKILL')
  await node.kill()
}

/** The old program meets its successor. The next start of its node kills it, if a refused append has not ended it. */
async function outlive({ network, store, cluster, master }: Scene, isFrozen: boolean): Promise<void> {
  const pid = enginePid(network, master)
  if (isFrozen) signal(pid, 'SIGSTOP')
  try {
    await takingPart(network, cluster)
    await store.serves()
  } finally {
    signal(pid, 'SIGCONT')
  }
}

async function heal(network: E2eNetwork): Promise<void> {
  for (const { files, running } of network.nodes) if (!running) network.start(files.node)
  await network.whole()
  for (const cluster of MEMBERS) await takingPart(network, cluster)
}

function signal(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name)
  } catch {
    // A refused append has ended the program.
  }
}
