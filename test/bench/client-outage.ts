/** The outage that a program sees: the client library with its defaults writes steadily to a master, which is killed or frozen. */
import { setTimeout as sleep } from 'node:timers/promises'
import { BatonClient, type BatonClientOptions } from '../../node-runtime/src/client/baton-client.ts'
import { participants } from '../../node-runtime/src/trial/local-network/load/participants.ts'
import type { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import { waitFor } from '../../node-runtime/src/trial/local-network/wait.ts'
import { type BenchOptions, putNumber, withNetwork } from './bench-network.ts'
import { type Summary, summarize } from './statistics.ts'

export const MASTER_FAULTS = ['kill', 'freeze'] as const
export type MasterFault = (typeof MASTER_FAULTS)[number]

/** Times of one fault. */
export interface ClientOutage {
  /** From the fault to the first acknowledgement of a write that began after it. */
  readonly firstWriteMs: number
  readonly longestWaitMs: number
}

export type Layout = Required<Pick<BenchOptions, 'clusters' | 'preset' | 'majority'>> &
  Pick<BenchOptions, 'controlPlaneMs'>
export type ClientOutageFigures = Layout & Record<MasterFault, Record<keyof ClientOutage, Summary>>

const LAYOUTS: readonly Layout[] = [
  { clusters: 1, preset: 'fast', majority: false },
  { clusters: 1, preset: 'fast', majority: false, controlPlaneMs: 30 },
  { clusters: 1, preset: 'fast', majority: true },
  { clusters: 1, preset: 'lan', majority: false },
  { clusters: 1, preset: 'lan', majority: true },
  { clusters: 4, preset: 'lan', majority: false },
]
/** One cluster on two cores has time to spare at this rate. Twelve nodes have none. */
const LIGHT_PER_SECOND = 50
/** Longer than the grace time of an arbiter that has just started. */
const BEFORE_MS = 3_000
const AFTER_MS = 300
const OUTAGE_MS_MAX = 30_000
const ATTEMPTS_MAX = 10

/** Every write has a key of its own, also those of several writers on one network. */
let written = 0

export async function measureClientOutages(runs: number): Promise<readonly ClientOutageFigures[]> {
  const figures: ClientOutageFigures[] = []
  const summary = (outages: readonly ClientOutage[]) => ({
    firstWriteMs: summarize(outages.map(({ firstWriteMs }) => firstWriteMs)),
    longestWaitMs: summarize(outages.map(({ longestWaitMs }) => longestWaitMs)),
  })
  for (const layout of LAYOUTS) {
    const { kill, freeze } = await clientOutages(layout, runs, LIGHT_PER_SECOND)
    figures.push({ ...layout, kill: summary(kill), freeze: summary(freeze) })
  }
  return figures
}

/** Strikes the master of the first cluster `runs` times with each fault, on one network with three nodes in each cluster. */
export function clientOutages(
  layout: Layout,
  runs: number,
  perSecond: number,
): Promise<Record<MasterFault, ClientOutage[]>> {
  return withNetwork({ ...layout, nodesPerCluster: 3, injectFsyncMs: 0 }, async ({ network }) => {
    const outages = { kill: [] as ClientOutage[], freeze: [] as ClientOutage[] }
    for (const fault of MASTER_FAULTS) {
      for (let run = 0; run < runs; run++) outages[fault].push(await strike(network, fault, perSecond, 1))
    }
    return outages
  })
}

async function strike(
  network: DemoNetwork,
  fault: MasterFault,
  perSecond: number,
  attempt: number,
): Promise<ClientOutage> {
  const { node: master, epoch } = await network.master('c1')
  const others = network.nodes.filter((node) => node !== master && node.files.cluster === 'c1')
  const writer = await steadyWriter(
    network,
    [master, ...others].map(({ files }) => files.apiAddress),
    perSecond,
  )
  await sleep(BEFORE_MS)
  // A master that has gone home meanwhile, or was replaced by mistake, is not the one to strike.
  if ((await network.master('c1')).epoch !== epoch) {
    await writer.stop()
    if (attempt === ATTEMPTS_MAX) throw new Error('the master changes without a fault: this machine is too busy')
    await network.whole()
    return strike(network, fault, perSecond, attempt + 1)
  }
  const struckAt = performance.now()
  if (fault === 'kill') await master.kill()
  else master.freeze()
  const later = () => writer.writes.filter(({ beganAt }) => beganAt > struckAt)
  await waitFor('a write', OUTAGE_MS_MAX, async () => later().length > 0)
    .then(() => sleep(AFTER_MS))
    .finally(writer.stop)
  if (fault === 'kill') master.start()
  else master.thaw()
  await network.whole()
  const meanwhile = writer.writes.filter(({ endedAt }) => endedAt > struckAt)
  return {
    firstWriteMs: later()[0]!.endedAt - struckAt,
    longestWaitMs: Math.max(...meanwhile.map(({ beganAt, endedAt }) => endedAt - beganAt)),
  }
}

/** `steadyWrites` with the client library. */
export async function steadyWriter(
  { files: { genesis } }: Pick<DemoNetwork, 'files'>,
  urls: readonly string[],
  perSecond: number,
  Client = BatonClient,
  access: Pick<BatonClientOptions, 'clusters'> = {},
) {
  const client = new Client({ urls, genesis, ...access })
  const submit = await participants(genesis.network, client)
  return steadyWrites(submit, perSecond, () => client.close())
}

/** Begins writes at a steady rate, whatever becomes of earlier ones. `stop` waits for all answers, and rejects if a write has failed. */
export function steadyWrites<Answer>(
  submit: (put: ReturnType<typeof putNumber>) => Promise<Answer>,
  perSecond: number,
  close?: () => Promise<void>,
) {
  /** In the order of their acknowledgements. */
  const writes: { readonly beganAt: number; readonly endedAt: number; readonly answer: Answer }[] = []
  const outcomes: Promise<unknown>[] = []
  const failures: unknown[] = []
  const startedAt = performance.now()
  const timer = setInterval(
    () => {
      const beganAt = performance.now()
      while (outcomes.length < ((beganAt - startedAt) * perSecond) / 1_000) {
        outcomes.push(
          submit(putNumber(written++, 150)).then(
            (answer) => writes.push({ beganAt, endedAt: performance.now(), answer }),
            (error: unknown) => failures.push(error),
          ),
        )
      }
    },
    Math.floor(1_000 / perSecond),
  )
  /** Waits for the writes that have begun so far. */
  const answered = () => Promise.all(outcomes)
  const stop = async () => {
    clearInterval(timer)
    await answered()
    await close?.()
    if (failures.length > 0) throw failures[0]
  }
  return { writes, answered, stop }
}
