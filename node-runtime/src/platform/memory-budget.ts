/** LM6: divides the memory of a node among its queues, caches and threads. No share decides whether a block or a transaction is valid. */
import { totalmem } from 'node:os'
import { sharedLimit } from './cgroup.ts'

export const MIB = 2 ** 20

/** MiB with the least, the default and the largest budget. A budget between two columns gets a share between them. docs/reference/memory.md explains each row. */
export const SHARES = {
  program: [144, 144, 144],
  blocks: [32, 32, 32],
  young: [16, 64, 64],
  apiYoung: [8, 16, 16],
  garbage: [40, 86, 400],
  verifier: [26, 48, 48],
  caches: [12, 38, 38],
  segments: [20, 80, 80],
  stateCopies: [12, 24, 24],
  connections: [8, 64, 64],
  bodies: [6, 16, 80],
  submissions: [17, 40, 160],
  mempool: [14, 44, 200],
  gossip: [4, 12, 60],
  answers: [5, 16, 80],
  subscribers: [4, 12, 64],
  links: [16, 32, 110],
} as const

export type Share = keyof typeof SHARES

const sumOf = (column: 0 | 1 | 2) => Object.values(SHARES).reduce((sum, row) => sum + row[column], 0)
export const BUDGET_MIB = { least: sumOf(0), default: sumOf(1), most: sumOf(2) } as const

/** An `Allowance` has a reserve beyond its amount. */
const WITH_RESERVE = 1.25
/** A transaction is kept as bytes and decoded, where a character of text can take two bytes. */
const COPIES = 3
/** The objects, promises and entries of maps of one waiting transaction. */
const TRANSACTION_BYTES = 1_536
const CONNECTION_BYTES = 32 * 1024
const CALLS_PER_CONNECTION = 24
/** In MiB: the tables of busy keys, a thread that verifies, a thread that copies the state, and the caches of the API thread and its index. */
const FIXED = { keyTables: 18, verifierThread: 7.5, copyThread: 12, readerCaches: 6 } as const
/** One is flushed while the next grows to one and a half times its size, and the API thread has a copy of both. */
const SEGMENTS = 5
/** Without a limit or a setting, a node leaves the rest of a small host to its system. */
const HOST_PART = 3 / 4

/** The memory that transactions take while they wait. */
export function weightOf(bytes: number, transactions = 1): number {
  return COPIES * bytes + TRANSACTION_BYTES * transactions
}

/** In MiB. */
export function sharesOf(budgetMiB: number): Readonly<Record<Share, number>> {
  const { least, default: usual, most } = BUDGET_MIB
  const [column, from, to] = budgetMiB < usual ? ([0, least, usual] as const) : ([1, usual, most] as const)
  const part = Math.min(1, (budgetMiB - from) / (to - from))
  const between = (row: readonly number[]) => row[column]! + part * (row[column + 1]! - row[column]!)
  return Object.fromEntries(Object.entries(SHARES).map(([name, row]) => [name, between(row)])) as Record<Share, number>
}

/** Plain numbers, which can be passed to a thread. */
export type MemoryLimits = ReturnType<typeof limitsOf>

export function limitsOf(budgetMiB: number) {
  const shares = sharesOf(budgetMiB)
  const bytes = (share: Share, divisor = 1) => Math.floor((shares[share] * MIB) / divisor)
  // A young generation has two halves, and V8 makes each a power of two.
  const half = (share: Share) => 2 ** Math.floor(Math.log2(shares[share] / 2))
  const connections = bytes('connections', CONNECTION_BYTES)
  return {
    semiSpaceMiB: half('young'),
    apiSemiSpaceMiB: half('apiYoung'),
    verifierThreads: Math.floor((shares.verifier - FIXED.keyTables) / FIXED.verifierThread),
    /** Of the main thread, and of the flush thread. */
    cacheKiB: Math.floor(((shares.caches - FIXED.readerCaches) / 2) * 1024),
    segmentBytes: bytes('segments', SEGMENTS),
    stateViews: Math.floor(shares.stateCopies / FIXED.copyThread),
    connections,
    calls: connections * CALLS_PER_CONNECTION,
    bodyBytes: bytes('bodies', WITH_RESERVE),
    answerBytes: bytes('answers', WITH_RESERVE),
    subscriberBytes: bytes('subscribers'),
    /** These two count as `weightOf` does. */
    submissionWeight: bytes('submissions', WITH_RESERVE),
    mempoolWeight: bytes('mempool'),
    gossipBytes: bytes('gossip', WITH_RESERVE * COPIES),
    /** In each direction: what all links together may queue beyond `LIMITS.peerQueueBytes` for each. */
    linkBytes: bytes('links', 2),
  } as const
}

export const DEFAULT_LIMITS = limitsOf(BUDGET_MIB.default)

export interface MemoryBudget extends MemoryLimits {
  readonly budgetMiB: number
  readonly source: 'setting' | 'container' | 'default'
  readonly warning: string | null
}

/** In bytes. */
export interface HostMemory {
  readonly total: number
  /** Of the process's cgroup. Without one it is 0, or more than any host has. */
  readonly limit: number
  /** Of the cgroups above that one. Other processes use it too, so it counts like the memory of a host, and never raises the budget. */
  readonly shared?: number
}

/** A smaller host or container than the least budget only gets a warning: a nearly idle node runs in it. */
export function memoryBudget(
  setting: number | undefined,
  host: HostMemory = { total: totalmem(), limit: process.constrainedMemory(), shared: sharedLimit() },
): MemoryBudget {
  const { limit, shared = Infinity } = host
  const total = Math.min(host.total, shared)
  const isLimited = limit > 0 && limit <= total
  const hasMiB = Math.floor((isLimited ? limit : total) / MIB)
  const around = total < host.total ? 'a cgroup above this node' : 'this host'
  const has = `${isLimited ? 'the container of this node' : around} has ${hasMiB} MiB of memory`
  const unasked = isLimited ? hasMiB : Math.min(BUDGET_MIB.default, Math.floor(hasMiB * HOST_PART))
  const budgetMiB = setting ?? Math.max(BUDGET_MIB.least, unasked)
  return {
    ...limitsOf(budgetMiB),
    budgetMiB,
    source: setting !== undefined ? 'setting' : isLimited ? 'container' : 'default',
    warning:
      budgetMiB > hasMiB
        ? `${has}, less than the budget of ${budgetMiB} MiB: under load the system can kill the node`
        : null,
  }
}
