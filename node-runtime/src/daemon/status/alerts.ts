/**
 * Alerts of a node. A problem that lasts for longer than a moment is logged, sets a gauge, is a reason in `/health`, and is posted to the webhook if
 * one is configured. Nothing waits for any of this.
 */

import { type Instant, sameToken } from '@baton/shared/base/ids'
import { selfRepair } from '@baton/shared/core/node/delivery/self-repair'
import type { NodeEvent } from '@baton/shared/core/node/io'
import { isOrdered } from '@baton/shared/core/node/log/given-up-chain'
import { isGivenUp, isLeading, type NodeState, tipHeight } from '@baton/shared/core/node/state'
import type { NodeAlertCode } from '@baton/shared/insight/alerts'
import { ALERT_CODES, ALERTS, hasTrait } from '@baton/shared/insight/alerts'
import type { NodeBase } from '../node-base.ts'
import { repairedAt } from '../store/set-aside.ts'
import { explainFallback } from './event-log.ts'
import type { Reason } from './health.ts'
import { ShortFaults } from './short-faults.ts'

type Host = Pick<NodeBase, 'config' | 'clock' | 'state' | 'metrics' | 'log' | 'job' | 'emit'>

/** A problem raises an alert only after this time, so that a link that breaks for a moment does not. */
const RAISE_AFTER_MS = 3_000
/** An occurrence has no end that a node could see. Its alert lasts this long, so that somebody notices it. */
const OCCURRENCE_MS = 600_000
const LOOK_MS = 1_000

/** A problem that an event has shown. */
interface RaisedAlert extends Reason {
  /** HI6: whether its cause is still there. Missing: it is an occurrence. */
  readonly lasts?: (state: NodeState) => boolean
  /** For a message that depends on what the node learns later. */
  readonly asNow?: (state: NodeState) => Partial<Reason>
}

export class Alerts {
  readonly #node: Host
  readonly #watched: (() => readonly Reason[])[] = []
  readonly #byEvents = new Map<NodeAlertCode, RaisedAlert & { readonly at: Instant }>()
  readonly #since = new Map<NodeAlertCode, Instant>()
  readonly #raised = new Map<NodeAlertCode, string>()
  #isHidden: (code: NodeAlertCode) => boolean = () => false
  #count = 0
  readonly shortFaults = new ShortFaults()

  constructor(node: Host) {
    this.#node = node
    node.job({ everyMs: LOOK_MS }, () => this.look())
    this.watchAll(() => this.shortFaults.reasons(node.clock.now()))
  }

  /** The problem exists while `why` returns a message. It is asked every second, and for each request of `/health`. */
  watch(code: NodeAlertCode, why: () => string | null): void {
    this.watchAll(() => {
      const message = why()
      return message === null ? [] : [{ code, why: message }]
    })
  }

  /** For problems that depend on each other. */
  watchAll(reasons: () => readonly Reason[]): void {
    this.#watched.push(reasons)
  }

  /** Problems with these codes are of no concern to this node's operator. */
  hide(isHidden: (code: NodeAlertCode) => boolean): void {
    this.#isHidden = isHidden
  }

