/** The thread that makes and reads one copy of the state (LM4). Its end closes the files. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Height } from '@baton/shared/base/ids'
import { VERSION } from '../../../platform/program/version.ts'
import { connectThreads } from '../../../platform/thread-calls.ts'
import { type CopySettings, type KeyRange, type Rows, StateCopy } from '../../store/state-copy.ts'

/** `version` is that of the process. Every version must keep this field. */
export type CopyThreadData = CopySettings & { readonly version: string }

export interface CopyCalls {
  height(): Promise<Height>
  fill(): Promise<void>
  buckets(column: 'hash' | 'leaves', after: number): Promise<Rows<number>>
  entries(ranges: readonly KeyRange[]): Promise<Rows<string>>
}

if (parentPort !== null) {
  const { version, ...settings } = workerData as CopyThreadData
  // The other threads start with the node. This one is read from disk much later, perhaps after an upgrade of the package.
  if (version !== VERSION)
    throw new Error(`version ${VERSION} is installed, and another one still runs: restart this node`)
  const copy = new StateCopy(settings)
  const calls: CopyCalls = {
    height: async () => copy.height,
    fill: () => copy.fill(),
    buckets: async (column, after) => copy.buckets(column, after),
    entries: async (ranges) => copy.entries(ranges),
  }
  connectThreads(parentPort, calls)
}
