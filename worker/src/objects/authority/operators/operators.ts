/** Admits operators to their cluster's authority (ID7, RG11). */

import type { Clock } from '@baton/shared/base/clock'
import { LIMITS } from '@baton/shared/base/limits'
import { failure, type Result, success } from '@baton/shared/base/result'
import { eventOf } from '@baton/shared/core/mastership/registry/outcome'
import type { Revocations } from '@baton/shared/trust/notices'
import type { OperatorCall } from '../../authority-api.ts'
import type { Registrar } from '../registry/registrar.ts'

const MINUTE_MS = 60_000

export class Operators {
  readonly #decider: Registrar
  readonly #clock: Clock
  readonly #revocations: Pick<Revocations, 'ofOperator'>
  #minute = { since: Number.NEGATIVE_INFINITY, told: 0, untold: 0 }

  constructor(decider: Registrar, clock: Clock, revocations: Pick<Revocations, 'ofOperator'>) {
    this.#decider = decider
    this.#clock = clock
    this.#revocations = revocations
  }

  /** Records refused calls as events, up to a limit per minute, because anyone on the Internet can cause them. */
  admit(call: OperatorCall): Result<null> {
    const refusal = call.refusal ?? this.#ended(call.operator)
    if (refusal === null) return success(null)
    this.tellUntold()
    if (this.#minute.told >= LIMITS.refusedCallsPerMinute) this.#minute.untold += 1
    else {
      this.#minute.told += 1
      this.#decider.note(refusedCall(this.#decider, call, refusal))
    }
    return failure(refusal.code, refusal.why)
  }

  /** Checks the token again after a call has waited: it may have ended in the meantime. */
  #ended(operator: OperatorCall['operator']): OperatorCall['refusal'] {
    if (operator === null) return null
    const { name, expiresAt } = operator
    const revocation = this.#revocations.ofOperator(operator)
    const how = revocation !== null ? `was revoked: ${revocation.reason}` : 'has expired'
    if (revocation === null && this.#clock.wallNow() < expiresAt) return null
    return { code: 'UNAUTHENTICATED', why: `the operator token of ${name} ${how}` }
  }

  /** Records how many refused calls exceeded the limit, once their minute is over. */
  tellUntold(): void {
    const now = this.#clock.now()
    if (now - this.#minute.since < MINUTE_MS) return
    const { untold } = this.#minute
    this.#minute = { since: now, told: 0, untold: 0 }
    if (untold === 0) return
    const why = `${untold} more refused calls within a minute were not recorded`
    const { registry } = this.#decider.state
    this.#decider.note(eventOf('operator-refused', registry, { who: UNKNOWN, why, code: 'UNAUTHENTICATED' }))
  }
}

const UNKNOWN = 'unknown'

function refusedCall(
  decider: Registrar,
  { call, operator }: OperatorCall,
  refusal: NonNullable<OperatorCall['refusal']>,
) {
  const evidence = {
    kind: 'call',
    call: call.slice(0, LIMITS.operatorTextCharacters),
    ...(operator === null ? {} : { role: operator.role, token: operator.id }),
  } as const
  const who = operator?.name ?? UNKNOWN
  return eventOf('operator-refused', decider.state.registry, { who, why: refusal.why, code: refusal.code, evidence })
}
