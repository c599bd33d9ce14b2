/** The write-ahead log of an engine: what an append costs, whether memory grows with the log, and how soon the Raft sample votes after a grant. */
import { once } from 'node:events'
import { connect } from 'node:net'
import { loadavg } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeProcess } from '../../node-runtime/src/trial/local-network/node-process.ts'
import { readStatus } from '../../node-runtime/src/trial/local-network/node-status.ts'
import { nowMs } from '../../node-runtime/src/trial/local-network/now.ts'
import { residentMB } from '../../node-runtime/src/trial/local-network/resident-memory.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { E2eNetwork } from '../support/e2e/network.ts'
import { READER, takingPart } from '../support/engines/guarded.ts'
import { framed, LogClient } from '../support/engines/log-client.ts'
import { MEMBERS, RaftStore } from '../support/engines/raft-store.ts'
import { withNetwork } from './bench-network.ts'
import type { Machine } from './machine.ts'
import { processorMs } from './processor-time.ts'
import { publishedProgram } from './program.ts'
import type { Row } from './rows.ts'
import { median, quantile, round, summarize } from './statistics.ts'

const RECORD = framed(Buffer.alloc(1_000, 1))
const LARGE_RECORD = framed(Buffer.alloc(100_000, 1))
const WRITERS = 64
const WARM_UP_MS = 3_000
const MEASURED_MS = 5_000
const LARGE_LOG_BYTES = 200_000_000
const SLOW_FSYNC_MS = 50
const BOUND_MS = 60_000

export async function measureEngineLog(runs: number) {
  const loadBefore = loadavg()[0]!
  const appends = await withLog(0, measureAppends)
  // On a slow disk, the number of fsyncs in a row outweighs all else, also on a busy machine.
  const slowDiskMs = median(await withLog(SLOW_FSYNC_MS, (log) => appendFor(log, 1, MEASURED_MS)))
  return { loadBefore, ...appends, slowDiskMs, voteMs: summarize(await measureVotes(runs)) }
}

/** @param measure gets the master first */
function withLog<Result>(
  injectFsyncMs: number,
  measure: (log: LogClient, nodes: readonly NodeProcess[]) => Promise<Result>,
) {
  const engine = { kind: 'guarded', run: READER }
  return withNetwork(
    { clusters: 1, nodesPerCluster: 2, preset: 'metro', injectFsyncMs, engine },
    async ({ network }) => {
      const { node: master } = await network.master('c1')
      await waitFor(
        'the engine',
        BOUND_MS,
        async () => (await readStatus(master.files))?.voting?.state === 'takes-part',
      )
      const log = new LogClient(master.files)
      await log.read()
      return measure(log, [master, ...network.nodes.filter((node) => node !== master)])
    },
  )
}

async function measureAppends(log: LogClient, nodes: readonly NodeProcess[]) {
  const pids = nodes.map(({ pid }) => pid!)
  await appendFor(log, 1, WARM_UP_MS)
  const alone = await appendFor(log, 1, MEASURED_MS)
  const roundTripMs = (await readStatus(nodes[0]!.files))!.roundTrips.sites[0]!.ms
  await appendFor(log, WRITERS, WARM_UP_MS)
  await log.checkpoint(RECORD)
  const usedBefore = processorMs(pids[0]!)
  const together = await appendFor(log, WRITERS, MEASURED_MS)
  const masterUs = round((1_000 * (processorMs(pids[0]!) - usedBefore)) / together.length)
  // Both logs get the same bytes, so only the size of the log differs, and not the garbage.
  const memoryAfter = async (call: 'append' | 'checkpoint') => {
    await log.checkpoint(RECORD)
    for (let bytes = 0; bytes < LARGE_LOG_BYTES; bytes += LARGE_RECORD.length) await log.append(LARGE_RECORD, call)
    await sleep(MEASURED_MS)
    return pids.map((pid) => residentMB([pid]))
  }
  const memoryMB = { small: await memoryAfter('checkpoint'), large: await memoryAfter('append') }
  const began = performance.now()
  await log.read()
  return {
    appendMs: { median: round(quantile(alone, 0.5), 2), p99: round(quantile(alone, 0.99), 2) },
    perSecond: Math.round((1_000 * together.length) / MEASURED_MS),
    readMs: Math.round(performance.now() - began),
    roundTripMs,
    masterUs,
    memoryMB,
  }
}

