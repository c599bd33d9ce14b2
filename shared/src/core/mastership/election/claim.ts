/** Claims the next epoch from the arbiter (RG2), handles the answers and repeats the claim. */

import type { Instant, Ms } from '../../../base/ids.ts'
import { setState, setTimer } from '../../../base/step.ts'
import { patienceMs } from '../../../formats/genesis/waits.ts'
import type { Claim, ClaimEvidence } from '../../../formats/statements/types.ts'
import { comingStandby } from './candidates.ts'
import { compareFitness } from './comparison.ts'
import type { CurrentStep } from './current-step.ts'
import { become } from './current-step.ts'
import type { Input } from './inputs.ts'
import { formatNonce, nextToken, registry } from './known.ts'
import { questionLeftMs, repeatUnanswered } from './question.ts'
import { mayBeRemoved } from './reporting.ts'
import type { ElectionState, KnownRegistry, Suspicion } from './types.ts'
import { adoptView } from './view.ts'

/** The shortest time between two claims, whatever the arbiter allows. */
const RETRY_MIN_MS = 10

/** Claims the token after the recorded one. */
export function sendClaim(step: CurrentStep, why: Suspicion, preVotedAt: Instant): void {
  const { state, now } = step
  const known = registry(state)
  if (known === null) return
  const leftMs = questionLeftMs(state, why, now)
  if (leftMs > 0) {
    become(step, { kind: 'suspecting', why, runAt: now, preVotedAt }, 'the arbiter asks the master')
    setTimer(step, 'candidacy', leftMs as Ms)
    return
  }
  repeatUnanswered(step)
  const { request } = state.counters
  const { durableIndex, complete } = state.log
  const log = { durableIndex, complete }
  become(
    step,
    { kind: 'claiming', why, request, log, sentAt: now, retryAt: null, preVotedAt },
    `claims (reason: ${why.kind})`,
  )
  setTimer(step, 'claim', patienceMs(state.config))
  // RG2: a grant drops the master from the sync set.
  const dropsMaster = known.master !== state.config.node && why.kind !== 'lost'
  askFor(step, makeClaim(state, known, why, now, dropsMaster))
}

/** A repeat is the same claim (RG1 makes it idempotent), and the grant for any copy makes this process master (EL5). */
export function askFor(step: CurrentStep, claim: Claim): void {
  const { counters, nonceSeed } = step.state
  const { request } = counters
  const token = { generation: claim.generation, epoch: claim.epoch }
  setState(step, {
    counters: { ...counters, request: request + 1 },
    asked: { token, nonce: formatNonce(nonceSeed, token) },
  })
  step.send.push({ kind: 'claim', request, claim })
  step.events.push({ kind: 'claimSent', request, token, why: claim.evidence.kind })
}

/** @param drops the claimant would go on without a node of the sync set. If its process is not current, it asks for a recovery (RG2). */
export function makeClaim(
  state: ElectionState,
  known: KnownRegistry,
  why: Suspicion,
  now: Instant,
  drops: boolean,
): Claim {
  const { network, cluster, node, change } = state.config
  const { durableIndex, restarted, signer } = state.log
  const token = nextToken(known.token)
  const recover = restarted !== undefined && drops
  return {
    network,
    cluster,
    ...token,
    version: known.version,
    node,
    nonce: formatNonce(state.nonceSeed, token),
    evidence: evidence(why, now),
    durableIndex,
    coming: comingStandby(state, now),
    ...(restarted === undefined ? {} : { restarted: true }),
    ...(recover ? { recover } : {}),
    ...(restarted && signer ? { signs: true } : {}),
    ...(mayBeRemoved(state) ? { mayBeRemoved: true } : {}),
    ...(signer === 'fences' ? { fences: true } : {}),
    ...(change === undefined ? {} : { policy: { sequence: change.sequence, durability: change.durability } }),
    ...(restarted === undefined && drops ? againstRunningMaster(state, why, now) : {}),
  }
}

/** SP1, SP2: what a claim adds if the master may be running, and has not chosen to go. */
function againstRunningMaster(
  state: ElectionState,
  why: Suspicion,
  now: Instant,
): Pick<Claim, 'comparison' | 'keepsMaster'> {
  const master = state.own === null ? undefined : state.peers.get(state.own.node)
  const isUnelectable = master?.linkUp === true && master.heartbeat?.electable === false
  const keepsMaster = state.log.keepsMaster
  const keeps = keepsMaster === undefined || isUnelectable ? {} : { keepsMaster }
  if (why.kind === 'planned') return state.view?.switchover?.forced === true ? keeps : {}
  const comparison = compareFitness(state, now)
  return (why.kind === 'silence' || why.kind === 'unfit') && comparison !== undefined ? { ...keeps, comparison } : {}
}

