/** Whether a network with retention grows with its age: disk, memory and open files of every process, under all that happens to it in service. */
import { readdirSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPair } from '@baton/shared/base/crypto/keys'
import type { Height } from '@baton/shared/base/ids'
import { BatonClient } from '../../node-runtime/src/client/baton-client.ts'
import { signAction } from '../../node-runtime/src/client/sign.ts'
import { parseAddress } from '../../node-runtime/src/platform/sockets/address.ts'
import type { DemoNetwork } from '../../node-runtime/src/trial/local-network/network.ts'
import { residentMB } from '../../node-runtime/src/trial/local-network/resident-memory.ts'
import { type BenchNetwork, withNetwork } from './bench-network.ts'
import type { Row } from './rows.ts'
import { median, round } from './statistics.ts'

const AMOUNTS = ['diskMB', 'memoryMB', 'openFiles'] as const
type Amounts = Readonly<Record<(typeof AMOUNTS)[number], number>>

export interface ProcessAge {
  readonly name: string
  /** A process that was killed begins anew, so only the others can show a leak of memory or files. */
  readonly kills: number
  readonly samples: readonly (Amounts & { readonly minute: number })[]
}

export interface AgeFigures {
  readonly minutes: number
  readonly counts: Counts
  readonly processes: readonly ProcessAge[]
}

type Counts = Record<'written' | 'unconfirmed' | 'failovers' | 'subscriptions' | 'streamed' | 'checks', number>

const CONTROL_PLANE = 'control plane'
/** Transactions change so many records in turn, so the state does not grow. */
const LOAD = { perSecond: 100, inRequest: 10, records: 1_000 } as const
/** The nodes reach that size in the first quarter. */
const KEEP_MB_PER_MINUTE = 1.5
const KEEP_MB_LEAST = 10
const SAMPLES = 120
const FAULT_EVERY_MS = { most: 60_000, inRun: 8 } as const
/** Longer than a link may be silent. */
const FROZEN_MS = 4_000
const CHECK_MS = 500
const SUBSCRIBERS = 4
/** The last quarter may exceed the third one by this part, and by these amounts. */
const FLAT = { part: 0.05, diskMB: 2, memoryMB: 5, openFiles: 8 } as const

export function measureAge(minutes: number): Promise<AgeFigures> {
  const history = {
    keepSize: `${Math.max(KEEP_MB_LEAST, Math.round(minutes * KEEP_MB_PER_MINUTE))}MB`,
    lastCopy: 'drop',
  } as const
  return withNetwork({ nodesPerCluster: 2, preset: 'metro', injectFsyncMs: 0, history }, async (bench) => {
    const { network } = bench
    const [began, runMs] = [performance.now(), Math.round(minutes * 60_000)]
    const counts = { written: 0, unconfirmed: 0, failovers: 0, subscriptions: 0, streamed: 0, checks: 0 }
    const names = [...network.nodes.map(({ files }) => files.node), CONTROL_PLANE]
    const processes = new Map(
      names.map((name) => [name, { name, kills: 0, samples: [] as ProcessAge['samples'][number][] }]),
    )
    const failed = new AbortController()
    const signal = AbortSignal.any([AbortSignal.timeout(runMs), failed.signal])
    async function every(ms: number, work: (turn: number) => unknown): Promise<void> {
      try {
        for (let turn = 0; !signal.aborted; turn++) {
          await Promise.all([work(turn), sleep(ms, undefined, { signal }).catch(() => undefined)])
        }
      } catch (error) {
        failed.abort(error)
      }
    }
    const write = await writer(bench, counts)
    await Promise.all([
      every((1_000 * LOAD.inRequest) / LOAD.perSecond, write),
      every(Math.min(FAULT_EVERY_MS.most, runMs / FAULT_EVERY_MS.inRun), async (turn) => {
        const killed = await failOver(network, turn)
        if (killed !== null) processes.get(killed)!.kills++
        counts.failovers++
      }),
      every(CHECK_MS, (turn) => checkPorts(network, turn, counts)),
      ...Array.from({ length: SUBSCRIBERS }, (_, one) =>
        every(1_000, (turn) => subscribe(network, one + turn, counts)),
      ),
      every(runMs / SAMPLES, () => {
        const minute = round((performance.now() - began) / 60_000, 2)
        for (const [name, amounts] of amountsOf(network)) processes.get(name)!.samples.push({ minute, ...amounts })
      }),
    ])
    failed.signal.throwIfAborted()
    await network.agreed()
    return { minutes, counts, processes: [...processes.values()] }
  })
}