/** Returns the time of each append. Node's HTTP client would take much of the cores that the nodes need, so the requests are prepared bytes. */
async function appendFor({ socket, writer }: LogClient, writers: number, ms: number): Promise<number[]> {
  const head = `POST /v1/append HTTP/1.1\r\nhost: baton\r\nbaton-writer: ${writer}\r\ncontent-length: ${RECORD.length}\r\n\r\n`
  const request = Buffer.concat([Buffer.from(head), RECORD])
  const end = performance.now() + ms
  const times: number[] = []
  const write = async () => {
    const connection = connect(socket).setEncoding('latin1')
    for (let began = performance.now(); began < end; began = performance.now()) {
      connection.write(request)
      const [answer] = (await once(connection, 'data')) as [string]
      if (!answer.startsWith('HTTP/1.1 204')) throw new Error(`an append was refused: ${answer}`)
      times.push(performance.now() - began)
    }
    connection.destroy()
  }
  await Promise.all(Array.from({ length: writers }, write))
  return times
}

/** Kills the master of a Raft follower. Its member votes again when the new program accepts entries, which it must first append. */
async function measureVotes(runs: number): Promise<number[]> {
  await using ending = new AsyncDisposableStack()
  const store = ending.adopt(new RaftStore(), (one) => one.close())
  const program = await publishedProgram()
  const network = await E2eNetwork.start({
    clusters: [2, 2, 2],
    preset: 'metro',
    policy: { switchesPerHour: 3_600, settleTimeMs: 5_000 },
    programOf: () => program,
    prepare: (files) => store.prepare(files, false),
  })
  ending.defer(() => network.stop())
  store.keepWriting()
  const times: number[] = []
  while (times.length < runs) {
    await store.serves()
    const member = 1 + (store.wire.leader.member % MEMBERS.length)
    const cluster = MEMBERS[member - 1]!
    const old = await takingPart(network, cluster)
    const next = network.nodes.find(({ files }) => files.cluster === cluster && files.node !== old)!.files.node
    const killedAt = nowMs()
    const loggedAt = (name: string) => network.events(next).find(({ event, at }) => event === name && at > killedAt)?.at
    const accepted: number[] = []
    store.wire.onAccepted = (from) => void (from === member && accepted.push(nowMs()))
    await network.node(old).kill()
    const startedAt = await waitFor('the next program', BOUND_MS, () => loggedAt('engine-started'))
    const votedAt = await waitFor('its first vote', BOUND_MS, () => accepted.find((at) => at > startedAt))
    times.push(votedAt - loggedAt('granted')!)
    network.start(old)
    await network.whole()
  }
  return times
}

export function engineLogRows(figures: Awaited<ReturnType<typeof measureEngineLog>>, { fsyncMs }: Machine): Row[] {
  const { appendMs, memoryMB, voteMs } = figures
  return Object.entries({
    'an append of 1 kB: median, p99': `${appendMs.median} ms, ${appendMs.p99} ms`,
    '… round trip to the standby, fsync': `${figures.roundTripMs} ms, ${fsyncMs.p50} ms`,
    [`… median with ${SLOW_FSYNC_MS} ms added to every fsync`]: `${figures.slowDiskMs} ms`,
    [`appends of ${WRITERS} writers (aim: 5000 /s)`]: `${figures.perSecond} /s`,
    '… processor time of the master for one': `${figures.masterUs} µs`,
    'memory of master and standby, log of 100 kB': `${memoryMB.small.join(' MB, ')} MB`,
    '… log of 200 MB': `${memoryMB.large.join(' MB, ')} MB`,
    'a read of 200 MB': `${figures.readMs} ms`,
    'grant → the Raft sample votes: median (aim: 300 ms), longest': `${voteMs.median} ms, ${voteMs.max} ms`,
    'load average before the run': `${figures.loadBefore}`,
  }).map(([what, measured]) => ({ what, measured }))
}
