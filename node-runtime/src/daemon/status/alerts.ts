/**
 * Alerts of a node. A problem that lasts for longer than a moment is logged, sets a gauge, is a reason in `/health`, and is posted to the webhook if
 * one is configured. Nothing waits for any of this.
 */

import { type Instant, sameToken, type UnixMs } from '@baton/shared/base/ids'
import type { Log } from '@baton/shared/base/log'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import type { AlertMessage } from '@baton/shared/formats/alert'
import type { Metrics } from '../../platform/metrics/metrics.ts'
import { explainFallback } from './event-log.ts'
import { INTENDED, type Reason, type ReasonCode } from './health.ts'

export interface AlertsPorts {
  readonly network: string
  readonly cluster: string
  readonly node: string
  /** The current problems. */
  readonly reasons: () => readonly Reason[]
  readonly state: () => NodeState
  readonly now: () => Instant
  readonly wallNow: () => UnixMs
  readonly metrics: Metrics
  readonly log: Log
  readonly post: (message: AlertMessage) => void
}

/** A problem raises an alert only after this time, so that a link that breaks for a moment does not. */
const RAISE_AFTER_MS = 3_000
/** An occurrence has no end that a node could see. Its alert lasts this long, so that somebody notices it. */
const OCCURRENCE_MS = 600_000
const LOOK_MS = 1_000

/** A problem that an event has shown. */
interface Told extends Reason {
  /** HI6: whether its cause is still there. Missing: it is an occurrence. */
  readonly lasts?: (state: NodeState) => boolean
}

export class Alerts {
  readonly #ports: AlertsPorts
  readonly #told = new Map<ReasonCode, Told & { readonly at: Instant }>()
  readonly #since = new Map<ReasonCode, Instant>()
  readonly #raised = new Map<ReasonCode, string>()
  #timer: NodeJS.Timeout | null = null
  #count = 0

  constructor(ports: AlertsPorts) {
    this.#ports = ports
  }

  start(): void {
    this.#timer ??= setInterval(() => this.look(), LOOK_MS)
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  /** For `/health`: all current problems, including those from events. */
  reasons(): readonly Reason[] {
    const { reasons, state, now } = this.#ports
    for (const [code, { lasts, at }] of this.#told) {
      if (!(lasts?.(state()) ?? now() - at < OCCURRENCE_MS)) this.#told.delete(code)
    }
    return [...reasons(), ...[...this.#told.values()].map(({ code, why }) => ({ code, why }))]
  }

  /** Raises the alert that belongs to an event, if there is one. */
  observe(event: NodeEvent): void {
    const told = toldBy(event, this.#ports.state())
    if (told !== null) this.tell(told)
  }

  /** Raises an alert at once. */
  tell(told: Told): void {
    this.#told.set(told.code, { ...told, at: this.#ports.now() })
    this.#raise(told)
  }

  /** Raises alerts for problems that have lasted long enough, and ends the alerts of those that are gone. */
  look(): void {
    const now = this.#ports.now()
    const alarming = this.reasons().filter(({ code }) => !INTENDED.has(code))
    const active = new Map(alarming.map(({ code, why }) => [code, why]))
    for (const code of [...this.#since.keys()]) if (!active.has(code)) this.#since.delete(code)
    for (const [code, why] of active) {
      const since = this.#since.get(code) ?? now
      this.#since.set(code, since)
      if (now - since >= RAISE_AFTER_MS) this.#raise({ code, why })
    }
    for (const [code, why] of [...this.#raised]) if (!active.has(code)) this.#clear({ code, why })
  }

  #raise({ code, why }: Reason): void {
    if (this.#raised.has(code)) return
    this.#raised.set(code, why)
    this.#ports.metrics.set('baton_alert', 1, { code })
    this.#ports.log.error({ event: 'alert-raised', code, why }, `alert ${code}: ${why}`)
    this.#post(code, why, true)
  }

  #clear({ code, why }: Reason): void {
    this.#raised.delete(code)
    this.#ports.metrics.set('baton_alert', 0, { code })
    this.#ports.log.info({ event: 'alert-ended', code }, `alert ${code} has ended`)
    this.#post(code, why, false)
  }

  #post(code: ReasonCode, why: string, raised: boolean): void {
    const { network, cluster, node, wallNow, post } = this.#ports
    const at = wallNow()
    this.#count += 1
    const id = `${network}/${cluster}/${node}/${at}/${this.#count}`
    post({ format: 'baton-alert/1', id, network, cluster, node, code, raised, why, at })
  }
}

function toldBy(event: NodeEvent, then: NodeState): Told | null {
  switch (event.kind) {
    case 'recovery-stuck':
      return {
        code: 'recovery-stuck',
        why: `the chain is stopped at height ${event.height}, and the recovery cannot end by itself: run baton explain`,
        lasts: (state) => state.recovery !== null && tipHeight(state) <= event.height,
      }
    case 'recovery-fallback':
      return { code: 'recovery-fallback', why: explainFallback(event.missing) }
    case 'differs-from-certificate':
      return {
        code: 'differs-from-network',
        why: `this node differs from the network at height ${event.height}: ${event.why}. It cannot become master: stop it, install the right program, and run baton rebuild`,
        lasts: ({ results }) => results.differing !== null,
      }
    case 'differs-from-master': {
      const { token } = then.guard
      return {
        code: 'differs-from-master',
        why: `the master of this cluster has another result at height ${event.height} than this node: certificates will show which of the two is wrong`,
        lasts: ({ guard }) => sameToken(guard.token, token),
      }
    }
    case 'token-conflict':
      return {
        code: 'token-conflict',
        why: `two nodes were granted the same token for ${event.cluster}: ${event.nodes.join(' and ')}. The authority's key is misused`,
      }
    case 'log-outdated':
      return {
        code: 'old-disk',
        why: `this node has an old disk: ${event.why}. It does not vote, and gets its log back from another node of its cluster`,
        lasts: lacksLog,
      }
    case 'guard-cut-refused':
      return {
        code: 'old-disk',
        why: `the master ${event.peer} has an old disk and lacks log entries. This node has them and does not follow it: run baton failover to make this node master`,
        lasts: ({ guard: { role } }) => role.kind === 'following' && role.contradicted === true,
      }
    case 'guard-damage':
      return { code: 'log-damaged', why: event.why, lasts: lacksLog }
    default:
      return null
  }
}

function lacksLog(state: NodeState): boolean {
  return state.log.resync !== null && !isLeading(state)
}
