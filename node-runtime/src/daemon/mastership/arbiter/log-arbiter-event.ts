/** Logs what an arbiter node reports about its registry. Without an authority, this replaces the authority's log (RG11). */

import type { Log } from '@baton/shared/base/log'
import type { ArbiterEvent } from '@baton/shared/core/mastership/arbiter/messages'

/** These events repeat while a cluster is in trouble, and have no consequence by themselves. */
const ORDINARY: ReadonlySet<string> = new Set(['confirmed', 'grant-repeated', 'reshape-repeated', 'member-added'])

export function logArbiterEvent(log: Log, event: ArbiterEvent): void {
  switch (event.kind) {
    case 'fresh':
      log.info(
        { event: 'arbiter-fresh' },
        'no arbiter node of this cluster has a registry yet: the founder may create it',
      )
      return
    case 'reseated': {
      const had = event.emptied ? 'had no stored votes' : 'had an old disk (a snapshot, a backup or a clone)'
      const sentence = `this arbiter node ${had}; all other arbiter nodes have sent it their state, and it votes again`
      log.warn({ event: 'arbiter-reseated', promised: event.promised }, sentence)
      return
    }
    case 'registry': {
      const { event: kind, who, why, code, evidence, after } = event.event
      const level = code !== null ? 'warn' : ORDINARY.has(kind) ? 'debug' : 'info'
      log[level]({ event: `registry-${kind}`, who, code, evidence, after }, `registry: ${kind}, ${who}: ${why}`)
      return
    }
  }
}