  /** Raises an alert at once. */
  raise(alert: RaisedAlert): void {
    if (this.#isHidden(alert.code)) return
    this.#byEvents.set(alert.code, { ...alert, at: this.#node.clock.now() })
    this.#raise(alert)
  }

  /** For `/health`: all current problems, including those from events. */
  reasons(): readonly Reason[] {
    const { state, clock } = this.#node
    for (const [code, { lasts, at }] of this.#byEvents) {
      if (!(lasts?.(state()) ?? clock.now() - at < OCCURRENCE_MS)) this.#byEvents.delete(code)
    }
    const watched = this.#watched.flatMap((reasons) => reasons()).filter(({ code }) => !this.#isHidden(code))
    // MB43: nothing else about Baton's own chain needs an operator of a former member.
    const hasLeft = watched.some(({ code }) => code === 'former-member')
    const shown = hasLeft
      ? watched.filter(({ code }) => code === 'former-member' || hasTrait(code, 'of-engine'))
      : watched
    shown.sort((a, b) => ALERT_CODES.indexOf(a.code) - ALERT_CODES.indexOf(b.code))
    return [
      ...shown,
      ...[...this.#byEvents.values()].map(({ code, why, asNow, cause }) => ({
        code,
        why,
        ...(cause && { cause }),
        ...asNow?.(state()),
      })),
    ]
  }

  /** Raises alerts for problems that have lasted long enough, and ends the alerts of those that are gone. */
  look(): void {
    const now = this.#node.clock.now()
    const alarming = this.reasons().filter(({ code }) => ALERTS[code].notify !== null)
    const active = new Map<NodeAlertCode, string>()
    for (const { code, why } of alarming) active.set(code, active.has(code) ? `${active.get(code)}. ${why}` : why)
    for (const code of [...this.#since.keys()]) {
      if (active.has(code)) continue
      this.#since.delete(code)
      if (!this.#raised.has(code)) this.shortFaults.ended(code, now)
    }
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
    this.#node.metrics.set('baton_alert', 1, { code })
    this.#node.log.error({ event: 'alert-raised', code, why }, `alert ${code}: ${why}`)
    this.#post(code, why, true)
  }

  #clear({ code, why }: Reason): void {
    this.#raised.delete(code)
    this.#node.metrics.set('baton_alert', 0, { code })
    this.#node.log.info({ event: 'alert-ended', code }, `alert ${code} has ended`)
    this.#post(code, why, false)
  }

  #post(code: NodeAlertCode, why: string, raised: boolean): void {
    const { config, clock, emit } = this.#node
    const { cluster, node } = config
    const { network } = config.genesis
    const at = clock.wallNow()
    this.#count += 1
    const id = `${network}/${cluster}/${node}/${at}/${this.#count}`
    emit('alert', { format: 'baton-alert/1', id, network, cluster, node, code, raised, why, at })
  }
}

/** Raises the alerts that events of the machine show. */
export function alertByEvents({ on, state, alerts, clock, config }: NodeBase & { readonly alerts: Alerts }): void {
  const repairsItself = () =>
    selfRepair(state(), { now: clock.now(), wallClock: clock.wallNow() }, () => repairedAt(config.dataFolder)) !== 'no'
  on('event', (event) => {
    if (event.kind === 'tokenSeen') alerts.shortFaults.forget()
    const alert = alertShownBy(event, state(), repairsItself)
    if (alert !== null) alerts.raise(alert)
  })
}

function alertShownBy(event: NodeEvent, then: NodeState, repairsItself: () => boolean): RaisedAlert | null {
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
      if (event.fault === 'previous') return ofOtherChain({ ...event, height: event.height - 1 }, then)
      return {
        code: 'differs-from-network',
        why: `this node differs from the network at height ${event.height}: ${event.why}. It cannot become master. Unless it repairs itself within minutes: stop it, install the right program, and run baton rebuild`,
        asNow: () => (repairsItself() ? { cause: 'repairs-itself' } : {}),
        lasts: ({ results }) => results.differing !== null,
      }
    case 'state-damaged':
      return {
        code: 'state-damaged',
        why: `${event.why}. Check the disk. Unless the node repairs itself within minutes: stop it, and run baton rebuild`,
        asNow: () => (repairsItself() ? { cause: 'repairs-itself' } : {}),
        lasts: ({ results }) => results.damage !== null,
      }
    case 'chain-given-up':
      return ofOtherChain(event, then)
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
        why: `this node has a stale disk: ${event.why}. It does not vote, and gets its log back from another node of its cluster`,
        lasts: lacksLog,
      }
    case 'guard-cut-refused':
      return {
        code: 'old-disk',
        why: `the master ${event.peer} has a stale disk and lacks log entries. This node has them and does not follow it: run baton failover to make this node master`,
        cause: 'master-outdated',
        lasts: ({ guard: { role } }) => role.kind === 'following' && role.contradicted === true,
      }
    case 'guard-damage':
      return { code: 'log-damaged', why: event.why, lasts: lacksLog }
    default:
      return null
  }
}

/** RC6: a rebuild is advised only for blocks that operators have given up. */
function ofOtherChain(
  { height, why }: { readonly height: number; readonly why: string },
  then: NodeState,
): RaisedAlert {
  const whyNow = (state: NodeState) =>
    `the blocks of this node from height ${height} on are not those of the network: ${
      isOrdered(state)
        ? `${why}. It cannot become master: stop it, and run baton rebuild`
        : 'the chain has forked. Keep its data'
    }`
  const lasts = (state: NodeState) => isGivenUp(state) || state.results.differing !== null
  return { code: 'differs-from-network', why: whyNow(then), asNow: (state) => ({ why: whyNow(state) }), lasts }
}

function lacksLog(state: NodeState): boolean {
  return state.log.resync !== null && !isLeading(state)
}