function evidence(why: Suspicion, now: Instant): ClaimEvidence {
  // The arbiter decides this by `comparison`. Without that, it refuses the claim while it hears the master.
  if (why.kind === 'unfit') return { kind: 'silence', forMs: 0 }
  if (why.kind !== 'silence' && why.kind !== 'lost') return why
  return { kind: why.kind, forMs: Math.floor(now - why.since) }
}

/** A grant arrives as `grantSeen`. The reply only says how the claim was judged. */
export function onClaimReply(step: CurrentStep, { request, outcome }: Input<'claimReply'>): void {
  const before = registry(step.state)
  if (outcome.state !== null) adoptView(step, outcome.state)
  const { role, config, renewal } = step.state
  const isOpen = role.kind === 'claiming' ? role.request === request : renewal?.request === request
  if (!isOpen || outcome.ok) return
  step.events.push({ kind: 'claimRefused', request, code: outcome.code, why: outcome.why })
  if (role.kind === 'master' && outcome.code === 'STALE') setState(step, { hasStaleDisk: true })
  // A master repeats its claim by itself (`renewal.ts`).
  if (role.kind !== 'claiming') return

  const asked = outcome.retryAfterMs ?? config.heartbeatMs
  switch (outcome.code) {
    case 'MASTER_ALIVE':
      // The arbiter hears the master only as often as the master reports. Claiming more often would only fill the event log.
      retry(step, Math.max(RETRY_MIN_MS, Math.min(asked, config.masterTtlMs / 3)) as Ms)
      return
    case 'PAUSED':
      // RG10: a pause ends when it expires, or earlier by an operator. Then a new view of the registry arrives, and the claim is repeated
      // at once.
      retry(step, Math.max(RETRY_MIN_MS, Math.min(asked, config.recoverAfterMs)) as Ms)
      return
    case 'STALE_VERSION': {
      // The registry has changed: decide again with its new state. If there is nothing new, wait first.
      const after = registry(step.state)
      if (after === null || before === null || after.version > before.version) {
        become(step, { kind: 'suspecting', why: role.why, runAt: step.now }, 'the registry has changed')
        return
      }
      retry(step, config.heartbeatMs)
      return
    }
    case 'STARTUP_GRACE':
      retry(step, Math.max(RETRY_MIN_MS, Math.min(asked, config.masterTtlMs)) as Ms)
      return
    case 'NOT_ELECTABLE': {
      const known = registry(step.state)
      if (role.why.kind === 'lost') {
        // RG6: the missing condition may be met later, or an operator may waive it. Other clusters report what they hear of this one only
        // now and then, so claiming more often would only fill the event log.
        const [least, most] = [config.recoverAfterMs / 20, config.recoverAfterMs / 4]
        retry(step, Math.max(least, Math.min(outcome.retryAfterMs ?? most, most)) as Ms)
        return
      }
      if (known === null || outcome.retryAfterMs !== null) {
        // RG9: a master that resigned on an order is granted a new epoch once the successor that it waited for is no longer heard.
        retry(step, (outcome.retryAfterMs ?? config.masterTtlMs) as Ms)
        return
      }
      setState(step, { unelectable: { generation: known.token.generation, version: known.version, ...role.log } })
      become(step, { kind: 'suspecting', why: role.why, runAt: step.now }, outcome.why)
      return
    }
    case 'STATEMENT_INVALID':
      // The arbiter does not accept this resignation, so it is not sent again.
      if (role.why.kind === 'resigned') setState(step, { handedOver: null })
      retry(step, config.masterTtlMs)
      return
    case 'UNREACHABLE':
      // `authorityUp` triggers the next attempt earlier.
      retry(step, patienceMs(config))
      return
    default:
      retry(step, (outcome.retryAfterMs ?? config.masterTtlMs) as Ms)
      return
  }
}

function retry(step: CurrentStep, after: Ms): void {
  const { role } = step.state
  if (role.kind !== 'claiming') return
  setState(step, { role: { ...role, retryAt: (step.now + after) as Instant } })
  setTimer(step, 'claim', after)
}

/** True when the claim is due again: its retry time has come, or its answer is overdue. */
export function claimDue(step: CurrentStep): boolean {
  const { role, config } = step.state
  if (role.kind !== 'claiming') return false
  return role.retryAt === null ? step.now - role.sentAt >= patienceMs(config) : step.now >= role.retryAt
}
