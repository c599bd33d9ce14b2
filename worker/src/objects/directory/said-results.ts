/**
 * NW4, NW5: keeps the signed reports behind the audit's results. An event about a master includes them, so that anyone
 * can verify that the directory has not invented it. In memory only, like the audit's reports.
 */

import { type ClusterId, type Height, type Jws, sameToken, type Token } from '@baton/shared/base/ids'
import { LIMITS } from '@baton/shared/base/limits'
import { reportsAt } from '@baton/shared/core/mastership/audit/missed-votes'
import type { AuditEvent, AuditInput, AuditState } from '@baton/shared/core/mastership/audit/types'
import { votersAt } from '@baton/shared/formats/members/member-list'

type ReportInput = Extract<AuditInput, { readonly kind: 'report' }>
type Compared = Extract<AuditEvent, { readonly event: 'result-mismatch' | 'missed-votes' }>

export interface SaidEvidence {
  /** Result reports, each signed by a master. That of the accused master is the first. */
  readonly reports: readonly Jws[]
  /** How many reports did not fit. */
  readonly leftOut?: number
}

export class SaidResults {
  readonly #of = new Map<ClusterId, Map<Height, { readonly token: Token; readonly statement: Jws }>>()

  /** Call after `input` was processed. Keeps its statement for the heights where the audit uses it. */
  keep({ reports }: AuditState, { by, results }: ReportInput, statement: Jws): void {
    const remembered = reports.get(by.cluster)
    if (remembered === undefined) return
    const kept = this.#of.get(by.cluster) ?? new Map()
    this.#of.set(by.cluster, kept)
    for (const { height, block, result } of results) {
      const said = remembered.get(height)
      const counts = said !== undefined && sameToken(said.by, by) && said.block === block && said.result === result
      const known = kept.get(height)
      if (counts && !(known !== undefined && sameToken(known.token, by))) kept.set(height, { token: by, statement })
    }
    for (const height of kept.keys()) if (!remembered.has(height)) kept.delete(height)
  }

  /** The reports that prove the finding. */
  behind(state: AuditState, event: Compared): SaidEvidence {
    const said = new Set(event.event === 'result-mismatch' ? this.#compared(event) : this.#missed(state, event))
    const reports: Jws[] = []
    let room = LIMITS.evidenceCharacters
    for (const statement of said) {
      room -= statement.length
      if (room >= 0) reports.push(statement)
    }
    const leftOut = said.size - reports.length
    return leftOut === 0 ? { reports } : { reports, leftOut }
  }

  #compared({ by, height, agreeing }: Extract<Compared, { event: 'result-mismatch' }>): readonly Jws[] {
    return [by.cluster, ...agreeing].flatMap((cluster) => this.#at(cluster, height))
  }

  /** Reports of the heights that were counted for this event. */
  #missed(state: AuditState, { by, upTo }: Extract<Compared, { event: 'missed-votes' }>): readonly Jws[] {
    const heights = Array.from({ length: state.policy.missedInARow }, (_, back) => (upTo - back) as Height)
    return heights.flatMap((height) =>
      reportsAt(state.reports, votersAt(state.members, height), height)
        .filter(({ missed }) => missed.some((run) => run.cluster === by.cluster && sameToken(run, by)))
        .flatMap((report) => this.#at(report.by.cluster, height)),
    )
  }

  #at(cluster: ClusterId, height: Height): readonly Jws[] {
    const kept = this.#of.get(cluster)?.get(height)
    return kept === undefined ? [] : [kept.statement]
  }
}
