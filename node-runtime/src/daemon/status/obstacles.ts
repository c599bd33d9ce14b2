/** HI1: what keeps background work from going on that does not know it itself. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { type NodeState, tipHeight } from '@baton/shared/core/node/state'
import { JOURNAL_BYTES_MAX } from '../store/flush.ts'
import { DATABASE_FILE } from '../store/schema.ts'

/** The node asks for blocks, and its height is that of the look before. */
export function catchUpObstacle(state: () => NodeState, isTakingState: () => boolean): () => string | null {
  let last: number | null = null
  return () => {
    const { log, results } = state()
    const [before, tip] = [last, tipHeight(state())]
    last = tip
    // A node whose results differ has an alert of its own.
    if (log.catchUp === null || tip !== before || isTakingState() || results.differing !== null) return null
    return `no peer gives it block ${tip + 1} of ${log.catchUp.target}. Check its links, and that a peer has the earlier blocks`
  }
}

/** A checkpoint empties the file, which any reader of an earlier commit prevents. */
export function checkpointObstacle(folder: string): string | null {
  const path = join(folder, `${DATABASE_FILE}-wal`)
  try {
    const { size } = statSync(path)
    if (size <= JOURNAL_BYTES_MAX) return null
    return `${path} has ${Math.round(size / 1e6)} MB. End the program that holds a read of the database open, such as sqlite3`
  } catch {
    // The next commit ends the node, with its own error.
    return null
  }
}
