/** The thread that makes and reads one copy of the state (LM4). Its end closes the files. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Height } from '@baton/shared/base/ids'
import { connectThreads } from '../../../platform/thread-calls.ts'
import { type CopySettings, type KeyRange, type Rows, StateCopy } from '../../store/state-copy.ts'

export interface CopyCalls {
  height(): Promise<Height>
  fill(): Promise<void>
  buckets(column: 'hash' | 'leaves', after: number): Promise<Rows<number>>
  entries(ranges: readonly KeyRange[]): Promise<Rows<string>>
}

if (parentPort !== null) {
  const copy = new StateCopy(workerData as CopySettings)
  const calls: CopyCalls = {
    height: async () => copy.height,
    fill: () => copy.fill(),
    buckets: async (column, after) => copy.buckets(column, after),
    entries: async (ranges) => copy.entries(ranges),
  }
  connectThreads(parentPort, calls)
}
