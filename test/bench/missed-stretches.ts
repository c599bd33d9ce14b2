/** Whether each stretch of blocks without the vote of a cluster has had an alert in time. */
import { codesWith } from '@baton/shared/insight/alerts'
import type { SeenBlock } from '../../node-runtime/src/trial/local-network/cometbft/votes-seen.ts'
import type { LoggedEvent } from '../../node-runtime/src/trial/local-network/node-process.ts'

export const STRETCH_BLOCKS = 5
/** From the last of these blocks. */
export const ALERT_MS_MAX = 10_000
const ABOUT_VOTES: readonly unknown[] = [...codesWith('of-voting'), 'engine-behind', 'signs-nothing']

export interface Stretch {
  readonly cluster: string
  /** Of its fifth block. */
  readonly height: number
  /** From that block to the first alert since the stretch began; below 0 if that came earlier. Null: none came in time. */
  readonly alertMs: number | null
  /** An alert of an earlier stretch was still active at that block. */
  readonly wasActive: boolean
}

interface Alert {
  readonly cluster: string
  readonly node: string
  readonly code: unknown
  readonly fromMs: number
  toMs: number
}

export class MissedStretches {
  readonly #alerts: Alert[] = []
  /** Of the last event of each node. */
  readonly #heardAt = new Map<string, number>()

  record(cluster: string, node: string, { event, code, at }: LoggedEvent): void {
    const active = this.#alerts.filter((one) => one.node === node && one.toMs === Number.POSITIVE_INFINITY)
    // A killed node does not end its alerts.
    if (event === 'started') for (const alert of active) alert.toMs = this.#heardAt.get(node)!
    if (event === 'alert-ended') for (const alert of active) if (alert.code === code) alert.toMs = at
    if (event === 'alert-raised' && ABOUT_VOTES.includes(code)) {
      this.#alerts.push({ cluster, node, code, fromMs: at, toMs: Number.POSITIVE_INFINITY })
    }
    this.#heardAt.set(node, at)
  }

  in(blocks: readonly SeenBlock[], cluster: string): readonly Stretch[] {
    const alerts = this.#alerts.filter((one) => one.cluster === cluster)
    let missed = 0
    return blocks.flatMap(({ height, atMs, signed }, at) => {
      missed = signed.includes(cluster) ? 0 : missed + 1
      if (missed !== STRETCH_BLOCKS) return []
      const beganMs = blocks[at - STRETCH_BLOCKS + 1]!.atMs
      const raised = alerts.find(({ fromMs }) => fromMs >= beganMs && fromMs <= atMs + ALERT_MS_MAX)
      const wasActive = alerts.some(({ fromMs, toMs }) => fromMs < beganMs && toMs >= atMs)
      return { cluster, height, alertMs: raised === undefined ? null : Math.round(raised.fromMs - atMs), wasActive }
    })
  }
}

export function isSilent({ alertMs, wasActive }: Stretch): boolean {
  return alertMs === null && !wasActive
}
