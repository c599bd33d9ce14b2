/** PL3: asks the arbiter for the planned switchovers with which a master gives way to a node with room (LM7), or goes home (EL9). */

import { randomBytes } from 'node:crypto'
import type { NodeId } from '@baton/shared/base/ids'
import { type MoveStep, PlannedMoves } from '@baton/shared/core/node/moves/planned-moves'
import { ALERTS } from '@baton/shared/insight/alerts'
import type { Node } from '../node.ts'
import type { Arbiter } from './authority/arbiter.ts'

const LOOK_MS = 1_000

/** Returns what the job runs. */
export function planMoves(
  node: Node,
  arbiter: Pick<Arbiter, 'request'>,
  isFull: (node: NodeId) => boolean,
): () => void {
  const { config, state, clock, links, alerts, log } = node
  const { cluster, site } = config
  const moves = new PlannedMoves(config, {
    state,
    now: clock.now,
    wallClock: clock.wallNow,
    links: () =>
      links()
        .open()
        .map((link) => [link.node, link]),
    blockingAlert: () => alerts.reasons().find(({ code }) => ALERTS[code].blocksHome)?.code ?? null,
    isFull,
  })
  const look = () => {
    for (const step of moves.look()) perform(step)
  }
  node.on('event', (event) => moves.observe(event))
  node.job({ everyMs: LOOK_MS }, look)
  return look

  function perform(step: MoveStep): void {
    if (step.kind === 'gives-way') {
      const { kind: event, to, why, isRepeat } = step
      if (!isRepeat) log.warn({ event, to }, `${why}. So this master asks for a planned switchover to ${to}`)
      askForSwitchover(to, why)
      return
    }
    const { kind: event, home } = step
    const why = `${cluster} fails back to site ${home}`
    if (step.kind === 'home-empty') {
      const sentence = `[election] home = "${home}", but ${cluster} has no node at this site: its master stays where it is`
      log.warn({ event, home }, sentence)
    } else if (step.kind === 'home-ready') {
      const sentence =
        step.waitMs === null
          ? `${cluster} stays at site ${site}, where a planned switchover has put it, until a node at site ${home} was away`
          : `${why} once all has been well for ${Math.ceil(step.waitMs / 60_000)} min`
      log.info({ event, standby: step.standby }, sentence)
    } else {
      const { to } = step
      log.info({ event, to }, `${why}: all is well, so this master asks for a planned switchover to ${to}`)
      askForSwitchover(to, why)
    }
  }

  function askForSwitchover(to: NodeId, why: string): void {
    const id = randomBytes(16).toString('base64url')
    void arbiter.request({ t: 'switchover', token: state().guard.token, id, to, why })
  }
}
