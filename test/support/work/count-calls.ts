/**
 * Prints as JSON how often functions of `shared/src` are called while simulated clusters of three nodes idle, write and fail over. V8 counts the calls,
 * and time is virtual, so every run prints the same. It needs a process of its own, because V8 counts only in code that is compiled afterwards.
 */
import { Session } from 'node:inspector/promises'

const IDLE_MS = 10_000
const WRITES = 20
const WAIT_MS_MAX = 10_000
const SOURCES = new URL('../../../shared/src/', import.meta.url).href

const inspector = new Session()
inspector.connect()
await inspector.post('Profiler.enable')
await inspector.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })
const { World } = await import('../world/world.ts')
const { unsettled } = await import('../world/checks.ts')

async function callsOf(work: () => void): Promise<number> {
  // Reading the counters also resets them.
  await inspector.post('Profiler.takePreciseCoverage')
  work()
  const { result } = await inspector.post('Profiler.takePreciseCoverage')
  const functions = result.filter(({ url }) => url.startsWith(SOURCES)).flatMap((script) => script.functions)
  return functions.reduce((sum, { ranges }) => sum + ranges[0]!.count, 0)
}

async function countNetwork(name: string, clusters: number): Promise<Record<string, number>> {
  const world = new World({ clusters, nodes: 3, holdsBack: true })
  const runUntil = (what: string, condition: () => boolean) => {
    if (!world.run(WAIT_MS_MAX, condition)) throw new Error(`${name}: timeout while waiting for ${what}`)
  }
  const write = (key: string) => {
    const { id } = world.submit(world.masterOf('c1')!.node, key)
    runUntil(`the acknowledgement of ${key}`, () => world.acknowledged.has(id))
  }
  runUntil('masters and standbys', () => unsettled(world).length === 0)
  world.run(3_000)
  const idle = await callsOf(() => world.run(IDLE_MS))
  write('first')
  world.run(100)
  const writing = await callsOf(() => {
    for (let number = 0; number < WRITES; number++) write(`key-${number}`)
  })
  world.run(100)
  const failing = await callsOf(() => {
    world.kill(world.masterOf('c1')!.node)
    runUntil('a new master', () => world.masterOf('c1') !== null)
    write('after')
  })
  return {
    [`${name}, ten idle seconds`]: idle,
    [`${name}, twenty writes`]: writing,
    [`${name}, from a killed master to the next write`]: failing,
  }
}

console.log(JSON.stringify({ ...(await countNetwork('one cluster', 1)), ...(await countNetwork('four clusters', 4)) }))