/** The function does not wait for its answers. */
async function writer({ client }: BenchNetwork, counts: Counts): Promise<() => Promise<void>> {
  const signer = { network: (await client.status()).network, pair: await generateKeyPair() }
  let next = 0
  const sign = async () => {
    const put = { kind: 'put', key: `age/${next % LOAD.records}`, value: String(next++).padStart(150, '.') } as const
    return (await signAction(signer, put)).bytes
  }
  return async () => {
    const answered = client.submitBatch(await Promise.all(Array.from({ length: LOAD.inRequest }, sign)))
    void answered
      .catch(() => [])
      .then((results) => {
        const written = results.filter((result) => result.ok && result.value.receipt.ok).length
        counts.written += written
        counts.unconfirmed += LOAD.inRequest - written
      })
  }
}

/** The masters of the first two clusters are only frozen, so that their processes get old. Returns the node that was killed. */
async function failOver(network: DemoNetwork, turn: number): Promise<string | null> {
  const cluster = `c${(turn % 4) + 1}`
  const { node, epoch } = await network.master(cluster)
  const isKilled = turn % 4 >= 2
  if (isKilled) await node.kill()
  else node.freeze()
  await Promise.all([network.promoted([{ cluster, epoch }]), sleep(isKilled ? 0 : FROZEN_MS)])
  await network.heal()
  await network.whole()
  return isKilled ? node.files.node : null
}

/** As load balancers do: a connection that ends or is reset at once, or one request. */
async function checkPorts(network: DemoNetwork, turn: number, counts: Counts): Promise<void> {
  const ports = network.nodes.flatMap(({ files }) => [files.apiAddress, files.peerAddress])
  const check = (address: string) =>
    new Promise((resolve) => {
      const socket = connect(parseAddress(address)!, () => {
        counts.checks++
        if (turn % 3 === 0) socket.end()
        else if (turn % 3 === 1) socket.resetAndDestroy()
        else socket.write(`GET /health HTTP/1.1\r\nhost: ${address}\r\nconnection: close\r\n\r\n`)
      })
      socket.setTimeout(CHECK_MS, () => socket.destroy())
      socket.on('error', resolve).on('close', resolve).resume()
    })
  await Promise.all([...ports, new URL(network.authorityUrl).host].map(check))
}

/** Reads from a little before the tip for a moment, and leaves without a word. */
async function subscribe(network: DemoNetwork, turn: number, counts: Counts): Promise<void> {
  const client = new BatonClient({ urls: [network.nodes[turn % network.nodes.length]!.files.apiAddress] })
  const from = Math.max(1, network.timeline.height - 10) as Height
  counts.subscriptions++
  try {
    for await (const _ of client.subscribe({ from }, { signal: AbortSignal.timeout(2_000) })) counts.streamed++
  } catch {
    // Its time is over, or its node is away.
  } finally {
    await client.close()
  }
}

/** Leaves out a process that does not run. */
function amountsOf(network: DemoNetwork): readonly (readonly [name: string, Amounts])[] {
  const all = [
    ...network.nodes.map(({ files, pid }) => ({ name: files.node, folder: files.dataFolder, pid })),
    { name: CONTROL_PLANE, folder: join(network.files.folder, 'authority'), pid: network.authorityPid },
  ]
  return all.flatMap(({ name, folder, pid }) => {
    try {
      const openFiles = readdirSync(`/proc/${pid}/fd`).length
      const sizeOf = (file: string) => statSync(join(folder, file), { throwIfNoEntry: false })?.size ?? 0
      const bytes = readdirSync(folder, { recursive: true, encoding: 'utf8' }).reduce(
        (sum, file) => sum + sizeOf(file),
        0,
      )
      return [[name, { diskMB: round(bytes / 1e6), memoryMB: residentMB([pid!]), openFiles }] as const]
    } catch {
      return []
    }
  })
}

/** The median of each quarter of the run. What was not measured is not flat. */
export function ageRows({ minutes, counts, processes }: AgeFigures): Row[] {
  const rows = processes.flatMap(({ name, kills, samples }) =>
    AMOUNTS.map((amount) => {
      const quarters = [0, 1, 2, 3].map((quarter) => {
        const own = samples.filter(({ minute }) => Math.floor((4 * minute) / minutes) === quarter)
        return own.length === 0 ? Number.NaN : round(median(own.map((sample) => sample[amount])))
      })
      const isFlat = quarters[3]! <= quarters[2]! * (1 + FLAT.part) + FLAT[amount]
      const what = `${name}${kills === 0 ? '' : `, killed ${kills} times`}: ${amount}`
      return { what, isFlat, measured: `${quarters.join(', ')}${isFlat ? '' : ' (not flat)'}` }
    }),
  )
  const growing = rows.filter(({ isFlat }) => !isFlat).length
  const done = Object.entries(counts).map(([what, count]) => `${count} ${what}`)
  return [
    { what: `in ${minutes} minutes`, measured: done.join(', ') },
    ...rows,
    { what: 'the second half is flat', measured: growing === 0 ? 'yes' : `no: ${growing} of ${rows.length} figures` },
  ]
}
