/** SG13: lets a master know, and leave a mark in its data folder, that it has stopped after the other nodes. */
import { existsSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId, Token } from '@baton/shared/base/ids'
import { isLastToStop } from '@baton/shared/core/node/log/last-to-stop'
import { knownNodes } from '@baton/shared/core/node/state'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import type { Node } from '../../node.ts'

export class StopOrder {
  readonly #node: Node
  readonly #stopped = new Map<NodeId, Token>()
  #isLeaving = false

  constructor(node: Node) {
    this.#node = node
    rmSync(markIn(node.config.dataFolder), { force: true })
    node.on('linkOpened', (peer) => this.#stopped.delete(peer.node))
  }

  onStops(from: NodeId, token: Token): void {
    if (knownNodes(this.#node.state()).includes(from)) this.#stopped.set(from, token)
  }

  /**
   * Call it when the process is told to end, before a master resigns.
   * @param lastVote the last height at which the engine's chain has a vote of the validator
   */
  leave(lastVote: number): void {
    const { state, config, log } = this.#node
    this.#isLeaving = true
    try {
      if (isLastToStop(state(), this.#stopped, lastVote)) replaceFile(markIn(config.dataFolder), '')
    } catch (error) {
      log.warn(
        { event: 'stop-unmarked' },
        `release will need the states of the other nodes: ${(error as Error).message}`,
      )
    }
  }

  /** Call it when the machine has stopped, and before the links close. */
  announce(): void {
    const { state, send } = this.#node
    if (this.#isLeaving)
      for (const node of new Set(knownNodes(state()))) send(node, { t: 'stops', token: state().guard.token })
  }
}

/** When the node of this folder stopped as the last of its cluster; null if it did not, or has run since. */
export function stoppedLastAt(dataFolder: string): Date | null {
  return existsSync(markIn(dataFolder)) ? statSync(markIn(dataFolder)).mtime : null
}

function markIn(dataFolder: string): string {
  return join(dataFolder, 'stopped-last')
}
