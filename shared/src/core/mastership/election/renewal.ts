/** A master that claims its own next token, and stays master meanwhile: after a restart (RG2), and after a restore of the registry (RG8). */
import { setState } from '../../../base/step.ts'
import { askFor, makeClaim } from './claim.ts'
import { become, type CurrentStep } from './current-step.ts'
import type { Input } from './inputs.ts'
import { isPromisedAway, isRestored, registry } from './known.ts'
import { endMastership } from './mastership.ts'
import { isOverdue } from './reporting.ts'

/**
 * A resumed master first reads the logs of the sync set, for up to `patience`, so that one claim is enough. A master that must re-sync, or whose
 * key is revoked, does not claim: its successor comes by an order, or when it ends (EL6, GU4, ID8).
 */
export function renewToken(step: CurrentStep): void {
  const { state, now } = step
  const { role, authority, view, renewal, config, log } = state
  if (role.kind !== 'master' || view === null) return
  const isOutdated = log.resumed === true || isRestored(view, role.token)
  if (!isOutdated && log.lacks === undefined) return
  const known = registry(state)
  if (!authority.linkUp || view.frozen !== null || known?.master !== config.node) return
  if (!log.complete || state.revoked.has(config.node) || isPromisedAway(state, view)) return
  const lacksLog = log.lacks?.some((node) => known.syncSet.includes(node)) === true
  if (lacksLog ? !isOverdue(state, now) : !isOutdated) return
  const claim = makeClaim(state, known, { kind: 'own' }, now, lacksLog)
  const last = renewal?.claim
  const isRepeat = last?.nonce === claim.nonce && last.version === claim.version && last.recover === claim.recover
  if (isRepeat && now - renewal!.at < config.masterTtlMs) return
  setState(step, { renewal: { at: now, request: state.counters.request, claim } })
  askFor(step, claim)
}

/** ID8: a revoked key gets no grant. So a restarted master, which needs one, gives way to the other nodes. */
export function onRevoked(step: CurrentStep, { nodes }: Input<'revoked'>): void {
  setState(step, { revoked: new Set(nodes) })
  const { role, log, config } = step.state
  if (role.kind !== 'master' || !nodes.includes(config.node)) return
  if (log.resumed !== true && log.restarted === undefined) return
  endMastership(step, 'resigned', null)
  become(step, { kind: 'follower' }, 'this node has restarted, and its key is revoked')
}
