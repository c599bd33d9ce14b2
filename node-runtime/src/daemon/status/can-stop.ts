/** EL13: asks the master whether the cluster can lose this node, and answers that question as master. */

import type { Instant, NodeId } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { stopObstacle, type Turn } from '@baton/shared/core/node/moves/can-stop'
import { Pending } from '../../platform/pending.ts'
import type { Engine } from '../engines/engine.ts'
import type { DiskRoomWatch } from '../host/disk-room.ts'
import type { Node } from '../node.ts'
import { exchangeFaults } from './peer-faults.ts'

/** How long the other nodes wait for a node that has taken the turn, unless it starts again. */
export const TURN_MS = 60_000
const ANSWER_MS = 2_000

/** Resolves to the obstacle; null if the node can stop. */
export type AskToStop = (takesTurn: boolean) => Promise<string | null>

export function answerCanStop(
  node: Node,
  engine: Pick<Engine, 'share'>,
  disk: Pick<DiskRoomWatch, 'isStopped' | 'stayStopped'>,
  ownObstacle: () => string | null = () => null,
  isFrozen: () => boolean = () => false,
): AskToStop {
  const { config, state, clock, send, log, notices, carried } = node
  const questions = new Pending<string | null, NodeId>()
  const faultsOf = exchangeFaults(node)
  let requests = 0
  let turn: Turn | null = null
  /** Anybody may look, so all who do so at the same time share one question. */
  let look: Promise<string | null> | null = null

  function judge(asking: NodeId, takesTurn: boolean): string | null {
    const { arbiter } = notices.trust.clusters.find(({ cluster }) => cluster === config.cluster) ?? {}
    const arbiters = arbiter?.members.map((member) => member.node) ?? null
    const now = clock.now()
    const facts = {
      now,
      wallClock: clock.wallNow(),
      arbiters,
      share: engine.share(),
      turn,
      faultsOf,
      isFrozen: isFrozen(),
    }
    const obstacle = stopObstacle(state(), asking, facts)
    if (obstacle !== null || !takesTurn) return obstacle
    if (turn?.node !== asking || now >= turn.until)
      log.info({ event: 'stop-turn', to: asking }, `${asking} has the turn to stop`)
    turn = { node: asking, until: (now + TURN_MS) as Instant }
    return null
  }

  async function ask(takesTurn: boolean): Promise<string | null> {
    if (takesTurn) carried.hasAskedForTurn = true
    // LM7: the cluster has lost this node already. During its turn it must not come to need it again.
    if (disk.isStopped) {
      if (takesTurn) disk.stayStopped(TURN_MS)
      return null
    }
    const own = ownObstacle()
    if (own !== null) return own
    const master = state().election.own?.node
    if (master === undefined || master === config.node) return judge(config.node, takesTurn)
    const request = ++requests
    if (!send(master, { t: 'canStop', request, takesTurn })) return `this node has no link with its master ${master}`
    return questions.wait(request, master, { ms: ANSWER_MS, late: () => `the master ${master} does not answer` })
  }

  node.onPeer('canStop', (from, { request, takesTurn }) => {
    if (!state().election.peers.has(from)) return node.refused(from, 'PEER_UNEXPECTED', 'canStop from another cluster')
    send(from, { t: 'canStopReply', request, obstacle: judge(from, takesTurn)?.slice(0, LIMITS.whyCharacters) ?? '' })
  })
  node.onPeer('canStopReply', (from, { request, obstacle }) => {
    if (questions.question(request) === from) questions.settle(request, obstacle === '' ? null : obstacle)
  })
  // A new link alone shows no new process, and the id of a process changes after a stall (ID9).
  node.on('linkOpened', (peer) => {
    if (peer.cluster === config.cluster && carried.hasAskedForTurn !== true) send(peer.node, { t: 'noTurn' })
  })
  node.onPeer('noTurn', (from) => {
    if (turn?.node === from) turn = null
  })
  return (takesTurn) => {
    if (takesTurn) return ask(true)
    look ??= ask(false).finally(() => {
      look = null
    })
    return look
  }
}
