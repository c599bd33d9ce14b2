/** AV4: the history as JSON with gzip, whose checksum shows damage. */
import { readFileSync } from 'node:fs'
import { rename, writeFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gunzipSync, gzip } from 'node:zlib'
import type { ClusterId, NodeId } from '@baton/shared/base/ids'
import * as z from 'zod'
import { RUNS_KEPT, type StoredHistory } from './history.ts'
import { PERIODS } from './timeline.ts'

export const HISTORY_FILE = 'availability.json.gz'
const TEXT_BYTES_MAX = 16 * 2 ** 20

const count = z.number().min(0)
const cluster = z.string().transform((name) => name as ClusterId)
const node = z.string().transform((name) => name as NodeId)

function mapOf<Key, Value>(key: z.ZodType<Key>, value: z.ZodType<Value>, most = Number.MAX_SAFE_INTEGER) {
  return z
    .array(z.tuple([key, value]))
    .max(most)
    .transform((entries) => new Map(entries as [Key, Value][]))
}

const latencies = z.object({ counts: mapOf(count, count), longest: count })
const slot = z.object({
  knownMs: count,
  stalledMs: count,
  blocks: count,
  transactions: count,
  blockLatencies: latencies,
  clientLatencies: latencies,
  members: mapOf(cluster, z.object({ voted: count, missed: count, outageMs: count, switches: count })),
})
const historySchema = z.object({
  height: count,
  runs: z.array(z.object({ from: count, to: count, complete: z.boolean(), missing: z.array(cluster) })).max(RUNS_KEPT),
  masters: mapOf(cluster, node),
  hour: mapOf(count, slot, PERIODS.hour.slots),
  day: mapOf(count, slot, PERIODS.day.slots),
})

/** Null without a file. @param genesis its hash @throws for a file that is damaged, or of another network */
export function readHistory(file: string, genesis: string): StoredHistory | null {
  try {
    const stored = JSON.parse(gunzipSync(readFileSync(file), { maxOutputLength: TEXT_BYTES_MAX }).toString())
    if (stored.genesis !== genesis) throw new Error('it is of another network')
    const { data } = historySchema.safeParse(stored)
    if (data === undefined) throw new Error('it has another format')
    return data
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw error
  }
}

/** Whole or not at all. Compression and disk work outside the main thread, which sends the heartbeats. */
export async function writeHistory(file: string, genesis: string, history: StoredHistory): Promise<void> {
  const text = JSON.stringify({ genesis, ...history }, (_, value) => (value instanceof Map ? [...value] : value))
  await writeFile(`${file}.next`, await promisify(gzip)(text), { flush: true })
  await rename(`${file}.next`, file)
}
