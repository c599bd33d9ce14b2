/** SG7: the other nodes of the cluster that had an engine when they were last heard. A file keeps them through a restart. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { BatonError, messageOf } from '@baton/shared/base/errors'
import { isName, type NodeId } from '@baton/shared/base/ids'
import { reasonOf } from '../../platform/files/file-error.ts'
import { replaceFile } from '../../setup/identity/durable-file.ts'
import type { NoteObstacle } from '../status/background-work.ts'

/** One name on each line. */
export const ENGINE_NODES_FILE = 'engine-nodes.txt'

export class EngineNodes {
  readonly #file: string
  readonly #note: NoteObstacle
  #nodes: readonly NodeId[]
  #stored: readonly NodeId[]

  /** @throws as `storedEngineNodes` */
  constructor(dataFolder: string, note: NoteObstacle) {
    this.#file = join(dataFolder, ENGINE_NODES_FILE)
    this.#note = note
    this.#nodes = storedEngineNodes(dataFolder)
    this.#stored = this.#nodes
  }

  get names(): readonly NodeId[] {
    return this.#nodes
  }

  /**
   * A node that has left the cluster never says that its engine is gone. It is forgotten when another one has an engine, and no earlier: to evict the
   * last node with an engine does not end the validator.
   */
  heard(node: NodeId, hasEngine: boolean, hasLeft: (node: NodeId) => boolean): void {
    const others = this.#nodes.filter((other) => other !== node && !(hasEngine && hasLeft(other)))
    this.#nodes = (hasEngine ? [...others, node] : others).sort()
    try {
      if (this.#nodes.join() !== this.#stored.join()) this.#store()
      this.#note(null)
    } catch (error) {
      // The next report tries again.
      this.#note(messageOf(error))
    }
  }

  #store(): void {
    if (this.#nodes.length === 0) rmSync(this.#file, { force: true })
    else replaceFile(this.#file, `${this.#nodes.join('\n')}\n`)
    this.#stored = this.#nodes
  }
}

/** @throws BatonError STORAGE_FAILED: a node that cannot read the list must not take it for empty */
export function storedEngineNodes(dataFolder: string): readonly NodeId[] {
  const file = join(dataFolder, ENGINE_NODES_FILE)
  try {
    return readFileSync(file, 'utf8')
      .split(/\s+/)
      .filter((line) => isName(line)) as NodeId[]
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return []
    throw new BatonError('STORAGE_FAILED', `${file} cannot be read: ${reasonOf(cause)}`, {
      remedy: 'make it a file that this user can read. It lists the nodes of the cluster that have an engine',
      cause,
    })
  }
}
