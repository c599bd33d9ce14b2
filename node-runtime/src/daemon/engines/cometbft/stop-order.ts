/** SG13: lets a master know, and leave a mark in its data folder, that it has stopped after the other nodes. */
import { existsSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Instant, NodeId, Token } from '@baton/shared/base/ids'
import { isLastToStop } from '@baton/shared/core/node/log/last-to-stop'
import { knownNodes } from '@baton/shared/core/node/state'
import { replaceFile } from '../../../setup/identity/durable-file.ts'
import type { Node } from '../../node.ts'

const PROBE_EVERY_MS = 500
/** A node that has not been seen to be down for this long may have started again, out of this node's reach. */
const DOWN_FOR_MS = 3_000

export class StopOrder {
  readonly #node: Node
  /** The nodes that have said that they stop, and when the port of each last refused a connection. */
  readonly #stopped = new Map<NodeId, { readonly token: Token; downAt: Instant }>()
  readonly #probing: ReturnType<Node['job']>
  #isLeaving = false

  constructor(node: Node) {
    this.#node = node
    rmSync(markIn(node.config.dataFolder), { force: true })
    node.on('linkOpened', (peer) => this.#stopped.delete(peer.node))
    this.#probing = node.job({ everyMs: PROBE_EVERY_MS, firstMs: 'rest' }, () => {
      for (const other of this.#stillDown().keys()) void this.#probe(other)
      return this.#stopped.size === 0 ? 'rest' : PROBE_EVERY_MS
    })
  }

  onStops(from: NodeId, token: Token): void {
    const { state, clock } = this.#node
    if (!knownNodes(state()).includes(from)) return
    this.#stopped.set(from, { token, downAt: clock.now() })
    this.#probing.wake(PROBE_EVERY_MS)
  }

  /**
   * Call it when the process is told to end, before a master resigns.
   * @param lastVote the last height at which the engine's chain has a vote of the validator
   */
  leave(lastVote: number): void {
    const { state, config, log } = this.#node
    this.#isLeaving = true
    try {
      if (isLastToStop(state(), this.#stillDown(), lastVote)) replaceFile(markIn(config.dataFolder), '')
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

  async #probe(other: NodeId): Promise<void> {
    const { links, clock } = this.#node
    const [known, askedAt] = [this.#stopped.get(other)!, clock.now()]
    if ((await links().probe(other, DOWN_FOR_MS)) === 'refused' && askedAt > known.downAt) known.downAt = askedAt
  }

  #stillDown(): ReadonlyMap<NodeId, Token> {
    const now = this.#node.clock.now()
    for (const [other, { downAt }] of this.#stopped) if (now - downAt >= DOWN_FOR_MS) this.#stopped.delete(other)
    return new Map([...this.#stopped].map(([other, { token }]) => [other, token]))
  }
}

/** When the node of this folder stopped as the last of its cluster; null if it did not, or has run since. */
export function stoppedLastAt(dataFolder: string): Date | null {
  return existsSync(markIn(dataFolder)) ? statSync(markIn(dataFolder)).mtime : null
}

function markIn(dataFolder: string): string {
  return join(dataFolder, 'stopped-last')
}
