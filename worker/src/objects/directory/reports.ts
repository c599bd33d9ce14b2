/** Verifies masters' reports to the directory. Only the master in the table, under its token, can report for its cluster (NW4). */

import { type Height, type Jws, type Round, sameToken } from '@baton/shared/base/ids'
import { failure, type Result, success } from '@baton/shared/base/result'
import type { AuditInput, MissedRun, Reporter, ResultEntry } from '@baton/shared/core/mastership/audit/types'
import type { Mastership, StatementKind } from '@baton/shared/formats/statements/types'
import { verifyCredential } from '@baton/shared/trust/credential'
import type { BookTrust } from '@baton/shared/trust/notice-book'
import { peekStatement, type VerifiedStatement, verifyStatement } from '@baton/shared/trust/statements'
import { reporterOf, verifyEquivocation } from './evidence.ts'
import type { MasterList } from './master-list.ts'

/** An audit input. `evidence` proves it by itself; `statement` is a report that is compared with those of other masters. */
export interface Verified {
  readonly input: AuditInput
  readonly evidence?: object
  readonly statement?: Jws
}

type Spoken = Extract<StatementKind, 'resultReport' | 'findings'>

export class Reports {
  readonly #trust: BookTrust
  readonly #masters: MasterList

  constructor(trust: BookTrust, masters: MasterList) {
    this.#trust = trust
    this.#masters = masters
  }

  async results(jws: Jws): Promise<Result<readonly Verified[]>> {
    const report = await this.#spoken('resultReport', jws)
    if (!report.ok) return report
    const { results, missed = [], heard } = report.payload
    const input = {
      kind: 'report',
      by: reporterOf(report.payload),
      results: results as readonly ResultEntry[],
      missed: missed as readonly MissedRun[],
      heard,
    } as const
    return success([{ input, statement: jws }])
  }

  /** One invalid equivocation refuses the whole statement, because its master must have verified it. */
  async findings(jws: Jws): Promise<Result<readonly Verified[]>> {
    const findings = await this.#spoken('findings', jws)
    if (!findings.ok) return findings
    const { credentials, evidence, accusations } = findings.payload
    const masterships: Mastership[] = [...this.#masters.all()]
    for (const credential of credentials) {
      const mastership = await verifyCredential(this.#trust, credential)
      if (!mastership.ok) return mastership
      masterships.push(mastership.value)
    }
    const verified: Verified[] = []
    for (const stated of evidence) {
      const input = await verifyEquivocation(this.#trust.members, stated, masterships)
      if (!input.ok) return input
      verified.push({ input: input.value, evidence: stated })
    }
    const by = reporterOf(findings.payload)
    for (const { height, round, ...against } of accusations) {
      const input = { kind: 'accusation', by, against, height: height as Height, round: round as Round } as const
      verified.push({ input, evidence: { findings: jws } })
    }
    return success(verified)
  }

  async #spoken<Kind extends Spoken>(kind: Kind, jws: Jws): Promise<VerifiedStatement<Kind>> {
    const read = peekStatement(kind, jws)
    if (!read.ok) return read
    const said: Reporter & { readonly network: string } = read.payload
    const { cluster, node, network } = said
    if (network !== this.#trust.network)
      return failure('STATEMENT_INVALID', `the statement is for another network: ${network}`)
    const master = this.#master(said)
    if (master === null) {
      return failure('NOT_CURRENT_MASTER', `${node} is not the master of ${cluster} under this token`)
    }
    return verifyStatement(kind, jws, [master.key])
  }

  #master(said: Reporter): Mastership | null {
    const master = this.#masters.of(said.cluster)
    return master?.node === said.node && sameToken(master, said) ? master : null
  }
}
